package search

import (
	"cmp"
	"slices"
	"strings"
)

// compareVersions compares two firmware versions and returns -1, 0 or 1. Numbers are compared by value,
// missing parts count as 0, and a leading v is ignored. Prereleases such as 4.2-rc1 and 4.2rc1 precede
// 4.2.
func compareVersions(a, b string) int {
	a, b = plain(a), plain(b)
	for first := true; a != "" || b != ""; first = false {
		var x, y piece
		x, a = cutPiece(a)
		y, b = cutPiece(b)
		if first { // leading letters, as in B12, do not mark a prerelease
			x.early = false
			y.early = false
		}
		if order := x.compare(y); order != 0 {
			return order
		}
	}
	return 0
}

// sameScheme reports whether the versions a and b can be ordered, because both begin with a number or
// both begin with letters. It returns false if a is empty.
func sameScheme(a, b string) bool {
	x, _ := cutPiece(plain(a))
	y, _ := cutPiece(plain(b))
	return a != "" && (x.letters == "") == (y.letters == "")
}

// plainlyOrdered reports whether two firmware versions can be ordered reliably by their numbers alone. They
// cannot if equal numbers are followed by a suffix, as in 4.2.M1 and 4.2-fix. Nor can they if the first
// argument merely begins with digits, as a commit hash may.
func plainlyOrdered(version, other string) bool {
	numbers, rest := cutNumbers(version)
	otherNumbers, _ := cutNumbers(other)
	decide := strings.Contains(numbers, ".") && compareVersions(numbers, otherNumbers) != 0
	return numbers != "" && otherNumbers != "" && (rest == "" || decide) || strings.EqualFold(version, other)
}

// cutNumbers splits a version into its leading dotted numbers and the rest. For example, "4.2-rc1"
// becomes "4.2" and "-rc1".
func cutNumbers(version string) (numbers, rest string) {
	version = plain(strings.TrimSpace(version))
	rest = strings.TrimLeft(version, "0123456789.")
	return version[:len(version)-len(rest)], rest
}

func plain(version string) string {
	if len(version) > 1 && version[0]|' ' == 'v' && isDigit(version[1]) {
		return version[1:]
	}
	return version
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isLetter(c byte) bool { return c|' ' >= 'a' && c|' ' <= 'z' || c >= 0x80 }

// piece is one component of a version: a number or a run of letters. The zero piece stands for the end
// of the version, and compares like the number 0.
type piece struct {
	digits  string // without leading zeros
	letters string
	early   bool // the letters mark a prerelease, because they follow a hyphen or are a word such as "rc"
}

var prereleases = []string{"alpha", "beta", "dev", "pre", "preview", "rc", "snapshot"}

// cutPiece returns the first component of the version s, skipping the separators before it, and the
// remaining text.
func cutPiece(s string) (p piece, rest string) {
	i := 0
	for i < len(s) && !isDigit(s[i]) && !isLetter(s[i]) {
		p.early = s[i] == '-' || s[i] == '~'
		i++
	}
	signs := s[:i]
	s = s[i:]
	of := isLetter
	if s != "" && isDigit(s[0]) {
		of = isDigit
	}
	n := 0
	for n < len(s) && of(s[n]) {
		n++
	}
	if n > 0 && isDigit(s[0]) {
		p.digits = strings.TrimLeft(s[:n], "0")
	} else {
		p.letters = strings.ToLower(s[:n])
		short := signs == "" && (p.letters == "a" || p.letters == "b") && n < len(s) && isDigit(s[n]) // 4.2b1, but not 4.2b
		p.early = p.early || short || signs != "+" && slices.Contains(prereleases, p.letters)
	}
	return p, s[n:]
}

func (p piece) compare(q piece) int {
	if p.letters == "" && q.letters == "" {
		return cmp.Or(cmp.Compare(len(p.digits), len(q.digits)), cmp.Compare(p.digits, q.digits))
	}
	return cmp.Or(cmp.Compare(p.rank(), q.rank()), cmp.Compare(p.letters, q.letters))
}

// rank orders version components of different kinds: prerelease letters (0) come before a number or the
// end of the version (1), which come before other letters (2).
func (p piece) rank() int {
	switch {
	case p.letters == "":
		return 1
	case p.early:
		return 0
	}
	return 2
}
