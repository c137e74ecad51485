package alarmrule

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/jsonobject"
)

// Parse reads an alarm rule from the fields of a JSON object, validates it and fills in the defaults.
// The error is a jsonobject.Fault that names the invalid field.
func Parse(members platform.Fragments) (d Definition, err error) {
	if err = jsonobject.Read(members, d.read); err != nil {
		return Definition{}, err
	}
	return d, d.check()
}

// read fills in the definition from r and applies the defaults. Errors are recorded in r.
func (d *Definition) read(r *jsonobject.Reader) {
	var path, measure string
	r.Text("name", &d.Name)
	r.Text("filter", &d.Filter)
	r.Text("path", &path)
	if path != "" {
		if err := d.Path.UnmarshalText([]byte(path)); err != nil {
			r.Fail("path", "%v", err)
		}
	}
	r.Text("field", &d.Field)
	r.Text("measure", &measure)
	d.Measure = cmp.Or(Measure(strings.ToLower(measure)), OfValue)
	ReadDuration(r, "per", &d.Per)
	jsonobject.Value(r, "counter", &d.Counter, false)
	jsonobject.Value(r, "rollover", &d.Rollover, 0)
	jsonobject.Replace(r, "area", &d.Area, (*Area).read)
	d.Levels = readList(r, "levels", MaxLevels, (*Level).read)
	ReadDuration(r, "maxGap", &d.MaxGap)
	jsonobject.Value(r, "hysteresis", &d.Hysteresis, 0)
	ReadDuration(r, "clearAfter", &d.ClearAfter)
	jsonobject.Value(r, "hold", &d.Hold, false)
	jsonobject.Value(r, "observe", &d.Observe, Observe{})
	jsonobject.Value(r, "flood", &d.Flood, nil)
	r.Text("text", &d.Text)

	if d.Filter == platform.AllDevices {
		d.Filter = ""
	}
	if d.Measure == OfChange && !r.Gives("per") {
		d.Per = Duration(time.Hour)
	}
	if d.Measure == OfSilence && d.Flood == nil {
		d.Flood = new(DefaultFlood)
	} else if d.Measure != OfSilence && !d.Floods() {
		d.Flood = nil
	}
}

// ReadDuration reads the named field of r into the given duration. It records an error in r unless the
// value is 0 or between 1 s and MaxDuration.
func ReadDuration(r *jsonobject.Reader, name string, into *Duration) {
	jsonobject.Value(r, name, into, 0)
	if *into != 0 && (*into < Duration(time.Second) || *into > MaxDuration) {
		r.Fail(name, "%s is out of range: it must be between 1s and %s", *into, MaxDuration)
	}
}

// readList parses the named JSON field as an array of objects, calling the function read for each object. The
// argument most is the maximum length of the array.
func readList[T any](r *jsonobject.Reader, name string, most int, read func(*T, *jsonobject.Reader)) (list []T) {
	var items []json.RawMessage
	jsonobject.Value(r, name, &items, nil)
	if len(items) > most {
		r.Fail(name, "has %d items, but the limit is %d", len(items), most)
		return nil
	}
	for i, raw := range items {
		var item T
		r.Object(fmt.Sprintf("%s[%d]", name, i), raw, func(inner *jsonobject.Reader) { read(&item, inner) })
		list = append(list, item)
	}
	return list
}

func (l *Level) read(r *jsonobject.Reader) {
	r.Text("severity", &l.Severity)
	l.Severity = strings.ToUpper(l.Severity)
	l.Above, l.Below = readLimit(r, "above"), readLimit(r, "below")
	ReadDuration(r, "for", &l.For)
	jsonobject.Value(r, "times", &l.Times, 0)
	if r.Gives("times") && (l.Times < 1 || l.Times > MaxTimes) {
		r.Fail("times", "%d is out of range: it must be between 1 and %d", l.Times, MaxTimes)
	}
}

var fieldForm = regexp.MustCompile(`^[\pL\pN_-]{1,64}(\.[\pL\pN_-]{1,64}){0,7}$`)

// readLimit reads a limit, which is either a number or an object with "field" and "default". It returns
// nil if the limit is absent.
func readLimit(r *jsonobject.Reader, name string) (l *Limit) {
	if !bytes.HasPrefix(r.Members.Get(name), []byte("{")) {
		jsonobject.Value(r, name, &l, nil)
		return l
	}
	jsonobject.Replace(r, name, &l, func(l *Limit, r *jsonobject.Reader) {
		r.Text("field", &l.Field)
		if !fieldForm.MatchString(l.Field) {
			r.Fail("field", "%.40q is not a valid path to a field of the managed object; use, for example, limits.warm", l.Field)
		}
		jsonobject.Value(r, "default", &l.Default, nil)
	})
	return l
}

func (a *Area) read(r *jsonobject.Reader) {
	a.Polygon = readList(r, "polygon", MaxCorners, (*Point).read)
	if r.Gives("polygon") {
		corners := map[Point]bool{}
		for _, p := range a.Polygon {
			corners[p] = true
		}
		if len(corners) < 3 || a.hasCrossingEdges() {
			r.Fail("polygon", "must have at least three different corners, listed in order around the area so that no edges cross")
		}
		return
	}
	a.Point = new(Point)
	a.Point.read(r)
	jsonobject.Value(r, "radius", &a.Radius, 0)
	if a.Radius <= 0 || a.Radius > math.Pi*earthRadius {
		r.Fail("radius", "must be a distance in metres that is greater than 0 and less than half the circumference of the earth")
	}
}

