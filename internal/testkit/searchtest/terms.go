// Package searchtest provides sample terms of the search filters, for tests that compare the current parser with the
// parser of the previous release.
package searchtest

import "strings"

// Spellings returns about ten thousand sample terms of the device filter language. The terms combine
// keys and values with every punctuation mark and with the operators of other query languages, so they
// include spellings that no release understands yet. Changing the list changes the fingerprint in
// TestReleasedSpellingsKeepTheirMeaning.
func Spellings() (terms []string) {
	conditions := [][2]string{
		{"battery", "30"}, {"fw", "4.2"}, {"hw", "M200"}, {"hwrev", "C"}, {"group", "Harbour"}, {"state", "late"}, {"seen", "2d"},
		{"sort", "name"}, {"/3/0/9", "30"}, {"name", "low"}, {"", "low"},
	}
	signs := strings.Split("!#$%&'()*+,-./;<=>?@[\\]^_`{|}~≤≥≠", "")
	signs = append(signs, "", ":", "<=", ">=", "=<", "=>", "==", "!=", "<>", "=~", "~=", "..", "&&", "||")
	for _, c := range conditions {
		key, value := c[0], c[1]
		for _, sign := range signs {
			for _, term := range []string{
				key + sign + value, key + ":" + sign + value, key + ":" + value + sign, key + ":" + value + sign + value,
				key + ":" + sign + value + sign, key + ":" + sign + `"` + value + `"`, key + `:"` + sign + value + `"`,
				sign + key + ":" + value, key + ":" + value + "," + sign + value,
			} {
				terms = append(terms, term, "-"+term)
			}
		}
	}
	return terms
}
