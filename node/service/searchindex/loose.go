package searchindex

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
)

// The ranks of one occurrence of a term, from best to worst.
const (
	wholeText = iota
	wholeWord
	endOfNumber
	startOfWord
	insideWord
	absent
)

// minInfix is the number of characters from which a term also matches inside a word. A shorter term, such as a house
// number, would match too many devices there.
const minInfix = 3

// separator precedes and follows each of a device's texts in LooseMatcher.texts.
const separator = 0

// A LooseMatcher looks for the plain terms of one search. It is not safe for concurrent use.
type LooseMatcher struct {
	terms  [][][]byte // the folded alternatives of each term
	joined []byte     // the texts of the current device
	texts  []byte     // the same texts, folded
}

// SplitLoose returns a LooseMatcher for the terms of s that have no key and are not negated, and a search with the
// other terms. The LooseMatcher is nil if there are no such terms.
func SplitLoose(s search.Search) (*LooseMatcher, search.Search) {
	m := &LooseMatcher{}
	rest := s
	rest.Words = nil
	for _, w := range s.Words {
		if w.Key != search.Free || w.Not {
			rest.Words = append(rest.Words, w)
			continue
		}
		if slices.ContainsFunc(w.Values, func(v search.Value) bool { return v.Text == "" }) {
			continue // an asterisk matches every device
		}
		var alternatives [][]byte
		for _, v := range w.Values {
			text := cmp.Or(strings.TrimSuffix(v.Text, "."), v.Text) // an abbreviation, such as Hafenstr.
			alternatives = append(alternatives, appendFolded(nil, []byte(text)))
		}
		m.terms = append(m.terms, alternatives)
	}
	if len(rest.Words) == len(s.Words) {
		return nil, s
	}
	return m, rest
}

// Clone returns a LooseMatcher for the same terms, which another goroutine can use.
func (m *LooseMatcher) Clone() *LooseMatcher { return &LooseMatcher{terms: m.terms} }

// Rank reports whether the device has all terms. A lower rank means a better match.
func (m *LooseMatcher) Rank(d *search.Device) (rank int, matches bool) {
	if len(m.terms) == 0 {
		return wholeText, true
	}
	m.setTexts(d.Attributes, d.Name, d.Endpoint, d.Serial)
	for _, term := range m.terms {
		best := m.rankTerm(term)
		if best == absent {
			return 0, false
		}
		rank += best
	}
	return rank, true
}

// OccursIn reports whether the text has any of the terms.
func (m *LooseMatcher) OccursIn(text string) bool {
	m.setTexts("", text)
	return slices.ContainsFunc(m.terms, func(term [][]byte) bool { return m.rankTerm(term) != absent })
}

func (m *LooseMatcher) setTexts(values attributes.Set, texts ...string) {
	joined := append(m.joined[:0], separator)
	for _, text := range texts {
		joined = append(append(joined, text...), separator)
	}
	for _, value := range values.All() {
		joined = append(append(joined, value...), separator)
	}
	m.joined = joined
	m.texts = appendFolded(m.texts[:0], joined)
}

// rankTerm returns the rank of the best occurrence of any of the alternatives in m.texts.
func (m *LooseMatcher) rankTerm(alternatives [][]byte) int {
	best := absent
	end := len(m.texts) - 1
	for _, typed := range alternatives {
		for at := 1; at < end; at++ {
			skipped := bytes.Index(m.texts[at:end], typed)
			if skipped < 0 {
				break
			}
			at += skipped
			best = min(best, rankOccurrence(m.texts[:at], typed, m.texts[at+len(typed):]))
		}
	}
	return best
}

// rankOccurrence ranks an occurrence of a term by the characters that surround it.
func rankOccurrence(before, typed, after []byte) int {
	previous, _ := utf8.DecodeLastRune(before)
	next, _ := utf8.DecodeRune(after)
	last, _ := utf8.DecodeLastRune(typed)
	begins := !isWordRune(previous)
	switch {
	case previous == separator && next == separator:
		return wholeText
	case begins && !isWordRune(next):
		return wholeWord
	case !begins && utf8.RuneCount(typed) < minInfix:
		return absent
	case unicode.IsDigit(last) && !unicode.IsDigit(next), unicode.IsDigit(previous) && !isWordRune(next):
		return endOfNumber // the second case is for hexadecimal numbers
	case begins:
		return startOfWord
	}
	return insideWord
}

func isWordRune(r rune) bool { return unicode.IsDigit(r) || unicode.IsLetter(r) }

// appendFolded appends text in lower case, with ss in place of ß. A search spends most of its time here, so ASCII
// characters are converted eight at a time.
func appendFolded(dst, text []byte) []byte {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	for len(text) > 0 {
		if len(text) >= 8 && text[0] < utf8.RuneSelf {
			chunk := binary.LittleEndian.Uint64(text)
			ascii := bits.TrailingZeros64(chunk&highBits) / 8
			// Each sets the high bit of such bytes.
			fromA := chunk + (0x80-'A')*ones
			afterZ := chunk + (0x7f-'Z')*ones
			lower := chunk | (fromA&^afterZ&highBits)>>2
			dst = binary.LittleEndian.AppendUint64(dst, lower)[:len(dst)+ascii]
			text = text[ascii:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		text = text[size:]
		if r == 'ß' || r == 'ẞ' {
			dst = append(dst, "ss"...)
		} else if unicode.IsLower(r) { // this test is much faster than ToLower
			dst = utf8.AppendRune(dst, r)
		} else {
			dst = utf8.AppendRune(dst, unicode.ToLower(r))
		}
	}
	return dst
}
