package manual

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/kljensen/snowball/english"
)

// synonyms lists words that users type for the same thing. Each row includes the word that the manual uses.
var synonyms = [][]string{
	{"delete", "remove", "erase"},
	{"reject", "refuse", "deny"},
	{"alarm", "alert"},
	{"measurement", "telemetry", "timeseries"},
	{"firmware", "fota", "ota"},
	{"campaign", "rollout"},
	{"restart", "reboot"},
	{"operation", "command", "downlink"},
	{"certificate", "cert", "x509"},
	{"key", "psk"},
	{"factor", "2fa", "mfa", "totp", "otp"},
	{"oidc", "sso", "openid"},
	{"login", "logon", "signin", "authentication"},
	{"mail", "email", "smtp"},
	{"subscription", "forwarding"},
	{"postgresql", "postgres"},
	{"kubernetes", "k8s"},
	{"container", "docker"},
	{"retention", "ttl"},
	{"limit", "maximum"},
	{"suspend", "disable", "deactivate"},
	{"lost", "offline", "forgot", "forgotten"},
	{"configuration", "config"},
	{"workbook", "excel", "xlsx", "spreadsheet"},
}

// fillers are words that say nothing about a topic.
var fillers = []string{"a", "an", "the", "my", "i", "how", "do", "to"}

// A term is one word of a query. It matches wherever the word occurs as it was typed, also inside a longer word, and
// wherever another form of the word or of a synonym occurs.
type term struct {
	typed string   // in lower case
	stems []string // of the word and of its synonyms
}

// parseTerms returns the first maxWords words of a query. It leaves out fillers, unless the query has nothing else.
func parseTerms(query string) (terms []term) {
	words := strings.Fields(strings.ToLower(query))
	topical := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return slices.Contains(fillers, word) })
	if len(topical) > 0 {
		words = topical
	}
	for _, word := range words[:min(len(words), maxWords)] {
		word = cmp.Or(strings.Trim(word, `"'?,.`), word)
		terms = append(terms, term{word, withSynonyms(stem(word))})
	}
	return terms
}

func stem(word string) string { return english.Stem(word, true) }

func withSynonyms(wordStem string) []string {
	for _, row := range synonyms {
		stems := make([]string, len(row))
		for i, word := range row {
			stems[i] = stem(word)
		}
		if slices.Contains(stems, wordStem) {
			return stems
		}
	}
	return []string{wordStem}
}

// searchable is a text that is prepared for counting terms.
type searchable struct {
	lower string
	stems map[string]int // how often each stem occurs
}

// A stemCache remembers the stem of each word, because the manual repeats few words very often.
type stemCache map[string]string

func (c stemCache) prepare(text string) searchable {
	s := searchable{strings.ToLower(text), map[string]int{}}
	isSeparator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(s.lower, isSeparator) {
		if c[word] == "" {
			c[word] = stem(word)
		}
		s.stems[c[word]]++
	}
	return s
}

// count returns how often a term occurs as it was typed, and how often any of its forms and synonyms does.
func (s searchable) count(t term) (asTyped, related int) {
	for _, wordStem := range t.stems {
		related += s.stems[wordStem]
	}
	return strings.Count(s.lower, t.typed), related
}

// weigh returns two points for each occurrence of a term as it was typed, or else one for each related word. It
// counts at most the given number of occurrences.
func (s searchable) weigh(t term, most int) int {
	asTyped, related := s.count(t)
	return max(2*min(asTyped, most), min(related, most))
}

// countTerms returns the number of terms that occur at all.
func (s searchable) countTerms(terms []term) (n int) {
	for _, t := range terms {
		n += min(s.weigh(t, 1), 1)
	}
	return n
}

// consistsOf reports whether each word of the text is a filler, or a form or synonym of one of the terms.
func (s searchable) consistsOf(terms []term) bool {
	for wordStem := range s.stems {
		isTerm := slices.ContainsFunc(terms, func(t term) bool { return slices.Contains(t.stems, wordStem) })
		if !isTerm && !slices.Contains(fillers, wordStem) {
			return false
		}
	}
	return true
}
