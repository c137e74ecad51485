package dtlsrec

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash"
)

// PRF is the pseudorandom function of RFC 5246 section 5 under one secret. pion's sets up a new
// HMAC for each step, which would be a quarter of all garbage in a storm of handshakes.
type PRF struct{ mac hash.Hash }

// NewPRF makes one for a single goroutine.
func NewPRF(secret []byte) PRF { return PRF{hmac.New(sha256.New, secret)} }

// Expand returns n bytes for a label and the parts of a seed.
func (p PRF) Expand(n int, label string, seed ...[]byte) []byte {
	text := append(make([]byte, sha256.Size, 128), label...) // A(i), label, seed
	for _, part := range seed {
		text = append(text, part...)
	}
	a, out := text[sha256.Size:], make([]byte, 0, n+sha256.Size)
	for len(out) < n {
		a = p.sum(text[:0], a)
		out = p.sum(out, text)
	}
	return out[:n:n]
}

func (p PRF) sum(dst, text []byte) []byte {
	p.mac.Reset()
	p.mac.Write(text)
	return p.mac.Sum(dst)
}
