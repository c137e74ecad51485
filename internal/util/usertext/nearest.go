package usertext

import "strings"

// longestName is the length in bytes of the longest word that Nearest compares, which bounds its work.
const longestName = 24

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
		if max(len(said), len(name)) > longestName {
			continue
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

// distance returns the edit distance between a and b, counting a transposition as one edit.
func distance(a, b string) int {
	before, last, this := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(a); i++ {
		this[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			this[j] = min(last[j]+1, this[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				this[j] = min(this[j], before[j-2]+1)
			}
		}
		before, last, this = last, this, before
	}
	return last[len(b)]
}
