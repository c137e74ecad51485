package search

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	// quotedText matches the parts of a term that are literal.
	quotedText = regexp.MustCompile(`"[^"]*"`)
	// conditionSign matches a text that could be meant as a condition or a negation, rather than as a name.
	conditionSign = regexp.MustCompile(`[:=<>：＝＜＞≤≥≠~]|^[\p{Pd}−!]`)
	// nameWithColons matches a URN, and the beginning of a MAC address or an EUI-64.
	nameWithColons = regexp.MustCompile(`(?i)^(?:urn:|(?:[0-9a-f]{2}:){2})`)
)

// misquotedExclusion matches a negated term whose value is in quotation marks that have no meaning in a filter.
var misquotedExclusion = regexp.MustCompile(`^-(?:[^"]*[:=,])?['‘‚“”„«»]`)

// misplacedWildcard matches a negated term with a * that would be taken literally.
var misplacedWildcard = regexp.MustCompile(`^-[^"]*\*[^,]`)

// foreignOperator matches the logical operators of other query languages, and a minus that is apart from its term.
var foreignOperator = regexp.MustCompile(`(?i)^(?:and|or|not|&&|\|\||[-!])$`)

// ParseStrict parses a filter that selects devices for an action, and returns a search in the mode Act.
// Unlike Parse, it returns an error for any part of the filter that it does not understand, because leaving that
// part out could select more devices than were meant. Except for ErrBounds, the error is a sentence for the user.
func ParseStrict(typed string) (Search, error) {
	s, err := Parse(typed)
	s.Mode = Act
	switch {
	case err != nil:
		return s, err
	case len(s.Unknown) > 0:
		return s, errors.New(s.Unknown[0].Text)
	case strings.Count(typed, `"`)%2 != 0:
		return s, errors.New("a quotation mark in the filter is not closed")
	}
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		err := checkTerm(t)
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

// checkTerm returns an error if a term that Parse accepts may mean something else to the person who typed it.
func checkTerm(t token) error {
	key, _ := keyOf(&t) // Parse has accepted the key
	switch {
	case key == sorted:
	case slices.ContainsFunc(t.values, func(v text) bool { return v.isMissing(key) }):
		return fmt.Errorf("%.60q has an empty value: separate values with single commas and without spaces, as in hw:M100,M200", t.typed)
	case key == Free && foreignOperator.MatchString(t.typed):
		return fmt.Errorf("%.60q is not a valid condition: separate terms with spaces, and negate a term as in "+
			"-hw:M200; to search for this text in device names, put it in double quotes", t.typed)
	case key != Group && misplacedWildcard.MatchString(t.typed):
		return fmt.Errorf("%.60q is not a valid exclusion: * is a wildcard only at the end of a value; "+
			"to exclude a text that contains *, put that text in double quotes", t.typed)
	case key != Group && misquotedExclusion.MatchString(t.typed):
		return fmt.Errorf(`%.60q is not a valid exclusion: write it as in -hw:M200 or -hw:"M 200"; `+
			"to exclude a literal text, put that text in straight double quotes", t.typed)
	case key == Free && couldBeCondition(t.typed):
		return fmt.Errorf("%.60q is not a valid condition: use a known key, as in endpoint:meter-7 or -hw:M200; "+
			"to search for this text in device names, put it in double quotes", t.typed)
	}
	return nil
}

// couldBeCondition reports whether a term without a known key has the signs of a condition outside of quotation marks.
func couldBeCondition(typed string) bool {
	bare := quotedText.ReplaceAllString(strings.TrimPrefix(typed, "-"), `""`)
	return slices.ContainsFunc(strings.Split(bare, ","), func(value string) bool {
		return conditionSign.MatchString(value) && !nameWithColons.MatchString(value)
	})
}
