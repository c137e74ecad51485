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
// that request, and may have given up the older bodies. An older body is therefore continued only by a block that
// cannot belong to the newest one.
type UploadSet struct {
	bodies []partialBody // oldest first
}

// partialBody is one incomplete body of an UploadSet.
type partialBody struct {
	Upload
	firstToken  string
	szx         uint8 // the block size in which it is expected to continue
	isStrict    bool  // a block was rejected that may have been its own, so only the size szx is accepted
	hasPriority bool  // it is part of an overlap, and no further body may begin until it has ended
	isAbandoned bool  // see UploadSet.Abandon
}

// Len returns the total size of the incomplete bodies in bytes.
func (s *UploadSet) Len() (n int) {
	for i := range s.bodies {
		n += s.bodies[i].Len()
	}
	return n
}

// Deadline returns the earliest time at which an incomplete body expires. It returns the zero time if the set is empty.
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
// block that must wait for other bodies.
func (s *UploadSet) Handle(now time.Time, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	s.Tick(now)
	b, isBlock, err := m.Block(coap.OptBlock1)
	switch {
	case err != nil || isBlock && !fits(b, m.Payload):
		return nil, false, &Answer{Code: coap.BadRequest}
	case b.Num == 0 && !b.More: // a complete body
		s.drop(func(p *partialBody) bool { return p.isAbandoned })
		return new(Upload).Handle(now, m, limit)
	case b.Num == 0:
		return nil, false, s.begin(now, m, b, limit)
	}
	defer s.Tick(now) // a body that has ended has no deadline
	p := s.continuedBy(m, b)
	if p == nil {
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	}
	p.hasPriority = p.hasPriority || p.isStrict || p != &s.bodies[len(s.bodies)-1]
	p.szx = b.SZX
	p.isAbandoned = false
	return p.Handle(now, m, limit)
}

// begin adds the body whose first block is in m.
func (s *UploadSet) begin(now time.Time, m *coap.Message, b coap.Block, limit int) *Answer {
	s.drop(func(p *partialBody) bool {
		silence := now.Sub(p.deadline.Add(-ExchangeLifetime))
		isReplaced := p.firstToken == string(m.Token) || bytes.HasPrefix(p.body, m.Payload) || bytes.HasPrefix(m.Payload, p.body)
		return isReplaced || p.isAbandoned || silence >= MaxTransmitWait
	})
	szx, isUnused := s.unusedSize(b.SZX)
	mustWait := slices.ContainsFunc(s.bodies, func(p partialBody) bool { return p.hasPriority })
	if mustWait || len(s.bodies) == maxOverlapping || !isUnused && len(s.bodies) > 1 {
		return &Answer{Code: coap.ServiceUnavailable, Payload: []byte("other block-wise requests must be completed first")}
	}
	p := partialBody{firstToken: string(m.Token), szx: szx}
	_, _, a := p.Handle(now, m, limit)
	if a.Code != coap.Continue {
		return a
	}
	s.bodies = append(s.bodies, p)
	if szx != b.SZX {
		var smaller coap.Message
		smaller.AddBlock(coap.OptBlock1, coap.Block{More: true, SZX: szx})
		a.Options = smaller.Options
	}
	return a
}

// unusedSize returns the largest block size exponent up to limit that is not assigned to an incomplete body. If all of
// them are assigned, it returns limit and false.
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
	var candidates []*partialBody
	for i := range s.bodies {
		p := &s.bodies[i]
		mayChooseSize := i == len(s.bodies)-1 && !p.isStrict
		hasSize := b.SZX == p.szx || mayChooseSize
		switch {
		case p.firstToken == string(m.Token):
			return p
		case hasSize && (b.Offset() == p.Len() || p.repeated(b, m.Payload)):
			candidates = append(candidates, p)
		}
	}
	switch {
	case len(candidates) == 1:
		return candidates[0]
	case len(s.bodies) == 1 && !s.bodies[0].isStrict:
		return &s.bodies[0] // Upload decides about a block that is out of order
	}
	// The block is ambiguous. Candidates that were assigned its size are discarded, so that their next attempt succeeds.
	// A remaining candidate must use its assigned size from now on. After a repeated ambiguity it also gets priority,
	// because new attempts could otherwise keep discarding each other.
	hasHappenedBefore := slices.ContainsFunc(s.bodies, func(p partialBody) bool { return p.isStrict })
	for _, p := range candidates {
		p.isStrict = true
		p.hasPriority = p.hasPriority || hasHappenedBefore
		if p.szx == b.SZX {
			p.Upload = Upload{}
		}
	}
	return nil
}
