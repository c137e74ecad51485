package alarms

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/alarmrule"
	"dormouse/codec/platform"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// ruleFields describes the form fields of an alarm rule. Each key is the name of the JSON field, as it appears in
// the API's error messages. The fields of a level are listed without their levelPrefix.
// Numbers use text inputs, because the numeric keypads of phones have no minus sign.
var ruleFields = map[string]web.Input{
	"name": {Label: "Name", Hint: "Use only letters, digits and hyphens."},
	"filter": {
		Label: "Devices", Type: "selection", Placeholder: "all",
		Hint: "Choose groups, models or attributes, or type the names of devices. " +
			"You can also filter by endpoint, type, hwrev, fw and cell.",
	},
	"path": {
		Label: "Resource",
		Hint:  "The resource path. With a wildcard, as in /3303/*/5700, each instance is evaluated separately.",
	},
	"field": {
		Label: "Decoded field",
		Hint: "Only for a payload that a script or a built-in decoder decodes. " +
			"Enter the field name that trying the decoder shows, such as log[].litres.",
	},
	"per": {
		Label: "Change within", Placeholder: "1h",
		Hint: "The difference between two readings is converted to a rate of change per this period.",
	},
	"counter": {
		Label: "The value is a counter", Type: "checkbox",
		Hint: "Select this for a running total. " +
			"A single drop, a reset or a rollover of the counter then does not affect the alarm.",
	},
	"rollover": {
		Label: "The counter rolls over at",
		Hint:  "Optional. The value at which the counter wraps to 0, such as 100000 for five digits.",
	},
	"area.lat":    {Label: "Latitude"},
	"area.lng":    {Label: "Longitude"},
	"area.radius": {Label: "Radius in metres"},
	"area.polygon": {
		Label: "Corners", Type: "list",
		Hint: "Enter one corner per line as latitude, longitude (such as 54.32, 10.13), in order around the area.",
	},
	"hysteresis": {
		Label: "Hysteresis", Placeholder: "0",
		Hint: "How far the value must return past the limit. " +
			"With an upper limit of 30 and a hysteresis of 2, the alarm clears at 28.",
	},
	"clearAfter": {
		Label: "Clear after", Placeholder: "0s",
		Hint: "How long the value must be back to normal before the alarm clears, such as 30m.",
	},
	"maxGap": {
		Label: "Longest gap between readings",
		Hint:  "Optional. After a longer gap, such as 3h, a level's duration and its count of readings start again.",
	},
	"hold": {
		Label: "A value lasts until the next one", Type: "checkbox",
		Hint: "Select this for sensors that report only changes, such as door contacts. " +
			"Otherwise the rule needs another reading to confirm that a condition has lasted.",
	},
	"observed": {
		Label: "Observe the resource", Type: "checkbox",
		Hint: "The server asks the devices to report the value of this resource.",
	},
	"observe": {
		Label: "With the attributes", Hint: "Notification attributes for the observation, such as pmin=60&pmax=3600.",
	},
	"flood": {
		Label: "Flood threshold", Placeholder: strconv.Itoa(alarmrule.DefaultFlood),
		Hint: "If at least this many devices are silent, and they are more than half of the rule's devices in one " +
			"radio cell or overall, the rule raises one alarm instead of one per device. 0 turns this off.",
	},
	"text": {
		Label: "Text", Type: "textarea",
		Hint: "You can use the placeholders {value}, {limit} and {path}. " +
			"If you leave this empty, the server generates a text such as “Battery level is 9 %, below 10 %”.",
	},

	"severity": {
		Label: "Severity",
		Options: []web.InputOption{
			{Value: "WARNING", Label: "Warning"},
			{Value: "MINOR", Label: "Minor"},
			{Value: "MAJOR", Label: "Major"},
			{Value: "CRITICAL", Label: "Critical"},
		},
	},
	"above":       {Label: "Above"},
	"below":       {Label: "Below"},
	"for":         {Label: "For"},
	"times":       {Label: "Readings"},
	"above.field": {Label: "Field for Above"},
	"below.field": {Label: "Field for Below"},
}

// levelConditions are the fields of a level other than its severity. A level is unused if all of them are empty.
var levelConditions = []string{"above", "below", "for", "times", "above.field", "below.field"}

func levelPrefix(i int) string { return fmt.Sprintf("levels[%d].", i) }

