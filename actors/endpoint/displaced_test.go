package endpoint

import (
	"testing"
	"time"

	"dormouse/codec/wire"
)

func TestAWithheldExecuteCountsAsUnsentUnlessItWasRetransmitted(t *testing.T) {
	for _, isToldBefore := range []bool{false, true} {
		for wait, isUnsent := range map[time.Duration]bool{time.Second: true, 4 * time.Second: false} {
			w := newWorld(t)
			w.receive(w.peer, "CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lwm2m=1.1 ct=40 payload=</3/0>")
			w.advance(time.Minute)
			w.handle(&Submit{Text: "execute /3/0/5", Reply: func(OperationView, error) {}})
			w.advance(wait)
			taken := &AddressTaken{Sign: wire.AddressSign(w.e.at.Path.Peer), At: w.now, Reply: func(error) {}}
			if isToldBefore {
				w.handle(taken)
			}
			taken.Withheld = []byte(w.request("$").token)
			w.handle(taken)
			if attempt := w.e.activeOperations()[0].Attempt; attempt.Sent.IsZero() != isUnsent {
				t.Errorf("told before: %t, after %s: the attempt is %+v", isToldBefore, wait, attempt)
			}
		}
	}
}
