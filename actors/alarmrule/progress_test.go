package alarmrule

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestCounterAlarms(t *testing.T) {
	const burst, leak = `"above":2000`, `"above":2,"for":"2h"`
	afterReset := []float64{3000, 3002}
	for total := 0.0; total <= 118; total += 2 {
		afterReset = append(afterReset, total)
	}
	for _, c := range []struct {
		name, level string
		totals      []float64 // one for each hour
		active      []int     // the hours after which the level is active
	}{
		{"a glitch near the rollover", burst, []float64{95000, 95002, 0, 95006, 95008}, nil},
		{"a rollover to 0", burst, []float64{99996, 99998, 0, 2, 4}, nil},
		{"a burst that rolls over to 0", burst, []float64{95000, 95002, 0, 2, 4}, []int{3}},
		{"a burst and a 0", burst, []float64{2, 5002, 0, 5004, 5006}, []int{3}},
		{"a burst and an invalid value", burst, []float64{2, 5002, 4294967295, 5004, 5006}, []int{3}},
		{"a burst from 0 and a 0", burst, []float64{0, 0, 5000, 0, 5002, 5004}, []int{5}},
		{"a burst long after a reset", burst, append(afterReset, 3118, 3120), []int{62}},
		{"a burst beyond the old total", burst, []float64{50000, 50002, 0, 2, 60000, 60002, 60004}, []int{5}},
		{"an invalid first reading", burst, []float64{4294967295, 0, 5000, 5002, 5004}, []int{3}},
		{"a jump back", burst, []float64{50000, 50002, 0, 2, 50008, 50010}, nil},
		{"a leak passes the old total", leak, []float64{0.5, 5, 10, 0, 5, 11, 16}, []int{2, 3, 4, 5, 6}},
	} {
		r, l := counterRule(t, c.level, "")
		var p progress
		var active []int
		for hour, total := range c.totals {
			p.step(r, &l, atHour(hour), total)
			if _, severity := p.mostSevere(r); severity != 0 {
				active = append(active, hour)
			}
		}
		if !slices.Equal(active, c.active) {
			t.Errorf("%s: the level is active after the hours %v, want %v", c.name, active, c.active)
		}
	}
}

// A new rule starts from the meter's last known value, which may be a glitch.
func TestCounterRuleDoubtsTheValueThatItStartsFrom(t *testing.T) {
	for _, c := range []struct {
		totals []float64
		raises bool
	}{
		{[]float64{0, 50008, 50010}, false},
		{[]float64{-1, 50008, 50010}, false},
		{[]float64{5, 50008, 50010}, false},
		{[]float64{2, 5002, 10002}, true},
		{[]float64{2, 4, 5004, 5006}, true},
		{[]float64{50000, 60000}, true},
		{[]float64{95000, 5}, true}, // a rollover
		{[]float64{0, 0, 50008, 50010}, false},
		{[]float64{0, 0, 0, 50008, 50010}, false},
		{[]float64{0, 0, 0, 0, 5000, 5002}, true},
		{[]float64{4294967295, 0, 50008, 50010}, false},
		{[]float64{4294967295, 100, 102, 5000}, true},
	} {
		r, l := counterRule(t, `"above":2000`, "")
		var p progress
		for hour, total := range c.totals {
			if p.step(r, &l, atHour(hour), total); hour == 0 {
				p.doubtReading(r)
			}
		}
		if _, severity := p.mostSevere(r); (severity != 0) != c.raises {
			t.Errorf("after the readings %v, the severity is %d", c.totals, severity)
		}
	}
}

func TestHoldWaitsWhileACounterIsSuspect(t *testing.T) {
	r, l := counterRule(t, `"above":1,"for":"3h"`, `"hold":true,`)
	var p progress
	for hour, total := range []float64{100, 110, 0} {
		p.step(r, &l, atHour(hour), total)
	}
	p.passTime(r, atHour(5), func(int64) { t.Error("the duration has elapsed during a suspect reading") })
	p.step(r, &l, atHour(6), 160)
	if _, severity := p.mostSevere(r); severity == 0 {
		t.Error("the reading that ends the doubt does not raise the alarm")
	}
}

func atHour(hour int) int64 { return clockJump + int64(hour+1)*int64(time.Hour) }

// counterRule returns a rule for the hourly change of a counter, with one level and the given further fields.
func counterRule(t *testing.T, level, fields string) (*Rule, limits) {
	t.Helper()
	members, err := platform.ParseFragments([]byte(`{"name":"a","path":"/3424/0/1","measure":"change","per":"1h",` + fields +
		`"counter":true,"rollover":100000,"levels":[{"severity":"CRITICAL",` + level + `}]}`))
	if err != nil {
		t.Fatal(err)
	}
	definition, err := Parse(members)
	if err != nil {
		t.Fatal(err)
	}
	r := &Rule{Definition: definition}
	l, _ := r.limitsFor(nil)
	return r, l
}

func TestRareReadingsShowNoLeak(t *testing.T) {
	r, l := counterRule(t, `"above":0,"for":"24h","times":12`, `"maxGap":"3h",`)
	for _, c := range []struct {
		hours, readings int
		raises          bool
	}{{1, 24, false}, {1, 25, true}, {3, 12, false}, {3, 13, true}, {4, 50, false}, {24, 50, false}} {
		var p progress
		history := make([]Value, c.readings)
		for i := range history {
			at := atHour(i * c.hours)
			history[i].Stamp, history[i].Arrival = at, at
			p.step(r, &l, at, float64(100+i))
		}
		if _, severity := p.mostSevere(r); (severity != 0) != c.raises || r.CanRaise(history) != c.raises {
			t.Errorf("%+v: the severity is %d, and CanRaise is %t", c, severity, r.CanRaise(history))
		}
		p.step(r, &l, atHour(c.readings*c.hours+48), 200)
		if _, severity := p.mostSevere(r); (severity != 0) != c.raises {
			t.Errorf("%+v: after a gap, the severity is %d", c, severity)
		}
	}
}