// ruleToForm converts a rule in JSON to the values of the form fields.
func ruleToForm(rule string) url.Values {
	form := url.Values{"observed": {"true"}, "measure": {string(alarmrule.OfValue)}}
	var add func(name string, raw json.RawMessage)
	add = func(name string, raw json.RawMessage) {
		var members map[string]json.RawMessage
		var items []json.RawMessage
		var corners []alarmrule.Point
		switch {
		case name == "observe" && string(raw) == "true":
		case name == "observe" && string(raw) == "false":
			form.Del("observed")
		case name == "area.polygon" && json.Unmarshal(raw, &corners) == nil:
			for _, c := range corners {
				form.Set(name, form.Get(name)+web.FieldText(c.Lat)+", "+web.FieldText(c.Lng)+"\n")
			}
		case json.Unmarshal(raw, &members) == nil:
			for member, value := range members {
				add(strings.TrimPrefix(name+"."+member, "."), value)
			}
		case json.Unmarshal(raw, &items) == nil:
			for i, item := range items {
				add(fmt.Sprintf("%s[%d]", name, i), item)
			}
		default:
			form.Set(strings.TrimSuffix(name, ".default"), words.ResourceText(raw))
		}
	}
	add("", json.RawMessage(rule))
	// The filter is a single-line input, from which the browser would strip line breaks and so join the terms.
	form.Set("filter", strings.NewReplacer("\r", " ", "\n", " ").Replace(form.Get("filter")))
	return form
}

// packLevels moves the levels that are filled in to the front of the form, so that level indexes in the API's
// errors match those of the form. It assigns the unused severities to the empty levels. It returns the number of
// levels in use, which is at least 1.
func packLevels(form url.Values) (used int) {
	for i := range alarmrule.MaxLevels {
		isFilled := func(name string) bool { return strings.TrimSpace(form.Get(levelPrefix(i)+name)) != "" }
		if !slices.ContainsFunc(levelConditions, isFilled) {
			continue
		}
		for _, name := range append([]string{"severity"}, levelConditions...) {
			from, to := levelPrefix(i)+name, levelPrefix(used)+name
			form[from], form[to] = form[to], form[from]
		}
		used++
	}
	used = max(used, 1)
	left := slices.Clone(web.SeverityOrder)
	for i := range alarmrule.MaxLevels {
		name := levelPrefix(i) + "severity"
		if i >= used {
			form.Set(name, left[0])
		}
		left = slices.DeleteFunc(left, func(s string) bool { return s == form.Get(name) })
	}
	return used
}

var decimalForm = regexp.MustCompile(`^[-+]?\d*\.?\d+([eE][-+]?\d+)?$`)

// parseDecimal parses a number that the user entered. It rejects commas and units rather than guess their meaning.
func parseDecimal(text string) (x float64, ok bool) {
	text = strings.Replace(strings.TrimSpace(text), "−", "-", 1) // pages display the Unicode minus sign
	x, err := strconv.ParseFloat(text, 64)
	return x, err == nil && decimalForm.MatchString(text)
}

// ruleFormReader converts form fields to the fields of a rule. It keeps the first error, whose message begins
// with the name of the JSON field.
type ruleFormReader struct {
	form url.Values
	err  error
}

func (r *ruleFormReader) fail(member, format string, args ...any) {
	r.err = cmp.Or[error](r.err, web.InvalidField(member, format, args...))
}

func (r *ruleFormReader) text(name string) string { return strings.TrimSpace(r.form.Get(name)) }

// optionalNumber returns nil for an empty field.
func (r *ruleFormReader) optionalNumber(name string) *float64 {
	if r.text(name) == "" {
		return nil
	}
	return new(r.number(name))
}

func (r *ruleFormReader) number(name string) float64 {
	x, ok := parseDecimal(cmp.Or(r.text(name), "0"))
	if !ok {
		r.fail(name, "“%s” is not a valid number. Enter a number such as 1200 or -2.5, without a comma or a unit",
			words.ClipForSentence(r.text(name)))
	}
	return x
}

// count parses a whole number that is not less than least. It returns 0 for an empty field.
func (r *ruleFormReader) count(name string, least int) int {
	x := r.number(name)
	if r.text(name) != "" && (x != math.Trunc(x) || x < float64(least) || x > math.MaxInt32) {
		r.fail(name, "“%s” is not valid. Enter a whole number, %d or greater", words.ClipForSentence(r.text(name)), least)
	}
	return int(x)
}

