package alarmrule

import (
	"testing"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

func TestAlarmTexts(t *testing.T) {
	battery, water := Label{Name: "Battery level", Unit: "%"}, Label{Name: "Water use", Unit: "l"}
	const path = `"path":"/3303/0/5700",`
	level := func(members string) string { return `"levels":[{"severity":"MAJOR",` + members + `}]` }
	for _, c := range []struct {
		rule   string
		label  Label
		hourly []float64
		want   string
	}{
		{path + level(`"below":10`), battery, []float64{9}, "a: Battery level is 9 %, below 10 %."},
		{path + `"hysteresis":5,` + level(`"below":10`), battery, []float64{9, 12}, "a: Battery level is 12 %, after being below 10 %."},
		{path + level(`"above":8,"below":2,"for":"90m"`), Label{Name: "Temperature", UnitFromDevice: true}, []float64{9, 9, 9.5}, "a: Temperature is 9.5 °C, above 8 °C for at least 90 minutes."},
		{path + level(`"above":48`), Label{Name: "Temperature", Unit: "Far"}, []float64{9}, "a: Temperature is 48.2 °F, above 48 °F."},
		{path + `"measure":"change",` + level(`"above":8`), Label{Name: "Temperature", Unit: "Far", UnitFromDevice: true}, []float64{0, 5}, "a: Temperature changes by 9 °F in 1 hour, above 8 °F."},
		{path + level(`"above":0,"times":4`), water, []float64{3, 2, 1, 10}, "a: Water use is 10 l, above 0 l for at least 3 hours."},
		{path + `"measure":"change",` + level(`"above":0,"for":"2h"`), water, []float64{1, 3, 5}, "a: Water use changes by 2 l in 1 hour, above 0 l for at least 2 hours."},
		{path + level(`"above":0`), Label{Name: "Door open", IsBoolean: true}, []float64{1}, "a: Door open is Yes."},
		{path + `"text":"{path}: {value} > {limit}",` + level(`"above":0`), water, []float64{1}, "/3303/0/5700: 1 > 0"},
		{`"measure":"silence",` + level(`"for":"3h"`), Label{}, nil, "a: The device has sent nothing for at least 3 hours, since 2026-11-01 12:00 UTC."},
		{`"measure":"distance","area":{"lat":54,"lng":10,"radius":912},` + level(`"above":0`), Label{}, nil, "a: The device is 200 m outside the area."},
	} {
		d, err := parseText(`{"name":"a",` + c.rule + `}`)
		if err != nil {
			t.Fatal(err)
		}
		r := NewRule(d, noon)
		r.LabelOf = func(lwm2m.Path) Label { return c.label }
		j := Judge{Device: replayDevice{located{}}, State: new(State), Now: noon.Add(24 * time.Hour), FloodsKnown: noon.Add(24 * time.Hour)}
		values := Position(Point{54.01, 10}, reading.Time{Arrival: noon.UnixNano()})
		var unit lwm2m.Unit
		if c.label.Name == "Temperature" {
			unit = lwm2m.ParseUnit("Cel")
			values = append(values, Value{Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("Cel")})
		}
		for hour, x := range c.hourly {
			at := reading.Time{Stamp: noon.Add(time.Duration(hour) * time.Hour).UnixNano(), Arrival: j.Now.UnixNano()}
			values = append(values, Value{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(x), Unit: unit, Time: at})
		}
		if d.Measure == OfSilence {
			j.Review(r)
		} else {
			j.Readings(r, values)
		}
		if len(j.Changes) == 0 || j.Changes[len(j.Changes)-1].Text != c.want {
			t.Errorf("%s: %+v, want %q", c.rule, j.Changes, c.want)
		}
	}
}

// located is a subject that also has a position.
type located struct{ subject }

func (l located) Objects() []link.Object { return WithLocation(l.subject.Objects(), true) }
