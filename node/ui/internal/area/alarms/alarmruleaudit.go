package ui

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/internal/domain/alarmrule"
	"dormouse/node/ui/words"
)

func init() {
	auditPhrases["alarmRuleShelf.created"] = "shelved the alarm rule"
	auditPhrases["alarmRuleShelf.changed"] = "changed the shelving periods of the alarm rule"
	auditPhrases["alarmRuleShelf.removed"] = "ended the shelving periods of the alarm rule"
	auditPhrases["alarmRuleFlood.created"] = "recorded a flood (mass outage) for the alarm rule"
	auditPhrases["alarmRuleFlood.changed"] = "recorded the start or end of a flood (mass outage) for the alarm rule"
	auditPhrases["alarmRuleFlood.removed"] = "deleted the flood (mass outage) records of the alarm rule"
	for _, kind := range []string{"alarmRule", "alarmRuleShelf", "alarmRuleFlood"} {
		auditPages[kind] = "alarms/rules/"
	}
}

// rewordShelf says which shelf an entry has added or ended. One that had run out is dropped on the way, and is no news.
func (r *auditRecord) rewordShelf(line *auditLine) {
	var before, after []alarmrule.Shelf
	for _, c := range r.Changes {
		if c.Attribute == "shelves" {
			_, _ = json.Unmarshal(c.PreviousValue, &before), json.Unmarshal(c.NewValue, &after) // either may be absent
		}
	}
	line.Detail = ""
	for _, s := range slices.Concat(before, after) {
		whom := "for all devices"
		if s.Device != 0 {
			whom = "for the device " + s.Device.String()
		}
		if !slices.Contains(before, s) {
			line.Did, line.Detail = "shelved the alarm rule", words.Duration(s.Until.Sub(r.Time).Round(time.Second))+" "+whom
		} else if !slices.Contains(after, s) && s.Until.After(r.Time) {
			line.Did, line.Detail = "ended a shelving period of the alarm rule", whom
		}
	}
}
