package searchtest

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"dormouse/internal/domain/search"
)

// TestReleasedSpellingsKeepTheirMeaning fails if the parser learns a spelling for which search.RequiredLevel returns 0,
// or if a stored filter would change its meaning. Replace the fingerprint only after `make upgrade` has confirmed that
// the releases agree.
func TestReleasedSpellingsKeepTheirMeaning(t *testing.T) {
	var meanings []byte
	for _, term := range Spellings() {
		s, _ := search.Parse(term)
		if len(s.Unknown) == 0 && search.RequiredLevel(term) == 0 {
			meanings = fmt.Appendln(meanings, term, s.String())
		}
	}
	const want = "54977d501e5d044d"
	got := fmt.Sprintf("%.8x", sha256.Sum256(meanings))
	if got != want {
		t.Errorf("the released terms have the fingerprint %s, want %s", got, want)
	}
}
