package shell

import (
	"dormouse/actors/conn"
	"dormouse/codec/coap"
)

// maxRefusals is the maximum number of error responses per shard that may wait to be sent until this node has
// confirmed that it still leads the shard. Further error responses are dropped.
const maxRefusals = 1024

// refusals holds a shard's CoAP error responses until a Raft majority confirms that this node is still the leader. A
// deposed leader has stale data, and could otherwise reject a valid message. If the confirmation fails, the responses
// are dropped and the devices retransmit.
type refusals struct {
	// A wrong 4.04 would make a device register again, and a wrong Reset would end an observation. The confirmation
	// must be explicit because a rejection writes nothing, so no commit proves the leadership.
	waiting    []Out
	confirming bool
}

// isRefusal reports whether payload is an unencrypted CoAP Reset or 4.xx response (RFC 7252 section 3), or the
// signal that closes a TCP connection.
func isRefusal(payload []byte) bool {
	if len(payload) < 4 || payload[0]>>6 != 1 { // a DTLS record begins with a different byte
		return false
	}
	messageType := coap.Type(payload[0] >> 4 & 3)
	code := payload[1]
	return code>>5 == 4 || coap.Code(code) == conn.RelayCloseNow || code == 0 && messageType == coap.Reset
}

// sendRefusal sends an error response to a device once Raft has confirmed that this node still leads the shard. The
// response is dropped if too many are already waiting. The caller must not reuse out.Payload.
func (l *loop) sendRefusal(s *shard, out Out) {
	switch {
	case l.options.ConfirmLead == nil:
		l.outs = append(l.outs, out)
	case len(s.refusals.waiting) < maxRefusals:
		s.refusals.waiting = append(s.refusals.waiting, out)
		l.confirmRefusals(s)
	}
}

// confirmRefusals asks Raft to confirm that this node still leads the shard, and on success sends the error responses
// that were waiting for that. It does nothing while another confirmation is in progress.
func (l *loop) confirmRefusals(s *shard) {
	outs := s.refusals.waiting
	if s.refusals.confirming || len(outs) == 0 || s.gone {
		return
	}
	s.refusals = refusals{confirming: true}
	l.options.ConfirmLead(s.ID, func(err error) {
		l.inbox.post(func() {
			s.refusals.confirming = false
			if err == nil && !s.gone {
				l.outs = append(l.outs, outs...)
			}
			l.confirmRefusals(s)
		})
	})
}
