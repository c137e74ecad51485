package view

import (
	"fmt"

	"dormouse/internal/util/human"
	"dormouse/node/service/alarmrules"
)

// DescribeRulePreview returns a headline that says how many alarms a previewed rule raises, and the sentences that say
// what this result is based on, if any. period names the time that the preview covers, such as "in the last 7 days".
func DescribeRulePreview(p *alarmrules.Preview, isSilenceRule bool, period string) (outcome, basis string) {
	alarms := "no alarms"
	if p.Total > 0 {
		alarms = human.Count(p.Total, "alarm")
	}
	switch {
	case isSilenceRule:
		return "The rule would raise " + alarms + " now", ""
	case p.Tested == 0 && p.Total > 0:
		return "The rule would raise " + alarms + " now",
			"This result is based on the last known values, because there is no history to test the rule on."
	case p.Tested == 0:
		return "There is no history to test the rule on", "The last known values would not raise an alarm immediately."
	}
	outcome = "The rule would have raised " + alarms + " " + period
	if p.AtOnce > 0 {
		outcome += fmt.Sprintf(", and would raise %d now", p.AtOnce)
	}
	basis = fmt.Sprintf("The rule was tested on %d of %s.", p.Tested, human.Count(p.Devices, "device"))
	if n := p.WithoutHistory; n > 0 {
		basis += fmt.Sprintf(" %d %s no recorded values in that period.", n, human.OneOrMany(n, "has", "have"))
	}
	return outcome, basis
}
