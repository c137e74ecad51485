package link

import (
	"bytes"
	"errors"
	"net"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
)

// maxRead is the longest UDP payload.
const maxRead = 1 << 16

// errorPause is how long the reader waits after the second error in a row and
// each one behind it: a socket that is broken for good takes no processor.
const errorPause = 10 * time.Millisecond

// reader is what the reading goroutine keeps from one frame to the next.
type reader struct {
	text  []byte
	batch []wire.Forward
	nonce [nonceSize]byte
	age   time.Duration // how long the current frame has waited in the socket's buffer
}

// read takes frames from the socket until it is closed.
func (l *Link) read() {
	stage.Enter("link reader")
	var r reader
	buf := make([]byte, maxRead)
	failed := false
	readFrame := newFrameReader(l.socket)
	for {
		n, age, err := readFrame(buf)
		switch {
		case err == nil:
			r.age = age
			l.frame(&r, buf[:n])
		case l.isClosed() || errors.Is(err, net.ErrClosed):
			return
		default:
			l.count.readErrors.Add(1)
			if failed {
				l.pause(errorPause)
			}
		}
		failed = err != nil
	}
}

// frame hands over the datagrams of a frame, or counts why not.
func (l *Link) frame(r *reader, frame []byte) {
	from, why, ok := l.open(r, frame)
	if !ok {
		l.count.drop(why, 1)
		return
	}
	if len(r.batch) == 0 { // a probe
		return
	}
	l.count.gotFrame(len(r.batch), len(frame))
	r.addAge()
	l.o.Receive(from, r.batch)
}

// notableAge is the time in the socket's buffer from which a frame's age is added to the waiting time of its datagrams.
const notableAge = time.Millisecond

func (r *reader) addAge() {
	for i := range r.batch {
		if f := &r.batch[i]; r.age >= notableAge && f.Kind == wire.ToOwner {
			f.Waited += r.age
		}
	}
}

// open asks what costs least first: strangers are to be cheap. The address that
// a frame came from says nothing.
func (l *Link) open(r *reader, frame []byte) (from wire.Node, why Drop, ok bool) {
	h, err := parseHeader(frame)
	switch {
	case err == errVersion:
		return from, DropVersion, false
	case err != nil:
		return from, DropMalformed, false
	case h.sender.ID == l.o.Self.ID:
		return from, DropReflected, false
	}
	p := (*l.peers.Load())[h.sender.ID]
	switch {
	case p == nil:
		return from, DropUnknown, false
	case h.sender.Incarnation < p.node.Incarnation:
		return from, DropStale, false
	case h.sender.Incarnation > p.node.Incarnation:
		return from, DropEarly, false
	}
	if r.text, why, ok = p.open(r.text[:0], &h, frame, &r.nonce); !ok {
		return from, why, false
	}
	if bytes.HasPrefix(r.text, probeMark) {
		p.probes.Add(1)
		r.batch = r.batch[:0]
		return p.node, 0, true
	}
	if r.batch, err = parseDatagrams(r.batch[:0], r.text); err != nil {
		return from, DropMalformed, false
	}
	return p.node, 0, true
}
