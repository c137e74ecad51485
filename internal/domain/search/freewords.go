package search

import (
	"fmt"
	"regexp"
	"strings"
)

// falseCondition matches text that the user probably meant as a condition, but that a search filter
// treats as part of a name, such as "region=north", "region:north" or "or".
var falseCondition = regexp.MustCompile(`(?i)^(?:[a-z]*!?[<>=].*|!?[a-z]+:[^:]+|and|or|not|&&|\|\|)$`)

// CheckFreeWords returns an error if an unquoted search term, such as region=north, looks like a condition
// but would merely be searched for in device names. The argument typed is the text that the search was parsed
// from. Call CheckFreeWords when no user will review the matching devices and so notice the mistake.
func (s *Search) CheckFreeWords(typed string) error {
	for _, w := range s.Words {
		for _, v := range w.Values {
			if w.Key == Free && falseCondition.MatchString(v.Text) && !HasPrefix(v.Text, "urn:") && !strings.Contains(typed, `"`+v.Text) {
				return fmt.Errorf("%.60q is not a valid condition: write a condition as key:value, for example battery:<30; "+
					"to search for this text in device names, put it in double quotes", v.Text)
			}
		}
	}
	return nil
}
