package route

import (
	"bytes"
	"context"
	"runtime"

	"dormouse/codec/wire"
)

const (
	maxHellos = 8192
	// hellosInARow is the number of ClientHellos after which Run yields the processor to other
	// goroutines.
	hellosInARow = 8
)

// Hellos is a queue that moves the processing of DTLS ClientHellos out of the goroutines that read the
// sockets. When many devices connect at once, most datagrams are ClientHellos, and each needs a cookie
// and a response. The queue lets the records of established sessions overtake them.
type Hellos chan hello

type hello struct {
	path     wire.ReturnPath
	datagram []byte
}

// NewHellos returns an empty ClientHello queue. The caller must call Run to process the queue.
func NewHellos() Hellos { return make(Hellos, maxHellos) }

// add queues a copy of a ClientHello datagram. It returns false if the queue is full, in which case the
// client will retransmit the ClientHello.
func (q Hellos) add(path wire.ReturnPath, datagram []byte) bool {
	select {
	case q <- hello{path, bytes.Clone(datagram)}:
		return true
	default:
		return false
	}
}

// Run passes the queued ClientHellos to front until ctx is done.
func (q Hellos) Run(ctx context.Context, front Front) {
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return
		case h := <-q:
			front.Receive(h.path, h.datagram)
		}
		if n%hellosInARow == 0 {
			runtime.Gosched()
		}
	}
}
