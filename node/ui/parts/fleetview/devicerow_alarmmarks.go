package fleetview

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxMarkText limits the characters of an alarm's text in a list of devices.
const maxMarkText = 90

// AlarmMark shows the most severe open alarm of a device in a list. The zero AlarmMark shows nothing.
type AlarmMark struct {
	Severity web.Look
	Text     string // "" if the user may not read alarms
	More     string // such as "and 2 more alarms", or ""
	Address  string // link to the device's alarms, or ""
}

// NewAlarmMarks returns the alarm mark of each device. It reads only a few alarms for each device, so the cost of a page
// depends on its number of rows, and not on the size of the fleet.
func NewAlarmMarks(v *web.Visit, devices []api.FoundDevice) []AlarmMark {
	marks := make([]AlarmMark, len(devices))
	bySeverity := map[string][]string{}
	for i, d := range devices {
		worst := slices.IndexFunc(search.Severities[:], func(name string) bool { return d.Alarms[name] > 0 })
		if worst < 0 {
			continue
		}
		severity := strings.ToUpper(search.Severities[worst])
		marks[i].Severity = web.SeverityLooks[severity]
		if more := d.OpenAlarms() - 1; more > 0 {
			marks[i].More = "and " + words.Count(more, "more alarm")
		}
		if v.CanInScope(access.DataRead) {
			marks[i].Address = web.DeviceURL(d.ID, "alarms")
			bySeverity[severity] = append(bySeverity[severity], d.ID)
		}
	}
	texts := map[string]string{}
	for severity, sources := range bySeverity {
		for some := range slices.Chunk(sources, web.PageSize) {
			readAlarmTexts(v, severity, some, texts)
		}
	}
	for i := range marks {
		marks[i].Text = texts[devices[i].ID]
	}
	return marks
}

// alarmsPerSource is how many alarms readAlarmTexts requests for each device at a time.
const alarmsPerSource = 4

// readAlarmTexts adds the text of each source's newest open alarm with the severity to texts. It omits a source whose
// alarms cannot be read, so that its mark shows only the severity.
func readAlarmTexts(v *web.Visit, severity string, sources []string, texts map[string]string) {
	q := url.Values{
		"sources": {strings.Join(sources, ",")}, "resolved": {"false"}, "severity": {severity},
		"pageSize": {strconv.Itoa(alarmsPerSource * len(sources))},
	}
	found, next, err := web.GetListPage[platform.AlarmJSON](v, platform.AlarmsPath, platform.AlarmsList, q)
	if half := len(sources) / 2; web.IsNotFound(err) && half > 0 { // one of the devices has just been deleted
		readAlarmTexts(v, severity, sources[:half], texts)
		readAlarmTexts(v, severity, sources[half:], texts)
	}
	for _, a := range slices.Backward(found) {
		texts[a.Source.ID] = human.Clip(v.Clock.LocalTimes(a.Text), maxMarkText)
	}
	rest := slices.DeleteFunc(slices.Clone(sources), func(id string) bool { _, known := texts[id]; return known })
	if next != "" && len(rest) > 0 && len(rest) < len(sources) {
		readAlarmTexts(v, severity, rest, texts)
	}
}

// CountAlarmedDevices lists, for each severity, how many devices have that severity as their highest. The
// most severe comes first. The function link returns the URL for the filter terms that select those devices,
// and may be nil.
func CountAlarmedDevices(byWorst map[string]int64, link func(words string) string) (list []web.StateCount) {
	for i, name := range search.Severities {
		if byWorst[name] == 0 {
			continue
		}
		s := web.StateCount{Look: web.SeverityLooks[strings.ToUpper(name)], Count: words.Number(byWorst[name])}
		if selection := "alarm:" + name; link != nil {
			if i > 0 {
				selection += " -alarm:" + strings.Join(search.Severities[:i], ",")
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
	return words.Number(n) + where + human.OneOrMany(n, " with an open alarm", " with open alarms")
}
