package coaptcp

import (
	"time"

	"dormouse/codec/coap"
)

// Writing to a socket does not show that a device is alive. The relay therefore acknowledges the endpoint's request only
// when the next frame arrives from the device. Until then the endpoint retransmits the request, and finally takes the
// device to be asleep, as it does over UDP. The relay turns a retransmission into a Ping, so that a device that needs long
// for its response can show that it is there.

const (
	// acknowledgeWithin is how long after a transmission of a request its endpoint is certain to wait for the ACK.
	acknowledgeWithin = 30 * time.Second
	// lifeSignGap is the shortest time between two CoAP pings that a relay sends to its endpoint.
	lifeSignGap = time.Second
	// responseGrace is how long a stopping node waits for a response. The rest of releaseTimeout is for storing it.
	responseGrace = releaseTimeout - time.Second
)

// openRequest is the endpoint's newest request, as long as the device has not responded to it.
type openRequest struct {
	messageKey
	transmitted    time.Time // when the endpoint has last sent it; zero if there is no open request
	isAcknowledged bool
}

func (o *openRequest) exists() bool { return !o.transmitted.IsZero() }

// probe sends the device a Ping, unless an earlier one is still unanswered.
func (r *relay) probe(out *output) {
	if !r.isProbing && !r.isPinging {
		r.isProbing = true
		out.write(&coap.Message{Code: coap.Ping})
	}
}

// acknowledgeRequest is called when the device has sent something. It reports whether it has sent the endpoint an ACK.
func (r *relay) acknowledgeRequest(now time.Time, out *output) bool {
	o := &r.request
	if !o.exists() || o.isAcknowledged || now.Sub(o.transmitted) > acknowledgeWithin {
		return false
	}
	o.isAcknowledged = true
	out.forward(r.endpoint, &coap.Message{Type: coap.Acknowledgement, MessageID: o.messageID})
	return true
}

// reportLifeSign tells the endpoint that the device has sent a frame that the relay does not forward.
func (r *relay) reportLifeSign(now time.Time, out *output) {
	if r.endpoint == 0 || r.farewell != nil {
		return
	}
	if !r.acknowledgeRequest(now, out) && now.Sub(r.lastLifeSign) >= lifeSignGap {
		r.lastLifeSign = now
		out.forward(r.endpoint, &coap.Message{Type: coap.Confirmable, MessageID: r.inbox.nextID()})
	}
}