func (p *Point) read(r *jsonobject.Reader) {
	degrees := func(name string, into *float64, most float64) {
		jsonobject.Value(r, name, into, 0)
		if !r.Gives(name) || math.Abs(*into) > most {
			r.Fail(name, "must be a number of degrees from -%g to %[1]g", most)
		}
	}
	degrees("lat", &p.Lat, 90)
	degrees("lng", &p.Lng, 180)
}

var (
	nameForm    = regexp.MustCompile(`^[A-Za-z0-9-]{1,64}$`)
	placeholder = regexp.MustCompile(`\{ *\w+ *\}`)
)

// requirement is one validation check of a field in an alarm rule's definition. If the check has failed, the
// field broken is true and the field why is the error message.
type requirement struct {
	member string
	broken bool
	why    string
}

func firstBroken(all []requirement) error {
	if i := slices.IndexFunc(all, func(r requirement) bool { return r.broken }); i >= 0 {
		return jsonobject.Invalid(all[i].member, "%s", all[i].why)
	}
	return nil
}

// check validates the definition. It rejects fields that do not apply to the rule or conflict with each
// other, so that no field is silently ignored.
func (d *Definition) check() error {
	isSilence := d.Measure == OfSilence
	isDistance := d.Measure == OfDistance
	isChange := d.Measure == OfChange
	_, badFilter := search.ParseForMessages(d.Filter)
	_, badAttributes := devicetype.ParseAttributes(d.Observe.Attributes)
	const notForSilence = "must not be set for a silence rule, because any message clears its alarm"
	err := firstBroken([]requirement{
		{"name", !nameForm.MatchString(d.Name), "must consist of 1 to 64 letters (A-Z, a-z), digits or hyphens"},
		{"name", d.Name == "preview", `"preview" is reserved, because it is the name of an API route`},
		{"filter", badFilter != nil, fmt.Sprint(badFilter)},
		{"measure", !isSilence && !isDistance && !isChange && d.Measure != OfValue, "must be value, change, distance or silence"},
		{"area", isDistance != (d.Area != nil), `is required with "measure": "distance", and is not allowed otherwise`},
		{"field", d.Field != "" && d.Path.IsZero(), `requires "path", the resource whose payload is decoded into this field`},
		{"field", len(d.Field) > platform.MaxName, fmt.Sprintf("must not be longer than %d bytes", platform.MaxName)},
		{"observe", d.Field != "" && d.Observe.Attributes != "", "must not contain attributes in a rule on a decoded field, " +
			"because the payload's mapping controls the observation"},
		{"path", d.Path.IsZero() && !isSilence && !isDistance, "is required: specify a resource, such as /3/0/9 or /3303/*/5700"},
		{"path", !d.Path.IsZero() && isDistance, "must not be set for a distance rule, which always reads the position from /6/0"},
		{"per", isChange != (d.Per != 0), `must be at least 1s with "measure": "change", and is not allowed otherwise`},
		{"counter", d.Counter && !isChange, `can only be set together with "measure": "change"`},
		{"rollover", d.Rollover != 0 && !d.Counter, `can only be set together with "counter": true`},
		{"rollover", d.Rollover < 0, "must be the positive total at which the counter returns to 0, such as 100000"},
		{"levels", len(d.Levels) == 0, `must contain one to four levels, as in [{"severity": "MAJOR", "below": 20}]`},
		{"maxGap", d.MaxGap != 0 && (isSilence || d.Hold), `must not be set for a silence rule, or together with "hold"`},
		{"hysteresis", d.Hysteresis < 0, "must not be negative"},
		{"hysteresis", isSilence && d.Hysteresis != 0, notForSilence},
		{"clearAfter", isSilence && d.ClearAfter != 0, notForSilence},
		{"hold", isSilence && d.Hold, notForSilence},
		{"observe", badAttributes != nil, strings.Join(badAttributes, "; ")},
		{"observe", d.Observe.Attributes != "" && d.Source().IsZero(), `attributes can only be set if the rule has a "path"`},
		{"flood", d.Flood != nil && (!isSilence || *d.Flood < 0), `can only be set together with "measure": "silence", ` +
			`and must be a number of devices, or 0 to disable it`},
		{"text", len(d.Text) > MaxText, fmt.Sprintf("must not be longer than %d bytes", MaxText)},
		{"text", placeholder.MatchString(fillText(d.Text, "", "", "")), "must not contain placeholders other than {value}, {limit} and {path}"},
	})
	for i := range d.Levels {
		if err == nil {
			err = d.checkLevel(i)
		}
	}
	return err
}

func (d *Definition) checkLevel(i int) error {
	l := &d.Levels[i]
	member := fmt.Sprintf("levels[%d]", i)
	isSilence := d.Measure == OfSilence
	hasLimit := l.Above != nil || l.Below != nil
	room := difference(l.Above.byDefault(), l.Below.byDefault())
	return firstBroken([]requirement{
		{member + ".severity", l.severity() == 0, "must be WARNING, MINOR, MAJOR or CRITICAL"},
		{member + ".severity", slices.ContainsFunc(d.Levels[:i], func(o Level) bool { return o.Severity == l.Severity }), "each level must have a different severity"},
		{member, isSilence && (hasLimit || l.For == 0 && l.Times == 0), `a level of a silence rule must have "for", "times" or both, ` +
			`and must not have "above" or "below"`},
		{member, !isSilence && !hasLimit, `must have "above", "below" or both`},
		{member, room < 0, `"above" must not be less than "below", because every value would then raise the alarm`},
		{"hysteresis", room < 2*d.Hysteresis, "is too large for the range " +
			"between the two thresholds of " + member + ", so the alarm would never clear"},
	})
}
