package words

import (
	"fmt"
	"regexp"
	"strings"
)

// falseCondition is what people mean as a condition, but filter words take for a part of a name:
// region=north, region:north, or.
var falseCondition = regexp.MustCompile(`(?i)^(?:[a-z]*!?[<>=].*|!?[a-z]+:[^:]+|and|or|not|&&|\|\|)$`)

// CheckFreeWords refuses a word that was likely meant as a condition, and is looked for in names. typed is
// what the search was parsed from. Call it where nobody looks at the list of devices that are found.
func (s *Search) CheckFreeWords(typed string) error {
	for _, w := range s.Words {
		for _, v := range w.Values {
			if w.Key == Free && falseCondition.MatchString(v.Text) && !HasPrefix(v.Text, "urn:") && !strings.Contains(typed, `"`+v.Text) {
				return fmt.Errorf("%.60q is no condition such as battery:<30 or hw:A,B; put it in double quotes to look for it in names", v.Text)
			}
		}
	}
	return nil
}
