package usertext

import "strings"

// Nearest suggests a correction for the misspelt word in the argument said. It returns the most similar name
// in list, or "" if no name is close enough. It allows one wrong, extra, missing or transposed letter, or two
// if both words are longer than five letters.
func Nearest(said string, list []string) (best string) {
	said = strings.ToLower(said)
	least := 3
	for _, name := range list {
		allowed := 1
		if min(len(said), len(name)) > 5 {
			allowed = 2
		}
		if min(len(said), len(name)) < 3 { // a word as short as "fw" would be close to too many names
			continue
		}
		if d := distance(said, strings.ToLower(name)); d <= allowed && d < least {
			best = name
			least = d
		}
	}
	return best
}

// distance returns the edit distance between a and b, counting a transposition as one edit. If either
// text is longer than 24 bytes, it returns 24.
func distance(a, b string) int {
	const longest = 24
	if len(a) > longest || len(b) > longest {
		return longest
	}
	var before, last, row [longest + 1]int
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
		before = last
		last = row
	}
	return last[len(b)]
}
