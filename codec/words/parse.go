package words

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Parse reads what somebody typed. An error, which wraps ErrBounds, says that it is too much.
func Parse(typed string) (s Search, err error) {
	if len(typed) > MaxLength {
		return s, fmt.Errorf("%w: %d bytes, at most %d", ErrBounds, len(typed), MaxLength)
	}
	words, values := 0, 0
	for {
		t, rest, ok := cut(typed)
		if !ok {
			return s, nil
		}
		typed = rest
		if words, values = words+1, values+len(t.values); words > MaxWords || values > MaxValues {
			return Search{}, fmt.Errorf("%w: at most %d words with %d values", ErrBounds, MaxWords, MaxValues)
		}
		if s.take(&t); len(s.Resources()) > MaxResources {
			return Search{}, fmt.Errorf("%w: words for at most %d resources", ErrBounds, MaxResources)
		}
	}
}

// take adds one word, or says why it means nothing.
func (s *Search) take(t *token) {
	key, fault := keyOf(t)
	if fault != nil {
		s.Unknown = append(s.Unknown, *fault)
		return
	}
	if key == LastValue {
		if w, why := parseLastValue(t); why != "" {
			s.Unknown = append(s.Unknown, Unknown{Word: t.typed, Text: why})
		} else {
			s.Words = append(s.Words, w)
		}
		return
	}
	w, ordered := Word{Key: key, Not: t.not}, Search{}
	for _, said := range t.values {
		if said.said == "" && (key == Free || !said.quoted) && !said.star { // a comma or a colon too many
			continue
		}
		var v Value
		var suggest, why string
		if key == sorted {
			ordered.Order, ordered.Resource, suggest, why = parseOrder(said)
		} else {
			v, suggest, why = read(key, said)
		}
		if why != "" {
			s.Unknown = append(s.Unknown, Unknown{Word: t.typed, Suggest: suggest, Text: why})
			return
		}
		w.Values = append(w.Values, v)
	}
	switch {
	case len(w.Values) == 0 && key == Free:
	case len(w.Values) == 0:
		s.Unknown = append(s.Unknown, Unknown{Word: t.typed, Text: fmt.Sprintf("%s: needs a value, such as %s.", names[key], examples[key])})
	case key == sorted && t.not:
		*s = s.SortedBy(ordered.Order.Reversed(), ordered.Resource)
	case key == sorted:
		*s = s.SortedBy(ordered.Order, ordered.Resource)
	default:
		s.Words = append(s.Words, w)
	}
}

// others are words for the keys that other tools have.
var others = map[string]Key{
	"firmware": Firmware, "version": Firmware, "hardware": Hardware, "model": Hardware, "status": State, "is": State,
	"severity": Alarm, "alarms": Alarm, "order": sorted, "orderby": sorted, "pending": Waiting, "operations": Waiting, "lastseen": Seen, "heard": Seen,
}

// keyOf finds the key of a word. What is none, and none of ours misspelt, belongs to the text.
func keyOf(t *token) (Key, *Unknown) {
	if t.key == "" {
		if fault := cutCondition(t); t.key == "" {
			return Free, fault
		}
	}
	if likePath.MatchString(t.key) {
		return LastValue, nil
	}
	name := strings.ToLower(t.key)
	if i := slices.Index(names[1:], name); i >= 0 {
		return Key(i + 1), nil
	}
	meant, known := others[name]
	suggest := names[meant]
	if !known {
		suggest = Nearest(name, keyNames)
	}
	if suggest == "" {
		t.values[0].said = t.key + ":" + t.values[0].said
		t.values[0].quoted = true // it has no operator
		return Free, nil
	}
	return Free, &Unknown{Word: t.typed, Suggest: suggest, Text: fmt.Sprintf("%q is no word; did you mean %q?", t.key, suggest)}
}

var otherComparisons = strings.NewReplacer("≤", "<=", "≥", ">=", "≠", "!=", "=<", "<=", "=>", ">=")

// cutCondition finds the key of a word without a colon, such as battery<30 or state!=late. Another
// word with < or > is a fault, unless it is quoted. Another one with = is a text, such as CN=pump.
func cutCondition(t *token) *Unknown {
	first := &t.values[0]
	if first.quoted {
		return nil
	}
	said := otherComparisons.Replace(first.said)
	i := strings.IndexAny(said, "<>=")
	if i < 0 {
		return nil
	}
	name, negated := said[:i], false
	if said[i] == '=' {
		name, negated = strings.CutSuffix(name, "!")
	}
	if _, other := others[strings.ToLower(name)]; other || likePath.MatchString(name) || slices.Contains(keyNames, strings.ToLower(name)) {
		t.key, t.not, first.said = name, t.not != negated, strings.TrimPrefix(said[i:], "=")
		return nil
	}
	if said[i] == '=' {
		return nil
	}
	return &Unknown{Word: t.typed, Suggest: Nearest(strings.ToLower(name), keyNames),
		Text: fmt.Sprintf("%q is no condition: write one as in battery:<10, without blanks, or put a text in quotes.", t.typed)}
}

