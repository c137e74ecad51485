package rollout

import (
	"fmt"
	"strings"

	"dormouse/internal/domain/search"
)

// termSubjects names what the usual terms of a campaign's filters test.
var termSubjects = map[search.Key]string{
	search.Battery: "battery level", search.Firmware: "firmware", search.Hardware: "hardware",
	search.Revision: "hardware revision", search.Type: "type", search.Cell: "radio cell",
}

var comparisonWords = map[search.Op]string{
	search.Less: "below ", search.LessEqual: "at most ", search.Greater: "above ", search.GreaterEqual: "at least ",
}

// DescribeFilter puts a search filter into words, such as "the devices whose battery level is not below 20 %".
// It quotes the filter if one of its terms has no wording.
func DescribeFilter(typed string) string {
	clauses := describeTerms(typed)
	if clauses == nil {
		return "the devices that match “" + typed + "”"
	}
	return "the devices whose " + strings.Join(clauses, ", and whose ")
}

// describeUnmet returns the reason for skipping a device that does not match one term of the plan's requirements.
func describeUnmet(term string) string {
	unwanted, isNegated := strings.CutPrefix(term, "-")
	clauses := describeTerms(unwanted)
	switch {
	case len(clauses) != 1:
		return "The device does not meet the requirement “" + term + "”."
	case isNegated:
		return "The device does not meet the requirements, because its " + clauses[0] + "."
	}
	return "The device does not meet the requirement that its " + clauses[0] + "."
}

// describeTerms returns a clause for each term of a search filter, or nil if one of the terms has no wording.
func describeTerms(typed string) (clauses []string) {
	search, err := search.Parse(typed)
	if err != nil || len(search.Unknown) > 0 {
		return nil
	}
	for i := range search.Words {
		clause := describeTerm(&search.Words[i])
		if clause == "" {
			return nil
		}
		clauses = append(clauses, clause)
	}
	return clauses
}

// describeTerm returns a clause such as "hardware is A or B", or "" if the term has no wording.
func describeTerm(term *search.Word) string {
	subject, known := termSubjects[term.Key]
	if !known {
		return ""
	}
	var values []string
	for _, v := range term.Values {
		if v.Open || v.Op == search.Unclear {
			return ""
		}
		text := v.Text
		if term.Key == search.Battery {
			text = fmt.Sprint(v.Count, " %")
		}
		values = append(values, comparisonWords[v.Op]+text)
	}
	switch {
	case !term.Not:
		return subject + " is " + strings.Join(values, " or ")
	case len(values) == 1:
		return subject + " is not " + values[0]
	}
	return subject + " is neither " + strings.Join(values, " nor ")
}
