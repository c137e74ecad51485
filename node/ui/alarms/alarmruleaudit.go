package alarms

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/auditlog"
)

// AuditWording returns the wording of the audit entries about alarm rules.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"alarmRuleShelf.created": "shelved the alarm rule",
			"alarmRuleShelf.changed": "changed the shelving periods of the alarm rule",
			"alarmRuleShelf.removed": "ended the shelving periods of the alarm rule",
			"alarmRuleFlood.created": "recorded a flood (mass outage) for the alarm rule",
			"alarmRuleFlood.changed": "recorded the start or end of a flood (mass outage) for the alarm rule",
			"alarmRuleFlood.removed": "deleted the flood (mass outage) records of the alarm rule",
		},
		Pages: map[string]string{
			"alarmRule": "alarms/rules/", "alarmRuleShelf": "alarms/rules/", "alarmRuleFlood": "alarms/rules/",
		},
		Reword: map[string]func(*auditlog.Record, string, *auditlog.Line){
			"alarmRuleShelf": rewordShelf,
			"alarmRuleFlood": rewordFlood,
		},
	}
}

// rewordShelf describes which shelving period an audit entry added or ended. Expired periods are dropped as a side
// effect of any change, so their removal is not mentioned.
func rewordShelf(r *auditlog.Record, verb string, line *auditlog.Line) {
	if verb == "removed" {
		return
	}
	var before, after []alarmrule.Shelf
	for _, c := range r.Changes {
		if c.Attribute == "shelves" {
			// Either may be absent.
			_ = json.Unmarshal(c.Before, &before)
			_ = json.Unmarshal(c.After, &after)
		}
	}
	line.Detail = ""
	for _, s := range slices.Concat(before, after) {
		whom := "for all devices"
		if s.Device != 0 {
			whom = "for the device " + s.Device.String()
		}
		if !slices.Contains(before, s) {
			line.Did = "shelved the alarm rule"
			line.Detail = human.Duration(s.Until.Sub(r.Time.Time).Round(time.Second)) + " " + whom
		} else if !slices.Contains(after, s) && s.Until.After(r.Time.Time) {
			line.Did = "ended a shelving period of the alarm rule"
			line.Detail = whom
		}
	}
}

// rewordFlood omits the details of a flood (mass outage), because the flood's alarm already names the radio cells.
func rewordFlood(_ *auditlog.Record, _ string, line *auditlog.Line) { line.Detail = "" }
