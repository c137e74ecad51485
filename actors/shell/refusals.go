package shell

import (
	"dormouse/codec/coap"
	"dormouse/internal/domain/relaysignal"
)

// maxRefusals is the maximum number of error responses per shard that may wait to be sent until this node has
// confirmed that it still leads the shard. Further error responses are dropped.
const maxRefusals = 1024

// refusals delays a shard's rejections of device messages, such as 4.04 and Reset, until a Raft majority has
// confirmed that this node still leads the shard. If the confirmation fails, the rejections are dropped and
// the devices retransmit.
//
// A node that has lost the leadership without noticing has stale data, and could reject a valid message. A
// wrong 4.04 would make a device register again, and a wrong Reset would end an observation. The explicit
// confirmation is needed because a rejection writes nothing, so no commit proves the leadership.
type refusals struct {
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
	return code>>5 == 4 || coap.Code(code) == relaysignal.CloseNow || code == 0 && messageType == coap.Reset
}

// sendRefusal sends a rejection once this node's leadership of the shard has been confirmed. It retains
// the payload of out, and drops the rejection if maxRefusals are already waiting.
func (l *loop) sendRefusal(s *shard, out Out) {
	switch {
	case l.options.ConfirmLead == nil:
		l.outs = append(l.outs, out)
	case len(s.refusals.waiting) < maxRefusals:
		s.refusals.waiting = append(s.refusals.waiting, out)
		l.confirmRefusals(s)
	}
}

// confirmRefusals requests one leadership confirmation for all of the shard's waiting rejections, and
// sends them if it succeeds. It does nothing while another confirmation is in progress.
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
