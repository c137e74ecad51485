package wordstest

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/words"
)

// TestReleasedSpellingsKeepTheirMeaning fails if the parser learns a spelling for which words.RequiredLevel
// returns a released level. Replace a fingerprint only after `make upgrade` has confirmed that the releases agree.
func TestReleasedSpellingsKeepTheirMeaning(t *testing.T) {
	meanings := map[format.Level][]byte{}
	for _, term := range Spellings() {
		if s, _ := words.Parse(term); len(s.Unknown) == 0 {
			level := words.RequiredLevel(term)
			meanings[level] = fmt.Appendln(meanings[level], term, s.String())
		}
	}
	for level, want := range map[format.Level]string{format.First: "a71f8ee7647bb2ab", format.Third: "062a486422e73dff", format.Fourth: "9e0313c83c6077ae"} {
		if got := fmt.Sprintf("%.8x", sha256.Sum256(meanings[level])); got != want {
			t.Errorf("the terms of level %d have the fingerprint %s, want %s", level, got, want)
		}
	}
}
