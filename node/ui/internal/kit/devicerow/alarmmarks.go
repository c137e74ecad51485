package devicerow

import (
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/prose"
	"dormouse/node/ui/internal/kit/statelook"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// maxMarkText limits the characters of an alarm's text in a list of devices.
const maxMarkText = 90

// AlarmMark shows the most severe open alarm of a device in a list. The zero AlarmMark shows nothing.
type AlarmMark struct {
	Severity statelook.Look
	Text     string // "" if the user may not read alarms
	More     string // such as "and 2 more alarms", or ""
	Address  string // link to the device's alarms, or ""
}

// NewAlarmMark returns the alarm mark of a device. It reads the text of only one alarm, so the cost of a page
// depends on its number of rows, and not on the size of the fleet.
func NewAlarmMark(v *web.Visit, d *backend.FoundDevice) AlarmMark {
	for _, name := range filter.Severities {
		if d.Alarms[name] == 0 {
			continue
		}
		severity := strings.ToUpper(name)
		mark := AlarmMark{Severity: statelook.Severities[severity]}
		if more := d.OpenAlarms() - 1; more > 0 {
			mark.More = "and " + words.Count(more, "more alarm")
		}
		if !v.CanInScope(access.DataRead) {
			return mark
		}
		mark.Address = pageurl.Device(d.ID, "alarms")
		q := url.Values{"source": {d.ID}, "resolved": {"false"}, "severity": {severity}, "pageSize": {"1"}}
		if found, _, err := web.GetListPage[fleetsummary.Alarm](v, platform.AlarmsPath, platform.AlarmsList,
			q); err == nil && len(found) > 0 { // otherwise the mark shows the severity without a text
			mark.Text = prose.Clip(found[0].Text, maxMarkText)
		}
		return mark
	}
	return AlarmMark{}
}

// CountAlarmedDevices lists, for each severity, how many devices have that severity as their highest. The
// most severe comes first. The function link returns the URL for the filter terms that select those devices,
// and may be nil.
func CountAlarmedDevices(byWorst map[string]int64, link func(words string) string) (list []statelook.StateCount) {
	for i, name := range filter.Severities {
		if byWorst[name] == 0 {
			continue
		}
		s := statelook.StateCount{Look: statelook.Severities[strings.ToUpper(name)], Count: words.Number(byWorst[name])}
		if selection := "alarm:" + name; link != nil {
			if i > 0 {
				selection += " -alarm:" + strings.Join(filter.Severities[:i], ",")
			}
			s.Address = link(selection)
		}
		list = append(list, s)
	}
	return list
}

// DescribeAlarmedDevices returns a phrase such as "3 with open alarms", or "" if no device has an open alarm.
// The text in where is inserted directly after the number.
func DescribeAlarmedDevices(byWorst map[string]int64, where string) string {
	var n int64
	for _, count := range byWorst {
		n += count
	}
	if n == 0 {
		return ""
	}
	return words.Number(n) + where + prose.OneOrMany(n, " with an open alarm", " with open alarms")
}
