package exchange

import (
	"bytes"
	"slices"
	"time"

	"dormouse/codec/coap"
)

// maxOverlapping is the number of incomplete bodies in an UploadSet.
const maxOverlapping = 4

// UploadSet is like Upload for a sender that may begin a body before it has completed the previous one. The zero value
// is ready, and a copy is not affected by later calls.
//
// Without a Request-Tag, nothing in a block shows to which body it belongs (RFC 9175 section 3.3). UploadSet therefore
// asks for each new body in a block size that the other bodies do not have (RFC 7959 section 2.5). A sender may ignore
// that request, so a block that could belong to two bodies is rejected until the sender has been seen to comply.
type UploadSet struct {
	bodies       []partialBody // oldest first
	followsSizes bool          // the sender has continued a body in the size that it was asked for
}

// partialBody is one incomplete body of an UploadSet.
type partialBody struct {
	Upload
	firstToken  string
	szx         uint8 // the block size in which it is expected to continue
	ownSZX      uint8 // the size that the sender has used last; it differs from szx until the sender complies
	isStrict    bool  // another body has proven to be in progress, so no other size than szx is accepted
	isAbandoned bool  // see UploadSet.Abandon
}

// Len is the number of bytes that are kept.
func (s *UploadSet) Len() (n int) {
	for i := range s.bodies {
		n += s.bodies[i].Len()
	}
	return n
}

// Deadline is when the next body is dropped, or the zero time if there is none.
func (s *UploadSet) Deadline() (next time.Time) {
	for i := range s.bodies {
		if deadline := s.bodies[i].deadline; next.IsZero() || deadline.Before(next) {
			next = deadline
		}
	}
	return next
}

// Tick drops the bodies that have waited for ExchangeLifetime.
func (s *UploadSet) Tick(now time.Time) {
	s.drop(func(p *partialBody) bool { return !now.Before(p.deadline) })
}

// Abandon notes that the sender has probably given up its bodies, for example because it has restarted. It can still
// continue them, but a new body replaces them.
func (s *UploadSet) Abandon() {
	s.bodies = slices.Clone(s.bodies)
	for i := range s.bodies {
		s.bodies[i].isAbandoned = true
	}
}

// drop removes some bodies. The remaining ones are no longer shared with a copy of the set.
func (s *UploadSet) drop(isOver func(*partialBody) bool) {
	s.bodies = slices.DeleteFunc(slices.Clone(s.bodies), func(p partialBody) bool { return isOver(&p) })
}

// Handle is like Upload.Handle. It also answers 4.08 to a block that could belong to two bodies, and 5.03 to a first
// block if too many bodies are incomplete.
func (s *UploadSet) Handle(now time.Time, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	s.Tick(now)
	b, _, err := m.Block(coap.OptBlock1)
	switch {
	case err != nil || !fits(b, m.Payload) || b.Num == 0 && !b.More: // it is malformed or complete
		return new(Upload).Handle(now, m, limit)
	case b.Num == 0:
		return nil, false, s.begin(now, m, b, limit)
	}
	p := s.continuedBy(m, b)
	if p == nil {
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	}
	s.followsSizes = s.followsSizes || p.ownSZX != p.szx && b.SZX == p.szx
	p.szx, p.ownSZX, p.isAbandoned = b.SZX, b.SZX, false
	body, done, a = p.Handle(now, m, limit)
	s.Tick(now) // a body that has ended has no deadline
	return body, done, a
}

// begin adds the body whose first block is in m.
func (s *UploadSet) begin(now time.Time, m *coap.Message, b coap.Block, limit int) *Answer {
	s.drop(func(p *partialBody) bool {
		silence := now.Sub(p.deadline.Add(-ExchangeLifetime))
		isReplaced := p.firstToken == string(m.Token) || bytes.Equal(p.body, m.Payload)
		return isReplaced || p.isAbandoned || silence >= MaxTransmitWait
	})
	szx, isUnused := s.unusedSize(b.SZX)
	if len(s.bodies) == maxOverlapping || !isUnused && len(s.bodies) > 1 {
		return &Answer{Code: coap.ServiceUnavailable, Payload: []byte("too many block-wise requests are in progress")}
	}
	p := partialBody{firstToken: string(m.Token), szx: szx, ownSZX: b.SZX}
	_, _, a := p.Handle(now, m, limit)
	if a.Code != coap.Continue {
		return a
	}
	if s.bodies = append(s.bodies, p); szx != b.SZX {
		var smaller coap.Message
		smaller.AddBlock(coap.OptBlock1, coap.Block{More: true, SZX: szx})
		a.Options = smaller.Options
	}
	return a
}

// unusedSize returns the largest block size up to limit that no body has. If there is none, it returns limit and false.
func (s *UploadSet) unusedSize(limit uint8) (uint8, bool) {
	for szx := int(limit); szx >= 0; szx-- {
		if !slices.ContainsFunc(s.bodies, func(p partialBody) bool { return int(p.szx) == szx }) {
			return uint8(szx), true
		}
	}
	return limit, false
}

// continuedBy returns the body to which a block other than the first belongs, or nil if that is not certain.
func (s *UploadSet) continuedBy(m *coap.Message, b coap.Block) *partialBody {
	var candidates []*partialBody // newest first
	for i := range slices.Backward(s.bodies) {
		p := &s.bodies[i]
		hasSize := b.SZX == p.szx || b.SZX == p.ownSZX && !p.isStrict && !s.followsSizes
		switch {
		case p.firstToken == string(m.Token):
			return p
		case hasSize && (b.Offset() == p.Len() || p.repeated(b, m.Payload)):
			candidates = append(candidates, p)
		}
	}
	differs := func(p *partialBody) bool { return !bytes.Equal(p.body[:b.Offset()], candidates[0].body[:b.Offset()]) }
	switch {
	case len(candidates) == 0 && len(s.bodies) == 1 && !s.bodies[0].isStrict:
		return &s.bodies[0] // the sender has changed its block size, or has skipped a block
	case len(candidates) == 0:
		return nil
	case !slices.ContainsFunc(candidates, differs):
		for _, earlierAttempt := range candidates[1:] {
			earlierAttempt.Upload = Upload{}
		}
		return candidates[0]
	}
	// The bodies in this block size end, so that the next attempt succeeds. The others must now use their own sizes.
	for _, p := range candidates {
		p.isStrict = true
	}
	s.drop(func(p *partialBody) bool { return p.isStrict && p.szx == b.SZX })
	return nil
}
