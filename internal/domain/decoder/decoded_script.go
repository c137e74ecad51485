package decoder

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/filter"
	"dormouse/internal/util/human"
)

// Script converts the JSON that a script's decodeUplink function returned into a Result. It fails if
// the script reported errors or returned no data. Warnings may be returned even together with an error.
func (o *Output) Script(p Payload, returned []byte) (r *Result, warnings []string, err error) {
	var top map[string]json.RawMessage
	if json.Unmarshal(returned, &top) != nil {
		return nil, nil, fmt.Errorf("the script returned %s, but it must return {data: …}", cmp.Or(human.ClipBytes(string(returned), 40), "nothing"))
	}
	b := o.newBuilder(p)
	data := top["data"]
	theirs := messages(top["warnings"])
	for _, text := range theirs[:min(len(theirs), maxWarnings/2)] {
		b.warn("%s", text)
	}
	switch failures := messages(top["errors"]); {
	case len(failures) > 0:
		return nil, b.Warnings, errors.New("the script reported an error: " + human.ClipBytes(strings.Join(failures, "; "), maxText))
	case len(data) == 0 || string(data) == "null":
		return nil, b.Warnings, errors.New("the script returned no data: it must return {data: …}. " +
			"Many scripts return data only for a specific fPort value")
	}
	b.addScope("", data, devicetype.Time{At: p.At}, 0)
	b.warnOfUnstored(top)
	if len(b.Fixes) == 0 && !slices.ContainsFunc(b.Fields, func(f *Field) bool { return len(f.readings) > 0 }) {
		b.warn("Nothing is stored, because the data has no numbers outside of arrays. Add arrays to output.lists, and text fields to output.fields.")
	}
	r, err = b.finish()
	return r, b.Warnings, err
}

// messages returns the texts in a script's "errors" or "warnings" field, which may be an array or a
// single value.
func messages(raw json.RawMessage) (texts []string) {
	var list []json.RawMessage
	if json.Unmarshal(raw, &list) != nil && !slices.Contains([]string{"", `""`, "{}", "false", "0"}, string(raw)) {
		list = []json.RawMessage{raw}
	}
	for _, one := range list {
		texts = append(texts, unquote(one))
	}
	return texts
}

// unquote returns the decoded text of a JSON string. Any other JSON value is returned unchanged.
func unquote(raw []byte) (text string) {
	if raw[0] != '"' || json.Unmarshal(raw, &text) != nil {
		return string(raw)
	}
	return text
}

// leaf is a field of a decoder script's JSON result that is not split into nested fields. It is a scalar, an
// array, or an object that the output settings discard.
type leaf struct {
	name, unit string
	raw        []byte
	depth      int
}

// addScope converts one part of a decoder script's JSON result, which is either the top-level data or one
// item of an array. It then converts the arrays nested in that part. The argument when is the time of the
// values, unless the output settings name a time field for this part.
func (b *builder) addScope(scope string, raw []byte, when devicetype.Time, depth int) {
	var leaves []leaf
	for _, part := range b.output.splitItem(leaf{name: scope, raw: raw, depth: depth}) {
		leaves = b.flatten(leaves, part)
	}
	timeField := b.output.times[scope]
	find := func(name string) (v value) {
		if i := slices.IndexFunc(leaves, func(l leaf) bool { return l.name == name }); i >= 0 && name != "" {
			v = b.readValue(name, &leaves[i])
		}
		return v
	}
	if timeField != "" {
		when = b.parseTime(timeField, find(timeField))
	}
	if label := find(b.output.labels[scope]); label.Kind() != lwm2m.KindNone {
		leaves = b.relabel(leaves, scope, human.ClipBytes(strings.TrimSpace(label.String()), maxLabel))
	}
	if p := b.output.position; p[0] != "" && scopeOf(p[0]) == scope {
		b.locate(when, [3]value{find(p[0]), find(p[1]), find(p[2])})
	}
	it := b.newItem(when)
	var lists []leaf
	for _, l := range leaves {
		if _, listed := b.output.times[l.name+itemSuffix]; listed && l.raw[0] == '[' && !b.drops(l.name) {
			lists = append(lists, l)
		} else if !b.isFull() {
			b.addLeaf(it, &l, timeField)
		}
	}
	for _, l := range lists {
		var items []json.RawMessage
		_ = json.Unmarshal(l.raw, &items) // cannot fail, because l.raw is an array
		for i := 0; i < len(items) && !b.isFull(); i++ {
			b.addScope(l.name+itemSuffix, items[i], when, l.depth+1)
		}
	}
}

// relabel inserts an array item's label into the names of its fields. With the label "humidity",
// log[].value becomes log[].humidity, and log[].min becomes log[].humidity.min.
func (b *builder) relabel(leaves []leaf, scope, label string) []leaf {
	leaves = slices.DeleteFunc(leaves, func(l leaf) bool { return l.name == b.output.labels[scope] })
	for i := range leaves {
		if l := &leaves[i]; l.name != b.output.times[scope] {
			l.name = join(scope, label) + strings.TrimSuffix(l.name[len(scope):], ".value")
		}
	}
	return leaves
}

func (b *builder) drops(name string) bool {
	m := b.output.fields[name]
	return m != nil && !m.Maps()
}

// maxLabel is the maximum length, in bytes, of a unit or an item name that a script returns.
const maxLabel = 64

