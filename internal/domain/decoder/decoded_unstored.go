package decoder

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/util/human"
)

// A decoded reading that is not stored causes a warning, unless the output settings deliberately drop
// its field.

// unstored describes the values of a decoded field that are not stored, although other output settings
// could store them as numbers.
type unstored struct {
	listKey   string   // for an array, the key that selects it in output.lists
	arrays    [][]byte // the field's first arrays that contain readings
	unit      string   // the unit of a string such as "1.6 m"
	numbers   string   // the entry of stateNumbers for a string such as "open"
	isGarbled bool     // a text holds numbers in a form that is not understood
}

// garbledText matches numbers in forms that are not stored, such as "1e3", ".5" and "21,5", and the start of a list
// of numbers in a text, such as "[21.9,33.1]".
var garbledText = regexp.MustCompile(`^(?:[-+−]?(?:\d+\.?\d*|[.,]\d+)(?:[eE][-+]?\d{1,2})?$|[\[(]*\s*[-+−]?\d+(?:\.\d+)?\s*[,;\])])`)

// maxSamples is the maximum number of arrays per field, and of items per array, that are examined to
// propose output settings.
const maxSamples = 32

// listKey returns the key under which the named array must be listed in the decoder setting "output.lists".
// Normally this is the array's name. One trailing "[]" in a key is optional and is ignored, so a name that
// already ends in "[]" needs a second one. That happens if the array is itself the script's data or an item
// of another array.
func listKey(array string) string {
	if array == scopeOf(array) {
		return array + itemSuffix
	}
	return array
}

// noteUnstored examines a decoded value that is not stored, because it is not a number and the output
// settings do not mention its field. It records in f which settings could store the value. It also adds a
// warning if the value is a number that is out of range.
func (b *builder) noteUnstored(f *Field, l *leaf, v value) {
	switch u := &f.unstored; {
	case l.raw[0] == '[':
		u.listKey = listKey(l.name)
		if len(u.arrays) < maxSamples && holdsReading(l.raw) {
			u.arrays = append(u.arrays, l.raw)
		}
	case v.Kind() == lwm2m.KindString:
		if u.unit == "" && u.numbers == "" {
			u.unit = likelyUnit(v.Text())
			u.numbers = stateNumbers[foldText(v.Text())]
		}
		u.isGarbled = u.isGarbled || garbledText.MatchString(strings.TrimSpace(v.Text()))
	case l.raw[0] == '-' || '0' <= l.raw[0] && l.raw[0] <= '9':
		b.warn("%s is not stored: the number %.40s is out of range.", f.Name, l.raw)
	}
}

// holdsReading reports whether the JSON value raw contains a number, a Boolean, or a string that could
// be converted to a number.
func holdsReading(raw []byte) bool {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	for {
		token, err := d.Token()
		switch token := token.(type) {
		case json.Number, bool:
			return true
		case string:
			isKey := bytes.HasPrefix(bytes.TrimSpace(raw[d.InputOffset():]), []byte(":"))
			text := strings.TrimSpace(token)
			if !isKey && (decimalText.MatchString(text) || garbledText.MatchString(text) || likelyUnit(token) != "" || stateNumbers[foldText(token)] != "") {
				return true
			}
		}
		if err != nil {
			return false
		}
	}
}

