package campaigns

import (
	"fmt"
	"strings"

	filter "dormouse/codec/words"
)

// termSubjects names what the usual terms of a campaign's filters test.
var termSubjects = map[filter.Key]string{
	filter.Battery: "battery level", filter.Firmware: "firmware", filter.Hardware: "hardware",
	filter.Revision: "hardware revision", filter.Type: "type", filter.Cell: "radio cell",
}

var comparisonWords = map[filter.Op]string{
	filter.Less: "below ", filter.LessEqual: "at most ", filter.Greater: "above ", filter.GreaterEqual: "at least ",
}

// describeFilter puts a search filter into words, such as "the devices whose battery level is not below 20 %".
// It quotes the filter if one of its terms has no wording.
func describeFilter(typed string) string {
	quoted := "the devices that match “" + typed + "”"
	search, err := filter.Parse(typed)
	if err != nil || len(search.Unknown) > 0 || len(search.Words) == 0 {
		return quoted
	}
	var clauses []string
	for i := range search.Words {
		clause := describeTerm(&search.Words[i])
		if clause == "" {
			return quoted
		}
		clauses = append(clauses, clause)
	}
	return "the devices " + strings.Join(clauses, ", and ")
}

// describeTerm returns a clause such as "whose hardware is A or B", or "" if the term has no wording.
func describeTerm(term *filter.Word) string {
	subject, known := termSubjects[term.Key]
	if !known {
		return ""
	}
	var values []string
	for _, v := range term.Values {
		if v.Open || v.Op == filter.Unclear {
			return ""
		}
		text := v.Text
		if term.Key == filter.Battery {
			text = fmt.Sprint(v.Count, " %")
		}
		values = append(values, comparisonWords[v.Op]+text)
	}
	verb := " is "
	if term.Not {
		verb = " is not "
	}
	return "whose " + subject + verb + strings.Join(values, " or ")
}
