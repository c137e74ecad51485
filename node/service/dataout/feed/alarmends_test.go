package feed

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestEndOfAnAlarmThatHasChanged(t *testing.T) {
	latest := func(values ...int) (states []string) {
		for _, v := range values {
			states = append(states, fmt.Sprintf(`{"dormouse_Latest":{"path":"/3/0/9","value":%d},"step":%d}`, v, len(states)))
		}
		return states
	}
	for _, c := range []struct {
		name          string
		states        []string // the fragments of each state; the last state is cleared
		passes, fails string
	}{
		{"a few states", latest(1, 99, 2), "dormouse_Latest.value gt 50", "dormouse_Latest.value gt 100"},
		{"forgotten states", latest(append(slices.Repeat([]int{1}, 20), 99, 1)...), "dormouse_Latest.value gt 50; step eq 15",
			"severity eq 'MAJOR'; dormouse_Latest.path eq '/3/0/7'; dormouse_Rule.value gt 50; type eq 'other'; status eq 'ACTIVE'"},
		{"lowered by an earlier release", []string{`{"dormouse_Rule":{"worst":"MAJOR"}}`}, "severity eq 'MAJOR'; severity eq 'MINOR'", "severity eq 'CRITICAL'"},
	} {
		s := &changelog.Subject{Log: new(changelog.Writer)}
		s.Log.Want("", changelog.Alarms)
		a := series.Alarm{Report: series.Report{Type: "low", Text: "Low", Other: []byte(c.states[0])}, Severity: series.Warning, Status: series.Cleared, Count: 1}
		for _, other := range c.states[1:] {
			before := a.State()
			a.Other = []byte(other)
			s.RememberState(&a, before)
		}
		var m Message
		new(Renderer).Render(&m, "", &changelog.Change{Kind: changelog.Alarms, Action: changelog.Updated, Body: a.Append(wire.AppendText(nil, "meter"))})
		for texts, want := range map[string]bool{c.passes: true, c.fails: false} {
			for text := range strings.SplitSeq(texts, "; ") {
				if f, err := ParseFilter(text); err != nil || f.Passes(&m) != want {
					t.Errorf("%s: %s passes %s: %t, %v", c.name, text, m.Data, !want, err)
				}
			}
		}
	}
}
