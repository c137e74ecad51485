package endpoint

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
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

// post stores a value in the series of /40000/0/1, as the HTTP API does.
func (r *ruled) post(hour string, value int64) {
	r.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, recorder *history.Recorder, b *wire.Batch) error {
		c := judgedDevice{e: r.e}.mappedColumn(lwm2m.NewPath(40000, 0, 1))
		shape := series.Shape{Type: c.Type, Series: []series.Series{{Fragment: c.Fragment, Name: c.Series}}}
		posted := history.Measurement{Shape: shape, Time: r.hour(hour), Values: []series.Number{series.Int(value)}}
		_, err := recorder.MeasureEvery([]history.Measurement{posted}, b)
		return err
	}})
}

func TestANewCounterRuleIgnoresForeignMeasurements(t *testing.T) {
	const rule = `"path":"/40000/0/1","measure":"change","counter":true,"levels":[{"severity":"MAJOR","above":2000}]`
	for _, c := range []struct {
		name, steps string
		alarm       bool
	}{
		{"a low posted value", "post 2; 50002@2; rule; 50004@3; 50006@4", false},
		{"a high posted value", "100@0.5; post 5000; 102@2; rule; 5002@3; 5004@4", true},
		{"a value posted before origins were tracked", "post 2; untracked; 50002@2; rule; 50004@3; 50006@4", false},
		{"the readings after a posted value", "post 2; 50000@2; 700@3; rule; 50004@4; 50006@5", false},
		{"another resource in the series", "/40000/0/2=2@1; 50002@2; rule; 50004@3; 50006@4", false},
	} {
		r := newRuled(t, "")
		r.define(`{"1":{` + heatSeries + `},"2":{` + heatSeries + `}}`)
		for step := range strings.SplitSeq(c.steps, "; ") {
			verb, argument, _ := strings.Cut(step, " ")
			switch number, _ := strconv.ParseInt(argument, 10, 64); verb {
			case "post":
				r.post("1", number)
			case "untracked": // format levels 1 to 4 did not store the origin
				r.rewriteContact(func(c *Contact) {
					mark, _ := history.ParseMark(c.Data)
					mark.OwnFrom = 0
					c.Data = mark.Append(nil)
				})
			case "rule":
				r.play("restart")
				r.play("rule " + rule)
			default:
				r.play(step)
			}
		}
		if got := r.shown(); strings.Contains(got, "MAJOR") != c.alarm {
			t.Errorf("%s: the alarms are %s", c.name, got)
		}
	}
}

func TestTheHistoryOfADecodedFieldEndsAtAGap(t *testing.T) {
	rule := parseRule(t, `"path":"/3303/0/5700","field":"[].n","measure":"change","counter":true,`+
		`"levels":[{"severity":"MAJOR","above":2000}]`, time.Time{})
	for _, c := range []struct {
		name          string
		hours, totals []int
		want          int // the number of earlier readings
	}{
		{"no gap", []int{1, 2, 3, 4}, []int{1, 2, 3, 50004}, 3},
		{"an increase across a gap", []int{1, 2, 3, 7}, []int{1, 2, 3, 50004}, 0},
		{"readings after a gap", []int{1, 2, 6, 7}, []int{1, 2, 50004, 50006}, 1},
		{"a decrease across a gap", []int{1, 2, 3, 7}, []int{50000, 50002, 50004, 700}, 3},
		{"an unknown period", []int{1, 7}, []int{1, 50004}, 0},
	} {
		m := newScriptedMeter(t)
		for i, hour := range c.hours {
			m.now = m.now.Add(time.Second)
			m.send(m.pack(1, m.now, time.Second))
			at := m.now.Truncate(time.Hour).Add(time.Duration(hour-10) * time.Hour)
			m.decodeOldest([]int64{at.UnixMilli()}, c.totals[i])
		}
		d := judgedDevice{e: m.e, fx: new(Effects)}
		last := d.LastFields()[0]
		earlier, isStored := d.ReadingsBefore(rule, last.Path, last.Time, float64(c.totals[len(c.totals)-1]))
		if len(earlier) != c.want || isStored != (c.want > 0) {
			t.Errorf("%s: %v and %t, want %d readings", c.name, earlier, isStored, c.want)
		}
	}
}
