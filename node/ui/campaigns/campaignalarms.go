package campaigns

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/campaign"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

const (
	// maxSuggestedTypes limits the alarm types that a campaign's form offers.
	maxSuggestedTypes = 20
	// typedAlarms is the option of the field watchAlarms that leaves the choice to the field typedAlarmsField.
	// campaigns.css shows that field only for this option.
	typedAlarms      = "(typed)"
	typedAlarmsField = "alarmTypes"
)

// alarmFields returns the filled field watchAlarms as a select list, followed by the field for types that the list lacks.
func alarmFields(v *web.Visit, list web.Input, typed string) []web.Input {
	list.Options = append([]web.InputOption{alarmOption("")}, alarmSuggestions(v)...)
	if list.Value != typedAlarms {
		typed = list.Value
		if !slices.ContainsFunc(list.Options, func(o web.InputOption) bool { return o.Value == list.Value }) {
			list.Options = append(list.Options, alarmOption(list.Value))
		}
	}
	list.Options = append(list.Options, web.InputOption{Value: typedAlarms, Label: "Enter alarm types…"})
	return []web.Input{list, {
		Name: typedAlarmsField, Label: "Alarm types", Value: typed,
		Hint: "Put spaces between the types. A leading - ignores a type, and a final * stands for any ending.",
	}}
}

// alarmOption returns the option for a value of the field watchAlarms other than campaign.NoAlarms.
func alarmOption(value string) web.InputOption {
	only, except := campaign.AlarmChoice(value).Words()
	label := "All alarms"
	switch {
	case only != nil && except != nil:
		label = "Only: " + nameAlarmTypes(only, " or ") + ", except " + nameAlarmTypes(except, " and ")
	case only != nil:
		label = "Only: " + nameAlarmTypes(only, " or ")
	case except != nil:
		label = "All except: " + nameAlarmTypes(except, " and ")
	}
	return web.InputOption{Value: value, Label: label}
}

// nameAlarmTypes joins the readable names of the patterns of an AlarmChoice. The name of a rule includes its instances.
func nameAlarmTypes(patterns []string, conjunction string) string {
	var names []string
	for _, pattern := range patterns {
		kind, isOpen := strings.CutSuffix(pattern, "*")
		rule, instance := fleetview.RuleOfAlarm(kind)
		switch {
		case !isOpen:
			names = append(names, fleetview.AlarmTypeName(kind))
		case rule != "" && instance == "" && strings.HasSuffix(kind, "_") && slices.Contains(patterns, alarmrule.TypePrefix+rule):
		default:
			names = append(names, "types that begin with “"+kind+"”")
		}
	}
	return strings.Join(names, conjunction)
}

// describeWatch is like view.DescribeWatch, but gives the alarm types their readable names.
func describeWatch(p *rollout.Plan) string {
	only, except := p.WatchAlarms.Words()
	if p.Watch == 0 || p.WatchAlarms == campaign.NoAlarms || len(only)+len(except) == 0 {
		return view.DescribeWatch(p)
	}
	text := "Each device is monitored for " + human.Duration(time.Duration(p.Watch)) + " after the change. " +
		"A new major or critical alarm marks the device as failed"
	if only != nil {
		text += " if it is one of these: " + nameAlarmTypes(only, ", ")
	}
	if except != nil {
		text += ", except " + nameAlarmTypes(except, " and ")
	}
	return text + "."
}

// alarmSuggestions returns values for the field watchAlarms, by readable names. It knows the alarm about silence, the alarm
// rules, and the types of the open major and critical alarms.
func alarmSuggestions(v *web.Visit) []web.InputOption {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	var rules alarmrules.List
	var open api.AlarmGroups
	_ = v.Get(alarmrules.Path, nil, &rules) // a type that is not offered can still be typed
	_ = v.Get(api.AlarmGroupsPath, nil, &open)
	types := []string{alarmrule.UnavailabilityAlarm}
	for _, r := range rules.Rules {
		types = append(types, alarmrule.TypePrefix+r.Name)
	}
	for _, g := range open.Groups {
		rule, _ := fleetview.RuleOfAlarm(g.Type)
		isSevere := g.Severity == "CRITICAL" || g.Severity == "MAJOR"
		if isSevere && rule == "" && !slices.Contains(types, g.Type) {
			types = append(types, g.Type)
		}
	}
	return suggestAlarmTypes(types[:min(len(types), maxSuggestedTypes)])
}

// suggestAlarmTypes offers to count only one of the types, or all but one. The type of a rule includes those of its instances.
func suggestAlarmTypes(types []string) []web.InputOption {
	var only, except []web.InputOption
	for _, kind := range types {
		counted, _ := campaign.AlarmChoice(kind).Words()
		if !slices.Equal(counted, []string{kind}) { // the field cannot name this type
			continue
		}
		selecting, ignoring := kind, "-"+kind
		rule, _ := fleetview.RuleOfAlarm(kind)
		if rule != "" {
			selecting += " " + kind + "_*"
			ignoring += " -" + kind + "_*"
		}
		only = append(only, alarmOption(selecting))
		except = append(except, alarmOption(ignoring))
	}
	return slices.Concat([]web.InputOption{{Value: string(campaign.NoAlarms), Label: "Ignore all alarms"}}, except, only)
}
