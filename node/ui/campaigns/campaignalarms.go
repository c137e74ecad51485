package campaigns

import (
	"slices"

	"dormouse/actors/alarmrule"
	"dormouse/actors/campaign"
	"dormouse/node/api"
	"dormouse/node/service/alarmrules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// maxSuggestedTypes limits the alarm types that a campaign's form offers.
const maxSuggestedTypes = 20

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
		only = append(only, web.InputOption{Value: selecting, Label: "Only: " + fleetview.AlarmTypeName(kind)})
		except = append(except, web.InputOption{Value: ignoring, Label: "All except: " + fleetview.AlarmTypeName(kind)})
	}
	return slices.Concat([]web.InputOption{{Value: string(campaign.NoAlarms), Label: "Ignore all alarms"}}, except, only)
}
