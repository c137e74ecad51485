package alarmrule

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

func fillText(text, value, limit, path string) string {
	return strings.ReplaceAll(strings.ReplaceAll(strings.ReplaceAll(text, "{value}", value), "{limit}", limit), "{path}", path)
}

func formatNumber(x float64) string {
	text, _ := json.Marshal(x) // cannot fail, because x is finite
	return string(text)
}

// Sentence describes, in one sentence for the user, under which conditions the rule raises which
// severity. resource is the display name of the resource or field that the rule reads, and may be
// empty.
func (d *Definition) Sentence(resource string) string {
	subject := d.source(d.Path.String())
	if resource != "" {
		subject = resource + " (" + subject + ")"
	}
	switch d.Measure {
	case OfChange:
		if d.Counter {
			subject = "the counter " + subject
		}
		subject = "the change of " + subject + " in " + d.Per.String()
	case OfDistance:
		subject = "the distance to the area in metres"
	case OfSilence:
		subject = cmp.Or(subject, "a device")
	}
	var clauses []string
	for _, l := range d.Levels {
		clauses = append(clauses, l.Severity+" when "+subject+" is "+l.condition())
		subject = "it"
	}
	if d.MaxGap != 0 {
		clauses = append(clauses, "the readings must be at most "+d.MaxGap.String()+" apart")
	}
	return strings.Join(clauses, "; ") + "."
}

// condition describes the level's limits and durations as a phrase, such as "above 30 for 10m".
func (l *Level) condition() string {
	var limits, lengths []string
	if l.Above != nil {
		limits = append(limits, "above "+l.Above.String())
	}
	if l.Below != nil {
		limits = append(limits, "below "+l.Below.String())
	}
	if l.For != 0 {
		lengths = append(lengths, l.For.String())
	}
	if limits == nil && l.Times > 0 {
		lengths = append(lengths, fmt.Sprintf("%d times its usual interval", l.Times))
	} else if l.Times > 1 {
		lengths = append(lengths, fmt.Sprintf("%d readings", l.Times))
	}
	return strings.TrimSuffix(cmp.Or(strings.Join(limits, " or "), "silent")+" for "+strings.Join(lengths, " and "), " for ")
}

func (l Limit) String() string {
	switch {
	case l.Field == "":
		return formatNumber(*l.Default)
	case l.Default == nil:
		return "the device's " + l.Field
	}
	return "the device's " + l.Field + " (default " + formatNumber(*l.Default) + ")"
}
