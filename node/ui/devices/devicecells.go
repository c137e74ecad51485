package devices

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// newAlarmsCell shows the number of open alarms, and how many have the worst severity. On one line it
// reads "2 major" or "4 with 1 critical".
func newAlarmsCell(d *api.FoundDevice) plainCell {
	for i, severity := range search.Severities {
		if n := int64(d.Alarms[severity]); n > 0 {
			cell := plainCell{
				Text: words.Number(d.OpenAlarms()), Kind: [...]string{"bad", "bad", "late", ""}[i], Note: severity,
			}
			if n < d.OpenAlarms() {
				cell.Note = "with " + words.Number(n) + " " + severity
			}
			return cell
		}
	}
	return plainCell{Text: "0", Kind: "nil"}
}

// maxCellLength limits the characters of a value in the list.
const maxCellLength = 40

// newValueCell shows a last known value with its unit and age. If the text is shortened or reformatted, the cell's
// tooltip has the exact value.
func newValueCell(v *api.FoundValue, clock words.Clock) plainCell {
	cell := plainCell{
		Text: human.Clip(formatFoundValue(v, clock), maxCellLength), At: clock.Moment(v.Time), Outdated: v.Outdated,
	}
	if exact, _ := view.ValueText(v); exact != cell.Text {
		cell.Title = exact
	}
	if unit := objectview.FormatUnit(v.Unit); unit != "" && cell.Text != "" {
		cell.Text += "\u00a0" + unit
	}
	return cell
}

// formatFoundValue formats a value for people, without its unit.
func formatFoundValue(v *api.FoundValue, clock words.Clock) string {
	if len(v.Instances) > 0 {
		return formatInstances(v, clock)
	}
	text, isNumber := view.ValueText(v)
	if at, err := time.Parse(time.RFC3339, text); v.Type == "Time" && err == nil {
		return clock.Stamp(at)
	}
	f, err := strconv.ParseFloat(text, 64)
	if isNumber && err == nil && (v.Unit == "lat" || v.Unit == "lon") { // five decimals resolve about a metre
		return strings.Replace(strconv.FormatFloat(f, 'f', 5, 64), "-", "−", 1)
	}
	if n, err := strconv.ParseInt(text, 10, 64); isNumber && err == nil {
		return words.Number(n)
	}
	switch {
	case v.Type == "Float" && isNumber && err == nil:
		return words.Decimal(f)
	case v.Type == "Boolean":
		return cmp.Or(map[string]string{"true": "Yes", "false": "No"}[text], text)
	}
	return text
}

// formatInstances lists the values of a multiple-instance resource. It includes the instance IDs unless they are
// consecutive from 0.
func formatInstances(v *api.FoundValue, clock words.Clock) string {
	last := len(v.Instances) - 1
	var parts []string
	for _, instance := range v.Instances {
		text := formatFoundValue(view.InstanceValue(v, instance), clock)
		if int(v.Instances[last].ID) != last {
			text = strconv.Itoa(int(instance.ID)) + ":\u00a0" + text
		}
		parts = append(parts, text)
	}
	if v.Cut {
		parts = append(parts, "…")
	}
	return strings.Join(parts, ", ")
}