func (r *ruleFormReader) duration(name string) (d alarmrule.Duration) {
	if r.text(name) == "" {
		return 0
	}
	if err := d.UnmarshalJSON(platform.Encode(r.text(name))); err != nil {
		r.fail(name, "%v", err)
	}
	return d
}

func (r *ruleFormReader) path() alarmrule.Pattern {
	path, err := alarmrule.ParsePattern(r.text("path"))
	if err != nil && r.text("path") != "" {
		r.fail("path", "%v", err)
	}
	return path
}

// limit returns one threshold of a level, or nil if the level does not have it.
func (r *ruleFormReader) limit(name string) *alarmrule.Limit {
	limit := alarmrule.Limit{Field: r.text(name + ".field"), Default: r.optionalNumber(name)}
	if limit == (alarmrule.Limit{}) {
		return nil
	}
	return &limit
}

func (r *ruleFormReader) area() *alarmrule.Area {
	if text := r.text("area.polygon"); text != "" {
		polygon := r.corners(text)
		if r.text("area.lat")+r.text("area.lng")+r.text("area.radius") != "" {
			r.fail("area.polygon",
				"an area must be either a polygon or a circle. Clear either the corners, or the centre and radius")
		}
		return &alarmrule.Area{Polygon: polygon}
	}
	for _, name := range []string{"area.lat", "area.lng"} {
		if r.text(name) == "" {
			r.fail(name, "enter the centre of the circle in degrees, or the corners of a polygon")
		}
	}
	centre := alarmrule.Point{Lat: r.number("area.lat"), Lng: r.number("area.lng")}
	return &alarmrule.Area{Point: &centre, Radius: r.number("area.radius")}
}

func (r *ruleFormReader) corners(text string) (corners []alarmrule.Point) {
	for line := range strings.Lines(text) {
		north, east, _ := strings.Cut(line, ",")
		lat, hasLat := parseDecimal(north)
		lng, hasLng := parseDecimal(east)
		line = strings.TrimSpace(line)
		if hasLat && hasLng {
			corners = append(corners, alarmrule.Point{Lat: lat, Lng: lng})
		} else if line != "" {
			r.fail("area.polygon",
				"“%s” is not a valid position. Enter a latitude and a longitude, such as 54.32, 10.13",
				words.ClipForSentence(line))
		}
	}
	return corners
}

// formToRule is the inverse of ruleToForm. It rejects only unparsable or contradictory input, and leaves all other
// validation to the API.
func formToRule(form url.Values) (alarmrule.Definition, error) {
	r := ruleFormReader{form: form}
	rule := alarmrule.Definition{
		Name: r.text("name"), Filter: r.text("filter"), Path: r.path(), Field: r.text("field"),
		Measure: alarmrule.Measure(r.text("measure")), Per: r.duration("per"),
		Counter: r.text("counter") != "", Rollover: r.number("rollover"),
		MaxGap: r.duration("maxGap"), Hysteresis: r.number("hysteresis"), ClearAfter: r.duration("clearAfter"),
		Hold:    r.text("hold") != "",
		Observe: alarmrule.Observe{Off: r.text("observed") == "", Attributes: r.text("observe")},
	}
	if rule.Per == 0 && r.text("per") != "" { // the API would take it for the default
		r.fail("per", "must be at least 1s")
	}
	if r.text("flood") != "" {
		rule.Flood = new(r.count("flood", 0))
	}
	if r.text("text") != "" {
		rule.Text = strings.ReplaceAll(form.Get("text"), "\r\n", "\n")
	}
	if rule.Observe.Off && rule.Observe.Attributes != "" {
		r.fail("observe", "notification attributes have no effect unless “Observe the resource” is selected")
	}
	if rule.Measure == alarmrule.OfDistance {
		rule.Area = r.area()
	}
	for i := range packLevels(form) {
		level := levelPrefix(i)
		rule.Levels = append(rule.Levels, alarmrule.Level{
			Severity: r.text(level + "severity"), Above: r.limit(level + "above"), Below: r.limit(level + "below"),
			For: r.duration(level + "for"), Times: r.count(level+"times", 1),
		})
	}
	return rule, r.err
}