// examples of each key.
var examples = [keys]string{State: "state:late", Group: "group:Harbour", Type: "type:c8y_lwm2m", Cell: "cell:262-01-4711", Node: "node:n1",
	Firmware: "fw:<4.2", Hardware: "hw:M200", Revision: "hwrev:C", Battery: "battery:<10", Seen: "seen:>2d", Waiting: "waiting:>0", Alarm: "alarm:major", Refused: "refused:wrong_key", Desired: "desired:drifted", sorted: "sort:name"}

// read is a value as its key takes it, or a sentence that says what is wrong, and what may
// have been meant.
func read(key Key, t text) (v Value, suggest, why string) {
	v.Text, v.Open = t.said, t.star
	ok := true
	if !t.quoted && key != Free {
		v.Op, v.Text, ok = cutOperator(key, v.Text)
	}
	if !ok {
		return v, "", fmt.Sprintf("%q has no operator that is known. Write it as in %s, or -%[2]s for the opposite.", t.typed(), examples[key])
	}
	switch key {
	case State:
		v.Place, suggest, ok = choose(v.Text, States)
	case Alarm:
		v.Place, suggest, ok = choose(v.Text, Severities[:])
	case Refused:
		if v.Open && v.Text == "" && v.Op == Equal {
			return v, "", ""
		}
		v.Place, suggest, ok = choose(v.Text, AllCauses)
	case Desired:
		if v.Open && v.Text == "" && v.Op == Equal {
			return v, "", ""
		}
		v.Place, suggest, ok = choose(v.Text, DesiredStates[:])
	case Battery, Waiting:
		n, err := strconv.ParseInt(strings.TrimSuffix(v.Text, "%"), 10, 32)
		v.Count, ok = n, err == nil
	case Seen:
		v.Age, ok = parseAge(v.Text)
		ok = ok && v.Op != Equal
	case Firmware:
		if v.Open && v.Op == Equal || v.Text != "" && !v.Open && (v.Op == Equal || !strings.HasSuffix(strings.ToLower(v.Text), ".x")) {
			return v, "", ""
		}
		ok = false
	default: // texts that have no order
		ok = v.Op == Equal
	}
	if ok && (v.Op == Equal || key == Battery || key == Waiting || key == Seen) && (!v.Open || takesStar(key)) {
		return v, "", ""
	}
	if suggest != "" {
		return v, suggest, fmt.Sprintf("%s: has no value %q; did you mean %q?", names[key], v.Text, suggest)
	}
	return v, "", fmt.Sprintf("%q is no value of %s: write it as in %s.", t.typed(), names[key], examples[key])
}

const operatorSigns = "<>=!≤≥≠^~?"

// cutOperator takes the operator off a value. It refuses those of other languages, such as != and ^.
func cutOperator(key Key, said string) (op Op, rest string, ok bool) {
	rest = strings.TrimLeft(said, operatorSigns)
	sign := otherComparisons.Replace(said[:len(said)-len(rest)])
	switch i := slices.Index(ops[:], sign); {
	case sign == "=" || sign == "==":
		return Equal, rest, true
	case i >= 0 && (Op(i) != Unclear || key == Firmware):
		return Op(i), rest, true
	}
	return Equal, said, key != Firmware && !strings.ContainsAny(sign, "<>=") // a name may begin with other signs
}

func takesStar(k Key) bool { return k <= Hardware && k != State || k == Revision }

// choose finds a name in a list, whatever its case and signs.
func choose(said string, list []string) (place int, suggest string, ok bool) {
	bare := func(s string) string {
		return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "").Replace(s))
	}
	for i, name := range list {
		if bare(name) == bare(said) {
			return i, "", true
		}
	}
	return 0, Nearest(said, list), false
}

// parseAge reads 90s, 30m, 12h, 2d, 1w.
func parseAge(s string) (time.Duration, bool) {
	units := map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour, 'w': 7 * 24 * time.Hour}
	if len(s) < 2 {
		return 0, false
	}
	unit := units[s[len(s)-1]|' ']
	n, err := strconv.ParseUint(s[:len(s)-1], 10, 32)
	if err != nil || unit == 0 || time.Duration(n) > maxAge/unit {
		return 0, false
	}
	return time.Duration(n) * unit, true
}

// maxAge is some hundred years.
const maxAge = time.Duration(1<<63 - 1)