// warnOfUnstored warns the author of a decoder script about readings that are not stored, with one warning
// for each kind of reading. The argument returned holds the top-level fields of the script's result.
//
// If the maximum number of warnings is reached, these warnings replace others. The field names come at the
// end of each warning, because long warnings are truncated.
func (b *builder) warnOfUnstored(returned map[string]json.RawMessage) {
	var arrays, quantities, named, garbled, outside []string
	for _, name := range slices.Sorted(maps.Keys(returned)) {
		if name != "data" && name != "warnings" && name != "errors" && holdsReading(returned[name]) {
			outside = append(outside, name)
		}
	}
	for _, f := range b.Fields {
		switch u := &f.unstored; {
		case len(u.arrays) > 0:
			arrays = append(arrays, strconv.Quote(u.listKey))
		case u.unit != "":
			quantities = append(quantities, f.Name)
		case u.numbers != "":
			named = append(named, f.Name)
		case u.isGarbled:
			garbled = append(garbled, f.Name)
		}
	}
	b.Warnings = WithWarnings(b.Warnings,
		listing("The readings in arrays are not stored. Add these keys to output.lists", arrays),
		listing(`Texts that contain a number and a unit are not stored. Set a "unit" in output.fields for these fields`, quantities),
		listing(`Texts that name a state are not stored. Set "numbers" in output.fields for these fields`, named),
		listing("The numbers in these texts are not stored. Change the script to return numbers or arrays for", garbled),
		listing("Only fields inside data are stored. Change the script to move these fields into data", outside))
}

// listing returns a warning that consists of the given text followed by the given names. It returns "" if
// there are no names.
func listing(text string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return human.ClipBytes(text+": "+strings.Join(names, ", ")+".", maxText)
}

// WithWarnings returns the warnings of a decoder call, followed by the non-empty additional warnings. If the
// total would exceed maxWarnings, the last of the existing warnings are dropped to make room. The arguments
// are not modified.
func WithWarnings(warnings []string, more ...string) []string {
	more = slices.DeleteFunc(slices.Clone(more), func(text string) bool { return text == "" })
	return slices.Concat(warnings[:min(len(warnings), maxWarnings-len(more))], more)
}

func (f *Field) hasNumber() bool {
	return slices.ContainsFunc(f.readings, func(x Reading) bool { return x.Value.Kind() != lwm2m.KindNone })
}

// Withdraw clears the last value of each field for which a decoder script has stopped returning a
// number, so that alarm rules report the field as having no number. It returns a warning that names
// these fields, or "" if there are none. It must be called after Advance.
//
// A field is cleared if the result has a non-numeric value for it. Many devices send different fields
// in different payloads, so a missing field is cleared only if the decoder has changed since the
// field's last reading.
func (s *State) Withdraw(r *Result, decoderChanged time.Time) (warning string) {
	var stopped []string
	var fields map[string]*Field
	arrival := r.Arrival().UnixNano()
	changed := decoderChanged.UnixNano()
	for i := range s.Fields {
		last := &s.Fields[i]
		if r.Old || last.Decoder != r.Decoder || last.Path != r.source || last.payload == r.ID || last.Arrival > arrival {
			continue
		}
		if fields == nil {
			fields = r.fieldsByName()
		}
		f := fields[last.Name]
		hadNumber := last.Value.Kind() != lwm2m.KindNone
		switch {
		case f == nil && hadNumber && last.Arrival < changed && changed <= arrival:
		case f != nil && !f.hasNumber() && (hadNumber || f.byDefault && f.Example != "null" && last.Column != (Column{})):
		default:
			continue
		}
		last.Value = lwm2m.Value{}
		stopped = append(stopped, last.Name)
	}
	return listing("These fields had a number in earlier payloads, but not in this payload", stopped)
}

func (r *Result) fieldsByName() map[string]*Field {
	fields := make(map[string]*Field, len(r.Fields))
	for _, f := range r.Fields {
		fields[f.Name] = f
	}
	return fields
}

// LostSince compares r with earlier, the result of an earlier version of the decoder for the same
// payload. It returns a warning that names the fields for which only the earlier version produces a
// number, or "" if there are none.
func (r *Result) LostSince(earlier *Result) (warning string) {
	var lost []string
	fields := r.fieldsByName()
	for _, was := range earlier.Fields {
		if f := fields[was.Name]; was.hasNumber() && (f == nil || !f.hasNumber()) {
			lost = append(lost, was.Name)
		}
	}
	return listing("The saved decoder produces a number for these fields, but the settings under test do not", lost)
}
