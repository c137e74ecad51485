package conn

import (
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestWaitingConnectionsTakeOverInTheOrderOfTheirArrival(t *testing.T) {
	first, second := wire.ReturnPath{Stream: 1}, wire.ReturnPath{Stream: 2}
	secure, datagrams := wire.ReturnPath{Stream: 3, Listener: wire.SecureListener}, wire.ReturnPath{}
	h, now := new(handover), time.Unix(1_800_000_000, 0)
	for i, step := range []struct {
		after             time.Duration
		path              wire.ReturnPath
		isConfirmedOpen   bool
		wantNext, wantUse bool
	}{
		{path: first, wantNext: true},
		{path: second},
		{path: second, isConfirmedOpen: true, wantUse: true},
		{path: second}, // a confirmation counts only once
		{path: secure, wantUse: true},
		{path: datagrams, wantUse: true},
		{after: time.Second, path: second},
		{after: time.Second, path: second, wantNext: true}, // the first has stopped asking
		{after: time.Minute, path: datagrams, wantNext: true, wantUse: true},
	} {
		now = now.Add(step.after)
		if step.isConfirmedOpen {
			Conn{State: &State{streams: &streams{handover: h}}}.noteSuccessorOpen(step.path)
		}
		if isNext, isInUse := h.enqueue(now, step.path); isNext != step.wantNext || isInUse != step.wantUse {
			t.Errorf("step %d: the path is next: %t, and in use: %t", i, isNext, isInUse)
		}
	}
}
