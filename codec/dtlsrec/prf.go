package dtlsrec

import (
	"crypto/hmac"
	"crypto/sha256"
	"hash"
)

// PRF is the TLS pseudorandom function (RFC 5246 section 5) for one secret. It reuses a single HMAC.
// The implementation in pion/dtls creates a new HMAC for each step, which would cause a quarter of all
// garbage when many devices perform handshakes at once.
type PRF struct{ mac hash.Hash }

// NewPRF returns a PRF for secret that uses HMAC-SHA256. The PRF is not safe for concurrent use.
func NewPRF(secret []byte) PRF { return PRF{hmac.New(sha256.New, secret)} }

// Expand derives n pseudorandom bytes from the secret, the label and the concatenated parts of the
// seed.
func (p PRF) Expand(n int, label string, seed ...[]byte) []byte {
	text := append(make([]byte, sha256.Size, 128), label...) // A(i), label, seed
	for _, part := range seed {
		text = append(text, part...)
	}
	a := text[sha256.Size:]
	out := make([]byte, 0, n+sha256.Size)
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
