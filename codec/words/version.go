package words

import (
	"cmp"
	"slices"
	"strings"
)

// compareVersions orders versions of firmware as people read them: numbers by their value,
// what is missing as 0, 4.2-rc1 and 4.2rc1 before 4.2, and a v in front says nothing.
func compareVersions(a, b string) int {
	a, b = plain(a), plain(b)
	for first := true; a != "" || b != ""; first = false {
		var x, y piece
		x, a = cutPiece(a)
		y, b = cutPiece(b)
		if first { // letters in front, as in B12, precede no release
			x.early, y.early = false, false
		}
		if order := x.compare(y); order != 0 {
			return order
		}
	}
	return 0
}

// sameScheme reports that both versions begin with a number, or both with letters. Others have no order.
func sameScheme(a, b string) bool {
	x, _ := cutPiece(plain(a))
	y, _ := cutPiece(plain(b))
	return a != "" && (x.letters == "") == (y.letters == "")
}

// plainlyOrdered reports that numbers alone order a version against another. What follows equal numbers
// is open to guesses, as in 4.2.M1 and 4.2-fix. So is a version that only begins like a number, as a hash does.
func plainlyOrdered(version, other string) bool {
	numbers, rest := cutNumbers(version)
	otherNumbers, _ := cutNumbers(other)
	decide := strings.Contains(numbers, ".") && compareVersions(numbers, otherNumbers) != 0
	return numbers != "" && otherNumbers != "" && (rest == "" || decide) || strings.EqualFold(version, other)
}

// cutNumbers cuts 4.2-rc1 into 4.2 and -rc1.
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

// piece is a number or letters, with the sign before it; the zero piece is the end.
type piece struct {
	digits  string // without zeros in front
	letters string
	early   bool // letters behind a minus, or a word for what comes before a release
}

var prereleases = []string{"alpha", "beta", "dev", "pre", "preview", "rc", "snapshot"}

func cutPiece(s string) (p piece, rest string) {
	i := 0
	for i < len(s) && !isDigit(s[i]) && !isLetter(s[i]) {
		p.early = s[i] == '-' || s[i] == '~'
		i++
	}
	signs, s := s[:i], s[i:]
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

// rank orders what is of different kinds: a candidate, a number or the end, letters.
func (p piece) rank() int {
	switch {
	case p.letters == "":
		return 1
	case p.early:
		return 0
	}
	return 2
}
