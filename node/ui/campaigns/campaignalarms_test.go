package campaigns

import (
	"testing"

	"dormouse/actors/campaign"
)

func TestAlarmChoicesHaveReadableNames(t *testing.T) {
	for choice, want := range map[string]string{
		"-c8y_UnavailabilityAlarm -door":          "All except: Unavailability alarm and door",
		"dormouse_Rule_leak dormouse_Rule_leak_*": "Only: Alarm rule “leak”",
		"heat* frost -heat_low":                   "Only: types that begin with “heat” or frost, except heat_low",
	} {
		if got := alarmOption(choice).Label; got != want {
			t.Errorf("%s: got %s, want %s", choice, got, want)
		}
	}
}

func TestSuggestedAlarmTypesCountWhatTheirNamesSay(t *testing.T) {
	alarms := [3]string{"dormouse_Rule_leak", "dormouse_Rule_leak_1", "dormouse_Rule_leaks"}
	want := map[string][3]bool{
		"Ignore all alarms":             {},
		"Only: Alarm rule “leak”":       {true, true, false},
		"All except: Alarm rule “leak”": {false, false, true},
	}
	offered := suggestAlarmTypes([]string{"dormouse_Rule_leak", "two words"})
	if len(offered) != len(want) {
		t.Fatalf("the field offers %+v", offered)
	}
	for _, option := range offered {
		for i, alarm := range alarms {
			if campaign.AlarmChoice(option.Value).Counts(alarm) != want[option.Label][i] {
				t.Errorf("%+v is wrong about %s", option, alarm)
			}
		}
	}
}