// flatten appends to leaves the fields nested in l, with dot-separated names. An object of the form
// {value, unit} becomes a single leaf with that unit.
func (b *builder) flatten(leaves []leaf, l leaf) []leaf {
	switch {
	case len(l.name) > platform.MaxName || l.depth > platform.MaxDepth:
		b.warn("%.40s… is ignored, because its name is too long or it is nested too deeply.", l.name)
		return leaves
	case l.raw[0] != '{' || b.drops(l.name):
		return append(leaves, l)
	}
	var members []leaf
	filter.Members(l.raw, func(name, raw []byte) bool {
		m := leaf{name: string(name), raw: bytes.TrimSpace(raw), depth: l.depth + 1}
		if strings.Contains(m.name, `\`) {
			m.name = unquote([]byte(`"` + m.name + `"`))
		}
		members = append(members, m)
		return true
	})
	number := slices.IndexFunc(members, func(m leaf) bool { return m.name == "value" && m.raw[0] != '{' && m.raw[0] != '[' })
	unit := slices.IndexFunc(members, func(m leaf) bool { return m.name == "unit" && m.raw[0] == '"' })
	for i, m := range members {
		m.name = join(l.name, strings.TrimSpace(m.name))
		switch {
		case number < 0 || unit < 0:
		case i == unit:
			continue
		case i == number:
			m.unit = human.ClipBytes(strings.TrimSpace(unquote(members[unit].raw)), maxLabel)
			if l.name != scopeOf(l.name) && !b.output.mentionsField(m.name) {
				m.name = l.name
			}
		}
		leaves = b.flatten(leaves, m)
	}
	return leaves
}

// mentionsField reports whether the decoder's output settings mention the decoded field: in a mapping, in a rule that
// converts text to numbers, as a time or as a coordinate.
func (o *Output) mentionsField(field string) bool {
	return o.fields[field] != nil || o.texts[field] != nil || o.times[scopeOf(field)] == field || slices.Contains(o.position[:], field)
}

// addLeaf adds one decoded value to the item. If the value will not be stored, addLeaf records why.
func (b *builder) addLeaf(it *item, l *leaf, timeField string) {
	f := b.field(cmp.Or(l.name, "value"), func() string { return string(l.raw) })
	v := b.readValue(f.Name, l)
	hasTextRule := b.output.texts[f.Name] != nil
	switch {
	case f.Name == timeField:
		f.role = "the time"
		f.byDefault = false
	case slices.Contains(b.output.position[:], f.Name):
		f.role = "the position"
		f.byDefault = false
	}
	switch isUsed := f.to.Maps() || hasTextRule; {
	case v.isNumber:
	case f.byDefault && !hasTextRule, isUsed && v.Kind() == lwm2m.KindNone:
		b.noteUnstored(f, l, v)
	}
	if v.Kind() != lwm2m.KindNone {
		b.add(it, f, v)
	}
}

// decimalText matches a string that contains a decimal number. An exponent requires a sign or a decimal
// point, because a string such as "12E3" is more likely a serial number.
var decimalText = regexp.MustCompile(`^(?:\+|(-))?0*(\d+(?:\.\d+(?:[eE][-+]?\d+)?|[eE][-+]\d+)?)$`)

// parseValue converts the JSON of a leaf into a value. Booleans and numeric strings also count as
// numbers. For null, an array or an object, the result has no value.
func parseValue(l *leaf) value {
	v := value{unit: l.unit}
	digits := string(l.raw)
	switch l.raw[0] {
	case 'n', '[', '{':
		return v
	case 't':
		v.Value = lwm2m.Boolean(true)
		digits = "1"
	case 'f':
		v.Value = lwm2m.Boolean(false)
		digits = "0"
	case '"':
		v.Value = lwm2m.String(unquote(l.raw))
		digits = ""
		if parts := decimalText.FindStringSubmatch(strings.TrimSpace(v.Text())); parts != nil {
			digits = parts[1] + parts[2]
		}
	}
	n, err := series.ParseNumber(digits)
	v.number = n
	v.isNumber = err == nil
	if v.isNumber && v.Kind() == lwm2m.KindNone {
		v.Value = numberValue(n)
	}
	return v
}

// numberValue converts n to an LwM2M integer if it is a whole number that fits, and to a float
// otherwise.
func numberValue(n series.Number) lwm2m.Value {
	if f := n.Float64(); f != math.Trunc(f) {
		return lwm2m.Float(f)
	} else if math.Abs(f) < 1<<53 {
		return lwm2m.Integer(int64(f))
	}
	if i, err := strconv.ParseInt(n.String(), 10, 64); err == nil {
		return lwm2m.Integer(i)
	}
	return lwm2m.Float(n.Float64())
}

// millisFrom is the smallest numeric timestamp that is interpreted as Unix milliseconds rather than
// seconds. As seconds, it would be in the year 5138.
const millisFrom = 1e11

// parseTime interprets the value of a time field as Unix seconds, Unix milliseconds or RFC 3339. If
// that fails, it adds a warning and returns the time of the payload.
func (b *builder) parseTime(field string, v value) devicetype.Time {
	at, isTime := v.asTime()
	if !isTime {
		b.warn("%s is missing, or is not a time in RFC 3339 or Unix seconds, so the data is stored with the time of the payload.", field)
		return devicetype.Time{At: b.At}
	}
	return b.ownTime(field, at)
}

func (v value) asTime() (at time.Time, ok bool) {
	if !v.isNumber {
		at, err := platform.ParseTime(strings.TrimSpace(v.Text()))
		return at, err == nil
	}
	ms := v.number.Float64()
	if ms < millisFrom {
		ms *= 1000
	}
	return time.UnixMilli(int64(math.Round(min(max(ms, 0), series.MaxTime+1)))), true
}
