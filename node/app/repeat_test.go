package app_test

import (
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/app"
)

// TestResponsesAfterTheirRequestReachTheEndpoint: over plain CoAP only the endpoint can tell its
// device's repeated answer from a stranger's.
func TestResponsesAfterTheirRequestReachTheEndpoint(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	d, stranger := device(t, n.CoAP()[0], "slow"), device(t, n.CoAP()[0], "other")
	id := n.object(t, d).ID
	n.run(t, id, "observe /3/0/0")
	answer := d.New(coap.Confirmable, coap.Content, "")
	answer.Token = d.Token(lwm2m.NewPath(3, 0, 0))
	n.run(t, id, "cancelobservation /3/0/0")
	notification := answer.Clone()
	notification.MessageID += 100
	notification.AddUint(coap.OptObserve, 9)
	for i, c := range []struct {
		exchange func(*coap.Message) (*coap.Message, error)
		message  *coap.Message
		want     coap.Type
	}{{d.Exchange, answer, coap.Acknowledgement}, {d.Exchange, answer, coap.Acknowledgement}, {d.Exchange, notification, coap.Reset}, {stranger.Exchange, answer, coap.Reset}} {
		if got, err := c.exchange(c.message); err != nil || got.Type != c.want {
			t.Errorf("message %d: %v, %v; want %s", i, got, err, c.want)
		}
	}
}
