package stream

import (
	"testing"

	"dormouse/codec/wire"
)

func TestBytesOfCallsAreCounted(t *testing.T) {
	both(t, func(t *testing.T, start func(wire.Node, func(*Options)) *node) {
		a, b := start(nodeA, nil), start(nodeB, nil)
		meet(t, a, b)
		const size = 10_000 // the response repeats the request
		if _, err := a.Call(t.Context(), nodeB.ID, 1, make([]byte, size)); err != nil {
			t.Fatal(err)
		}
		for _, n := range []*node{a, b} {
			until(t, func() bool { return n.Stats().CallBytesSent/size == 1 && n.Stats().CallBytesReceived/size == 1 }, n.Stats)
		}
	})
}
