package decoder

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/rule"
	"dormouse/internal/util/jsonobject"
)

// textRule describes how the string values of a decoded field are converted to numbers. It holds the
// settings "unit" and "numbers" of an entry in output.fields.
type textRule struct {
	unit    string                    // the unit that follows the number, or ""
	numbers map[string]*series.Number // keyed by foldText; nil for a string that means "no value"
}

// foldText normalizes a string for comparison, by trimming surrounding white space and converting it to
// lower case.
func foldText(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

// readTextRule parses the settings "unit" and "numbers" of an entry in output.fields. It returns nil if
// the entry has neither.
func readTextRule(r *jsonobject.Reader) *textRule {
	t := &textRule{numbers: map[string]*series.Number{}}
	r.Text("unit", &t.unit)
	if t.unit != "" && !unitText().MatchString(t.unit) {
		r.Fail("unit", `%.40q is not a unit. Write only what follows the number, such as "m" for "1.6 m"`, t.unit)
	}
	readObject(r, "numbers", t.readNumbers)
	if t.unit == "" && len(t.numbers) == 0 {
		if r.Gives("unit", "numbers") { // an empty entry would drop the field
			r.Fail("numbers", `specify a "unit", or map texts to numbers, as in {"open": 1, "closed": 0}`)
		}
		return nil
	}
	return t
}

func (t *textRule) readNumbers(r *jsonobject.Reader) {
	for _, m := range r.Members {
		if _, isTaken := t.numbers[foldText(m.Name)]; isTaken {
			r.Fail(m.Name, "this text is listed twice; texts are compared without regard to case")
		}
		t.numbers[foldText(m.Name)] = nil
		if raw, _ := r.Get(m.Name); raw != nil {
			v := parseValue(&leaf{raw: raw})
			t.numbers[foldText(m.Name)] = &v.number
			if !v.isNumber {
				r.Fail(m.Name, `expected a number such as 1 or 0.5, or null for "no value", found %.40s`, raw)
			}
		}
	}
}

// unitPattern is the regular expression for a unit. A unit begins with a letter or a symbol, and has at
// most three words, as in "m", "%RH", "ug/m3" and "deg C".
const unitPattern = `[\pL%‰°℃℉/][\pL\pN%°/·*^_.()-]{0,23}(?: [\pL%°]{1,12}){0,2}`

var (
	// Compiling these two takes milliseconds, which every command would spend at its start.
	unitText     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^` + unitPattern + `$`) })
	quantityText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([-+−]?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?)[\s\pZ]*(` + unitPattern + `)$`)
	})
	// identifierText matches hexadecimal serial numbers and dates, which could be mistaken for a number
	// with a unit.
	identifierText = regexp.MustCompile(`^(?i:0x[\da-f]+|[\da-f]+|\d+/\d.*)$`)
	// unitSpellings normalizes characters that look alike, so that units can be compared.
	unitSpellings = strings.NewReplacer("℃", "°C", "℉", "°F", "º", "°", "\u03bc", "\u00b5", "\u2126", "\u03a9")
)

// parseQuantity splits a string such as "1.615 m" or "45%" into its number and unit. ok is false if the
// string has another form.
func parseQuantity(text string) (n series.Number, unit string, ok bool) {
	parts := quantityText().FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return n, "", false
	}
	v := parseValue(&leaf{raw: []byte(`"` + strings.Replace(parts[1], "−", "-", 1) + `"`)})
	return v.number, parts[2], v.isNumber
}

// likelyUnit returns the unit of a string that is probably a measured quantity, such as "1.6 m". It
// returns "" for other strings, including serial numbers and dates.
func likelyUnit(text string) string {
	if _, unit, ok := parseQuantity(text); ok && !identifierText.MatchString(strings.TrimSpace(text)) && !strings.Contains(unit, " ") {
		return unit
	}
	return ""
}

// readValue parses a decoded value like parseValue, and converts a string to a number according to the
// field's entry in output.fields. A string with an unexpected unit is not converted and causes a
// warning, because a series must not mix units.
func (b *builder) readValue(field string, l *leaf) value {
	v := parseValue(l)
	t := cmp.Or(b.output.texts[field], noTextRule)
	to := b.output.fields[field]
	v.unit = cmp.Or(v.unit, t.unit)
	if v.Kind() != lwm2m.KindString {
		return v
	}
	if n, isListed := t.numbers[foldText(v.Text())]; isListed && n == nil {
		return value{}
	} else if isListed {
		v.number = *n
		v.isNumber = true
	}
	isMeasured := to != nil && to.Measurement != nil
	isCompared := to != nil && to.Alarm != nil && to.Alarm.When != nil && to.Alarm.When.Type == rule.Number
	if v.isNumber || t.unit == "" && !isMeasured && !isCompared {
		return v
	}
	n, unit, ok := parseQuantity(v.Text())
	expected := t.unit
	if isMeasured {
		expected = cmp.Or(expected, to.Measurement.Unit)
	}
	switch {
	case !ok || expected == "" && likelyUnit(v.Text()) == "":
	case expected != "" && unitSpellings.Replace(unit) != unitSpellings.Replace(expected):
		b.warn(`%s has the unit %s instead of %s, so it is not stored as a measurement. `+
			`If these are the same unit, add "unit": %q to its entry in output.fields.`, field, unit, expected, unit)
		v.isExplained = true
	default:
		v.number = n
		v.isNumber = true
		v.unit = cmp.Or(t.unit, unit)
	}
	return v
}

var noTextRule = new(textRule)

// states lists the words that scripts commonly use for the two states of a contact or an alarm. In each
// row, the words of the first list map to 1, and those of the second list to 0.
var states = [][2][]string{
	{{"open", "opened"}, {"close", "closed"}},
	{{"on"}, {"off"}},
	{{"true"}, {"false"}},
	{{"yes"}, {"no"}},
	{{"high"}, {"low"}},
	{{"h"}, {"l"}},
	{{"enable", "enabled"}, {"disable", "disabled"}},
	{{"active"}, {"inactive"}},
	{{"online"}, {"offline"}},
	{{"connected"}, {"disconnected"}},
	{{"occupied"}, {"vacant"}},
	{{"trigger", "triggered"}, {"idle"}},
	{{"alarm", "abnormal", "leak"}, {"normal", "no alarm", "no leak"}},
}

// stateNumbers maps each word that describes a two-way state (see the variable states) to a JSON table that
// converts such words to 1 and 0. When a user tests a decoder, the table is proposed as the field's "numbers"
// setting.
var stateNumbers = func() map[string]string {
	byWord := map[string]string{}
	for _, row := range states {
		numbers := `{"` + strings.Join(row[0], `":1,"`) + `":1,"` + strings.Join(row[1], `":0,"`) + `":0}`
		for _, word := range slices.Concat(row[0], row[1]) {
			byWord[word] = numbers
		}
	}
	return byWord
}()
