package endpoint

import (
	"strings"
	"testing"

	"dormouse/codec/format"
)

func TestANewCounterRuleStartsFromStoredMeasurements(t *testing.T) {
	const rule = `"path":"/40000/0/1","measure":"change","counter":true,"levels":[{"severity":"MAJOR","above":2000}]`
	for _, c := range []struct {
		name, before, after string
		stored, unstored    bool // whether an alarm is raised with and without a measurement series
	}{
		{"a false positive reading", "50000@1 5@2", "50004@3 50006@4", false, false},
		{"a false 0", "50000@1 0@2", "50004@3 50006@4", false, false},
		{"a false negative reading", "50000@1 -1@2", "50004@3 50006@4", false, false},
		{"a false reading without a spike after it", "50000@1 700@2", "50004@3 50006@4", false, true},
		{"a repeated false reading", "50000@1 5@2 5@3", "5@4 50004@5 50006@6", false, true},
		{"a burst that stops", "2@1", "5002@2 5004@3", true, false},
		{"a burst that goes on", "2@1", "5002@2 10002@3", true, true},
		{"a burst from a true 0", "0@1 0@2 0@3", "5000@4 5002@5", true, false},
		{"a burst across a false reading", "50000@1 5@2", "60000@3 60002@4", true, false},
		{"a burst before the rule", "2@1 5002@2 5004@3", "5006@4 5008@5", false, false},
	} {
		for _, way := range []string{"unstored", "arrival times", "device times", "no timestamps"} {
			r := newRuled(t, "")
			r.level = format.Fifth
			want := c.unstored
			if way != "unstored" {
				want = c.stored
				r.define(`{"1":{` + heatSeries + `}}`)
			}
			if way == "device times" {
				r.trustClock()
			}
			send := func(readings string) {
				for one := range strings.FieldsSeq(readings) {
					if value, hour, _ := strings.Cut(one, "@"); way == "no timestamps" {
						r.play("at " + hour)
						one = value
					}
					r.play(one)
				}
			}
			send(c.before)
			r.play("rule " + rule)
			r.play("restart")
			send(c.after)
			if got := r.shown(); strings.Contains(got, "MAJOR") != want {
				t.Errorf("%s, %s: the alarms are %s", c.name, way, got)
			}
		}
	}
}
