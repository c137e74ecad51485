package route

import (
	"bytes"
	"context"
	"runtime"

	"dormouse/codec/wire"
)

const (
	maxHellos = 8192
	// After so many, other goroutines get the processor.
	hellosInARow = 8
)

// Hellos takes ClientHellos off the readers of sockets. In a storm they are most of the
// datagrams, and each costs a cookie and an answer. Records of sessions overtake them.
type Hellos chan hello

type hello struct {
	path     wire.ReturnPath
	datagram []byte
}

// NewHellos makes a queue that needs Run.
func NewHellos() Hellos { return make(Hellos, maxHellos) }

// add keeps a copy; false: there is no room, and the client will repeat it.
func (q Hellos) add(path wire.ReturnPath, datagram []byte) bool {
	select {
	case q <- hello{path, bytes.Clone(datagram)}:
		return true
	default:
		return false
	}
}

// Run gives them to the front until ctx ends.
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
