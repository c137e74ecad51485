package alarms

import (
	"testing"

	"dormouse/node/backend"
)

func TestTitleOfAlarmGroup(t *testing.T) {
	for want, g := range map[string]backend.AlarmGroup{
		"Hot":                   {Type: "too_hot", Text: "Hot", Count: 3},
		"Too hot":               {Type: "too_hot", Text: "It is 31", Count: 3, TextsDiffer: true},
		"Mapping failed":        {Type: "c8y_LWM2MMappingFailed_/3/0/9", Text: "x", Count: 3, TextsDiffer: true},
		"Alarm rule “leak”":     {Type: "dormouse_Rule_leak_1", Text: "leak: Water use is 10 l.", Count: 2},
		"leak: Water use is 9.": {Type: "dormouse_Rule_leak", Text: "leak: Water use is 9.", Count: 1},
	} {
		if got, _ := alarmGroupTitle(&g); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
