package fleetview

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/alarmrule"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// MaxAlarmGroups limits the groups of alarms that a page shows.
const MaxAlarmGroups = 6

// AlarmSummary is the list of open alarms on a start page.
type AlarmSummary struct {
	Rows []ProblemRow // the most severe groups
	More string       // the number of alarms in other groups, such as "3 more alarms", or ""
}

// MergeAlarms returns the open alarms that need rows of their own, beside the given rows and the notes about the campaigns
// with the given IDs. It adds the alarms about silence to the first row of lost devices, if there is one. That row names
// them, because a device can have such an alarm without being lost.
func MergeAlarms(all *api.AlarmGroups, rows []ProblemRow, campaigns ...int64) *api.AlarmGroups {
	lost := slices.IndexFunc(rows, func(r ProblemRow) bool { return r.isAboutLost })
	rest := &api.AlarmGroups{Total: all.Total, Unlisted: all.Unlisted}
	for _, g := range all.Groups {
		isOfCampaign := func(id int64) bool { return g.Type == rollout.AlarmType+strconv.FormatInt(id, 10) }
		switch {
		case g.Type == alarmrule.UnavailabilityAlarm && lost >= 0:
			rows[lost].Alarms = append(rows[lost].Alarms, silenceLink(&g))
			rest.Total -= g.Count
		case slices.ContainsFunc(campaigns, isOfCampaign):
			rest.Total -= g.Count
		default:
			rest.Groups = append(rest.Groups, g)
		}
	}
	return rest
}

func silenceLink(g *api.AlarmGroup) web.Link {
	list := AlarmFilter{Severity: g.Severity, Type: g.Type}
	return web.Link{Name: words.Count(g.Count, strings.ToLower(g.Severity)+" alarm") + " about silence", Address: list.Address("")}
}

// SummarizeAlarms returns a row for each of the most severe groups, and counts the alarms of all other groups.
func SummarizeAlarms(all *api.AlarmGroups, c words.Clock) (s AlarmSummary) {
	others := all.Total
	for i := range min(len(all.Groups), MaxAlarmGroups) {
		g := &all.Groups[i]
		others -= g.Count
		s.Rows = append(s.Rows, AlarmGroupRow(g, "", c))
	}
	if others > 0 {
		s.More = words.Count(others, "more alarm")
	}
	return s
}

// AlarmGroupRow describes the open alarms of one type and severity, and links to their list. deviceGroup is the ID
// of the device group in which they were counted, or "".
func AlarmGroupRow(g *api.AlarmGroup, deviceGroup string, c words.Clock) ProblemRow {
	severity := web.SeverityLooks[g.Severity]
	title, example := alarmGroupTitle(g)
	text := example + severity.Word + ", since " + c.At(g.First) + "."
	if last := c.At(g.Last); last != c.At(g.First) {
		text += " Last raised: " + last + "."
	}
	acknowledged := g.Count - g.Active
	if acknowledged > 0 {
		text += " " + words.Number(acknowledged) + human.OneOrMany(acknowledged, " is", " are") + " acknowledged."
	}
	list := AlarmFilter{Severity: g.Severity, Type: g.Type, Group: deviceGroup}
	button := "Show " + words.Count(g.Count, "alarm")
	if !CanSelectType(g.Type) {
		list.Type = ""
		button = "Show " + strings.ToLower(severity.Word) + " alarms"
	}
	return ProblemRow{
		State: severity, Count: words.Number(g.Count), Title: c.LocalTimes(title), Text: c.LocalTimes(text),
		Button: button, Address: list.Address(""),
	}
}

// alarmGroupTitle returns a heading that applies to all alarms of a group. If the heading is not the alarms' own
// text, example quotes the text of the newest alarm and ends with a space.
func alarmGroupTitle(g *api.AlarmGroup) (title, example string) {
	if strings.HasPrefix(g.Type, rollout.AlarmType) { // its text is a whole paragraph
		return AlarmTypeName(g.Type), ""
	}
	text := human.Clip(strings.TrimSpace(g.Text), 120)
	if text != "" {
		example = "For example: “" + text + "” "
	}
	if rule, _ := RuleOfAlarm(g.Type); rule != "" && g.Count > 1 {
		return AlarmTypeName(g.Type), example
	}
	if !g.TextsDiffer && text != "" {
		return text, ""
	}
	title = AlarmTypeName(g.Type)
	if title == g.Type {
		title = cmp.Or(devicetypes.Phrase(g.Type), g.Type)
	}
	return human.Clip(title, 120), example
}

// AlarmTypeName returns the name under which pages show a type of alarm.
func AlarmTypeName(alarmType string) string {
	if id, is := strings.CutPrefix(alarmType, rollout.AlarmType); is {
		return "Campaign " + id + " paused"
	}
	rule, instance := RuleOfAlarm(alarmType)
	switch {
	case rule == "":
		return words.TypeName(alarmType)
	case instance == "":
		return "Alarm rule “" + rule + "”"
	}
	return "Alarm rule “" + rule + "”, instance " + instance
}

// RuleOfAlarm extracts the rule name and the instance from the type of an alarm that a rule raised on a device. For
// any other alarm type, rule is "".
func RuleOfAlarm(alarmType string) (rule, instance string) {
	if rest, is := strings.CutPrefix(alarmType, alarmrule.TypePrefix); is {
		rule, instance, _ = strings.Cut(rest, "_")
	}
	return rule, instance
}
