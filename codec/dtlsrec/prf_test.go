package dtlsrec

import (
	"bytes"
	"crypto/sha256"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pion/dtls/v2/pkg/crypto/prf"
)

func TestPRFAgreesWithPion(t *testing.T) {
	source := rand.NewChaCha8([32]byte{})
	some := func() []byte {
		b := make([]byte, source.Uint64()%200)
		_, _ = source.Read(b)
		return b
	}
	for range 20 {
		secret := some()
		ours := NewPRF(secret)
		for _, n := range []int{12, 32, 33, 40, 48, 96} {
			first, second := some(), some()
			want, err := prf.PHash(secret, slices.Concat([]byte("label"), first, second), n, sha256.New)
			if got := ours.Expand(n, "label", first, second); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%d bytes under %x: %x, want %x (%v)", n, secret, got, want, err)
			}
		}
	}
}
