package endpoint

import (
	"bytes"
	"testing"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// A new leader finds the observation Pending if its predecessor has sent the Observe but not stored the response. Over
// TCP, the notifications that are on their way by then would be lost with a new token.
func TestAnObserveOverTCPKeepsItsToken(t *testing.T) {
	for stream, keepsToken := range map[uint32]bool{0: false, 1: true} {
		w := newWaiter(t)
		w.handle(w.updateOver(stream, 0))
		token := w.e.randomToken()
		w.e.reg().Observations = observe.Set{
			{Token: token, Paths: []lwm2m.Path{path(t, "/3/0/9")}, Format: lwm2m.FormatNone, Pending: true},
		}
		w.e.at.Marks, w.e.at.Restore = make([]observe.Mark, 1), true

		w.handle(w.updateOver(stream, 0))
		var request coap.Message
		if len(w.fx.Sends) != 2 || coap.Parse(w.fx.Sends[1].Payload, &request) != nil || request.Code != coap.GET {
			t.Fatalf("stream %d: the endpoint sends %v, want a response and an Observe", stream, w.fx.Sends)
		}
		if bytes.Equal(request.Token, token[:]) != keepsToken {
			t.Errorf("stream %d: the token %x was followed by %x", stream, token, request.Token)
		}
	}
}
