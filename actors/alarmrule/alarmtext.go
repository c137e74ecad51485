package alarmrule

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/human"
)

// Label contains the display name and unit of the value that an alarm rule evaluates, for use in alarm
// texts.
type Label struct {
	Name           string // such as "Battery level"
	Unit           string // such as "%" or "Cel"; "" for none
	UnitFromDevice bool   // the Sensor Units resource of the same object instance completes Unit
	IsBoolean      bool
}

// maxDeviceUnit is the maximum length in bytes of a unit that a device reports. Longer strings are
// ignored.
const maxDeviceUnit = 32

// label returns the display name and unit symbol of the monitored value, for use in an alarm text. If the
// [Label] is configured to use the unit that the device reports, that unit takes precedence, unless the value has been
// converted from it.
func (f *follower) label() (l Label) {
	if f.r.LabelOf != nil {
		l = f.r.LabelOf(f.path)
	}
	if l.UnitFromDevice {
		var reported string
		var stated lwm2m.Unit
		units := f.path.Prefix(2).Child(devicetype.SensorUnits)
		for _, v := range slices.Concat(f.Device.LastValues(units.Object()), f.message) {
			switch v.Path {
			case units:
				reported = cmp.Or(unitOf(v.Value), reported)
			case f.path:
				stated = v.Unit
			}
		}
		reported = stated.Correct(reported)
		if !lwm2m.ParseUnit(reported).Contradicts(lwm2m.ParseUnit(l.Unit)) {
			l.Unit = cmp.Or(reported, l.Unit)
		}
	}
	l.Name = cmp.Or(l.Name, f.r.source(f.path.String()))
	l.Unit = series.UnitSymbol(l.Unit)
	return l
}

func unitOf(v lwm2m.Value) string {
	if v.Kind() != lwm2m.KindString || len(v.Text()) > maxDeviceUnit {
		return ""
	}
	return strings.TrimSpace(strings.ToValidUTF8(v.Text(), ""))
}

func withUnit(x float64, unit string) string { return strings.TrimSpace(formatNumber(x) + " " + unit) }

// alarmText returns the text of an open alarm, such as "battery: Battery level is 9 %, below 10 %."
// level is the index of the most severe level of the rule whose condition is met.
func (f *follower) alarmText(p *progress, level int) string {
	value := f.value
	if f.r.Measure == OfChange {
		value = roundLike(value, 1e8*math.Abs(value)) // round to six significant digits
	}
	if f.r.Text != "" {
		return fillText(f.r.Text, formatNumber(value), formatNumber(f.limit), f.r.source(f.path.String()))
	}
	if i := slices.IndexFunc(f.r.Levels, func(l Level) bool { return l.severity() == f.severity }); i >= 0 && f.muted {
		level = i // shelving or maintenance keeps the alarm at a lower severity
	}
	side := "below"
	if f.limit == f.limits[level].above && (f.limit != f.limits[level].below || value > f.limit) {
		side = "above"
	}
	isBeyond := side == "above" && f.value > f.limit || side == "below" && f.value < f.limit
	state, limit := f.describeValue(value)
	switch {
	case !isBeyond && limit == "": // hysteresis or clearAfter keeps the alarm open
		return f.r.Name + ": " + state + "; the alarm has not cleared yet."
	case !isBeyond:
		return f.r.Name + ": " + state + ", after being " + side + " " + limit + "."
	case limit != "":
		state += ", " + side + " " + limit
	}
	return f.r.Name + ": " + state + describeRun(&f.r.Levels[level], &p.runs[level], p.at) + "."
}

// describeValue returns two parts of an alarm text. The result state is a clause that gives the measured
// value. The result limit is the rule's threshold with its unit, or "" if the threshold would add no
// information.
func (f *follower) describeValue(value float64) (state, limit string) {
	if f.r.Measure == OfDistance {
		state = "The device is " + withUnit(value, "m") + " outside the area"
		if value < 0 {
			state = "The device is " + withUnit(-value, "m") + " inside the area"
		}
		if f.limit != 0 {
			limit = "the limit of " + withUnit(f.limit, "m")
		}
		return state, limit
	}
	l := f.label()
	switch {
	case f.r.Measure == OfChange:
		return l.Name + " changes by " + withUnit(value, l.Unit) + " in " + human.ExactDuration(time.Duration(f.r.Per)), withUnit(f.limit, l.Unit)
	case l.IsBoolean && value == 0:
		return l.Name + " is No", ""
	case l.IsBoolean:
		return l.Name + " is Yes", ""
	}
	return l.Name + " is " + withUnit(value, l.Unit), withUnit(f.limit, l.Unit)
}

// describeRun returns the part of an alarm text that says how long the threshold of the severity level l has
// been exceeded, or "" if the level triggers immediately. The phrase says "at least", because the alarm text
// is not updated while the value stays the same.
func describeRun(l *Level, x *run, at int64) string {
	switch length := time.Duration(at - x.since); {
	case !x.holds:
	case l.For != 0:
		return " for at least " + human.ExactDuration(time.Duration(l.For))
	case l.Times > 1 && length >= time.Minute:
		return " for at least " + human.RoughDuration(length)
	case l.Times > 1:
		return fmt.Sprintf(" for at least %d readings in a row", l.Times)
	}
	return ""
}

// silenceText returns the alarm text for a device or resource that has been silent since the given
// time, for longer than limit.
func (f *follower) silenceText(since time.Time, limit time.Duration) string {
	if f.r.Text != "" {
		return fillText(f.r.Text, since.UTC().Format(time.RFC3339), Duration(limit).String(), f.r.source(Pattern{path: f.path}.String()))
	}
	state := "The device has sent nothing"
	if !f.path.IsRoot() {
		state = f.label().Name + " has not been reported"
	}
	return f.r.Name + ": " + state + " for at least " + human.RoughDuration(limit) + ", since " + since.UTC().Format("2006-01-02 15:04 UTC") + "."
}
