package exchange

import (
	"crypto/sha256"
	"slices"
	"time"

	"dormouse/codec/coap"
)

// maxDisplaced is the number of replaced bodies that a GuardedUpload remembers.
const maxDisplaced = 4

// GuardedUpload is an Upload that does not join the blocks of two bodies. The zero value is ready.
//
// If a first block replaces an incomplete body, the sender has either given up that body, or is sending both at once.
// In the second case, the next block of the old body looks like a block of the new one (RFC 9175 section 3.3).
// GuardedUpload rejects a block that could continue either body, unless it has the token of the new body's first block.
type GuardedUpload struct {
	Upload
	firstToken  string
	displaced   []displacedBody // oldest first
	isAbandoned bool
}

// displacedBody identifies an incomplete body that its sender may still continue.
type displacedBody struct {
	length int
	digest [sha256.Size]byte
}

// Handle is like Upload.Handle. An ambiguous block gets 4.08 and ends all bodies, so that the next attempt succeeds.
func (g *GuardedUpload) Handle(now time.Time, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	b, _, _ := m.Block(coap.OptBlock1) // Upload.Handle rejects a malformed block
	switch {
	case b.Num == 0 && b.More && fits(b, m.Payload):
		if g.mayBeContinued(now) {
			newest := g.displaced[max(0, len(g.displaced)+1-maxDisplaced):]
			g.displaced = append(slices.Clone(newest), displacedBody{len(g.body), sha256.Sum256(g.body)})
		}
		g.firstToken = string(m.Token)
	case b.Num > 0 && string(m.Token) != g.firstToken && g.continuesDisplaced(b):
		*g = GuardedUpload{}
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	}
	g.isAbandoned = false
	return g.Upload.Handle(now, m, limit)
}

// Abandon notes that the sender has probably given up its incomplete bodies, for example because it has restarted. It
// can still continue the newest one.
func (g *GuardedUpload) Abandon() { g.displaced, g.isAbandoned = nil, true }

// mayBeContinued reports whether there is an incomplete body whose next block may still be on its way.
func (g *GuardedUpload) mayBeContinued(now time.Time) bool {
	lastBlock := g.deadline.Add(-ExchangeLifetime)
	return len(g.body) > 0 && !g.isAbandoned && now.Sub(lastBlock) < MaxTransmitWait
}

// continuesDisplaced reports whether b is the next block both of the current body and of a different, displaced one.
func (g *GuardedUpload) continuesDisplaced(b coap.Block) bool {
	return b.Offset() == len(g.body) && slices.ContainsFunc(g.displaced, func(d displacedBody) bool {
		return d.length == len(g.body) && d.digest != sha256.Sum256(g.body)
	})
}
