package shell

import "dormouse/codec/coap"

// maxRefusals bounds the refusals of a shard that wait for the next confirmation. More are dropped.
const maxRefusals = 1024

// refusals are answers that say "unknown" and write nothing. No commit vouches for them, and a
// leader that was paused or cut off lacks what its successor has stored. Its 4.04 would make a
// device register anew, and its Reset would end an observation. So they wait until a majority has
// confirmed the lead. If that fails they are dropped, and the device repeats its message.
type refusals struct {
	waiting    []Out
	confirming bool
}

// isRefusal recognizes a Reset or an answer of class 4 in plain CoAP (RFC 7252 section 3).
func isRefusal(payload []byte) bool {
	if len(payload) < 4 || payload[0]>>6 != 1 { // a DTLS record has another first byte
		return false
	}
	messageType, code := coap.Type(payload[0]>>4&3), payload[1]
	return code>>5 == 4 || code == 0 && messageType == coap.Reset
}

// sendRefusal sends a refusal once the lead of the shard is confirmed. It keeps the payload.
func (l *loop) sendRefusal(s *shard, out Out) {
	switch {
	case l.options.ConfirmLead == nil:
		l.outs = append(l.outs, out)
	case len(s.refusals.waiting) < maxRefusals:
		s.refusals.waiting = append(s.refusals.waiting, out)
		l.confirmRefusals(s)
	}
}

// confirmRefusals asks for one confirmation of all refusals that wait, unless one is under way.
func (l *loop) confirmRefusals(s *shard) {
	outs := s.refusals.waiting
	if s.refusals.confirming || len(outs) == 0 || s.gone {
		return
	}
	s.refusals = refusals{confirming: true}
	l.options.ConfirmLead(s.ID, func(err error) {
		l.inbox.post(func() {
			if s.refusals.confirming = false; err == nil && !s.gone {
				l.outs = append(l.outs, outs...)
			}
			l.confirmRefusals(s)
		})
	})
}
