package exchange

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"time"

	"dormouse/codec/coap"
)

// maxDisplaced is the number of replaced bodies that a GuardedUpload remembers.
const maxDisplaced = 6

// GuardedUpload is an Upload that does not join the blocks of two bodies. The zero value is ready.
//
// If a first block replaces an incomplete body, the sender has either given up that body, or is sending both at once.
// In the second case, the next block of the old body looks like a block of the new one (RFC 9175 section 3.3).
// GuardedUpload therefore asks for the rest of the new body in a block size that no displaced body has (RFC 7959 section
// 2.5), and rejects the next block of each displaced body. A block with the token of the first block is always accepted.
type GuardedUpload struct {
	Upload
	firstToken  string
	szx         uint8           // the block size in which the body is expected to continue
	isStrict    bool            // another body has proven to be in progress, so only that size is accepted
	isAbandoned bool            // see Abandon
	displaced   []displacedBody // oldest first
}

// displacedBody identifies an incomplete body that its sender may still continue.
type displacedBody struct {
	length    int
	digest    [sha256.Size]byte
	szx       uint8
	isRetried bool // the body that has replaced it begins with the same bytes
}

// Handle is like Upload.Handle, but answers 4.08 to a block that may belong to a displaced body.
func (g *GuardedUpload) Handle(now time.Time, m *coap.Message, limit int) (body []byte, done bool, a *Answer) {
	b, _, _ := m.Block(coap.OptBlock1) // Upload.Handle rejects a malformed block
	if b.Num == 0 && b.More && fits(b, m.Payload) {
		return nil, false, g.begin(now, m, b, limit)
	}
	if b.Num > 0 && string(m.Token) != g.firstToken && g.rejects(b) {
		return nil, false, &Answer{Code: coap.RequestEntityIncomplete}
	}
	g.szx, g.isAbandoned = b.SZX, false
	return g.Upload.Handle(now, m, limit)
}

// Abandon notes that the sender has probably given up its incomplete bodies, for example because it has restarted. A
// new body then displaces nothing, unless a further block shows that the sender has not given up.
func (g *GuardedUpload) Abandon() { g.isAbandoned = true }

// begin replaces the body by one whose first block is in m.
func (g *GuardedUpload) begin(now time.Time, m *coap.Message, b coap.Block, limit int) *Answer {
	displaced := g.displacedBy(now, m.Payload)
	*g = GuardedUpload{Upload: g.Upload, firstToken: string(m.Token), displaced: displaced}
	g.szx = g.unusedSize(b.SZX)
	_, _, a := g.Upload.Handle(now, m, limit)
	if a.Code == coap.Continue && g.szx != b.SZX {
		var smaller coap.Message
		smaller.AddBlock(coap.OptBlock1, coap.Block{More: true, SZX: g.szx})
		a.Options = smaller.Options
	}
	return a
}

// displacedBy returns the bodies that may still be continued after a new one has begun with the given bytes.
func (g *GuardedUpload) displacedBy(now time.Time, first []byte) []displacedBody {
	lastBlock := g.deadline.Add(-ExchangeLifetime)
	if len(g.body) == 0 || g.isAbandoned || now.Sub(lastBlock) >= MaxTransmitWait {
		return nil
	}
	newest := g.displaced[max(0, len(g.displaced)+1-maxDisplaced):]
	return append(slices.Clone(newest), displacedBody{
		length: len(g.body), digest: sha256.Sum256(g.body), szx: g.szx, isRetried: bytes.HasPrefix(g.body, first),
	})
}

// unusedSize returns the largest block size up to limit that no different displaced body has, or else limit.
func (g *GuardedUpload) unusedSize(limit uint8) uint8 {
	for szx := int(limit); szx >= 0; szx-- {
		if !slices.ContainsFunc(g.displaced, func(d displacedBody) bool { return int(d.szx) == szx && !d.isRetried }) {
			return uint8(szx)
		}
	}
	return limit
}

// rejects reports whether b may continue a displaced body, and then forgets that body. If b might equally continue the
// current body, all bodies end, so that the sender's next attempt succeeds.
func (g *GuardedUpload) rejects(b coap.Block) bool {
	i := slices.IndexFunc(g.displaced, func(d displacedBody) bool {
		return d.length == b.Offset() && d.szx == b.SZX && d.digest != sha256.Sum256(g.body)
	})
	switch {
	case i < 0:
		return g.isStrict && b.SZX != g.szx
	case b.SZX == g.szx:
		*g = GuardedUpload{}
	default:
		g.displaced, g.isStrict, g.isAbandoned = slices.Delete(slices.Clone(g.displaced), i, i+1), true, false
	}
	return true
}
