package search

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/internal/util/usertext"
)

// Parse parses a search filter typed by a user. Invalid terms are listed in Search.Unknown. Parse
// returns an error, which wraps ErrBounds, only if the filter exceeds a limit.
func Parse(typed string) (s Search, err error) {
	if len(typed) > MaxLength {
		return s, fmt.Errorf("%w: it has %d bytes, but the limit is %d", ErrBounds, len(typed), MaxLength)
	}
	words := 0
	values := 0
	for {
		t, rest, ok := cut(typed)
		if !ok {
			return s, nil
		}
		typed = rest
		words++
		values += len(t.values)
		if words > MaxWords || values > MaxValues {
			return Search{}, fmt.Errorf("%w: the limit is %d terms with a total of %d values", ErrBounds, MaxWords, MaxValues)
		}
		s.addTerm(&t)
		if len(s.Resources()) > MaxResources {
			return Search{}, fmt.Errorf("%w: it must not refer to more than %d resources", ErrBounds, MaxResources)
		}
	}
}

// addTerm adds the term t to the search as a condition or a sort order. If the term is invalid, it adds an
// explanation to s.Unknown instead.
func (s *Search) addTerm(t *token) {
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
	if key == Free {
		s.noteUnknownKey(t)
	}
	w := Word{Key: key, Not: t.not}
	ordered := Search{}
	if key == Attribute {
		w.Attribute = attributeOfKey(t.key)
	}
	for _, said := range t.values {
		if said.isMissing(key) {
			continue
		}
		var v Value
		var suggest, why string
		if key == sorted && isAttributeOrder(said) {
			ordered.Order, ordered.Attribute = parseAttributeOrder(said)
		} else if key == sorted {
			ordered.Order, ordered.Resource, suggest, why = parseOrder(said)
		} else if isGroupIDKey(t.key) {
			v, why = readGroupID(said)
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
	case len(w.Values) == 0 && isGroupIDKey(t.key):
		s.Unknown = append(s.Unknown, Unknown{Word: t.typed, Text: "groupid: needs a value, such as groupid:4711."})
	case len(w.Values) == 0:
		s.Unknown = append(s.Unknown, Unknown{Word: t.typed, Text: fmt.Sprintf("%s: needs a value, such as %s.", names[key], examples[key])})
	case key == sorted && t.not:
		s.Attribute = ordered.Attribute
		*s = s.SortedBy(ordered.Order.Reversed(), ordered.Resource)
	case key == sorted:
		s.Attribute = ordered.Attribute
		*s = s.SortedBy(ordered.Order, ordered.Resource)
	default:
		s.Words = append(s.Words, w)
	}
}

// keySuggestions maps key names that other tools use to the corresponding keys, so that the right key can be
// suggested.
var keySuggestions = map[string]Key{
	"firmware": Firmware, "version": Firmware, "hardware": Hardware, "model": Hardware, "status": State, "is": State,
	"severity": Alarm, "order": sorted, "orderby": sorted, "pending": Waiting, "operations": Waiting, "lastseen": Seen, "heard": Seen,
}

// keyOf determines the key of the search term t, which is the part before the colon. If that part looks like
// a mistaken key, keyOf returns an [Unknown] that explains the mistake. If it resembles no key at all, the
// whole term is text to search for in device names: keyOf moves the part back into the term's value and
// returns Free.
func keyOf(t *token) (Key, *Unknown) {
	if t.key == "" {
		if fault := cutCondition(t); t.key == "" {
			return Free, fault
		}
	}
	if likePath.MatchString(t.key) {
		return LastValue, nil
	}
	if isGroupIDKey(t.key) {
		return Group, nil
	}
	if isAttributeKey(t.key) {
		return Attribute, checkAttributeKey(t)
	}
	name := strings.ToLower(t.key)
	if i := slices.Index(names[1:], name); i >= 0 && !isNameAfterAll(Key(i+1), t) {
		return Key(i + 1), nil
	}
	meant, known := keySuggestions[name]
	suggest := names[meant]
	if !known {
		suggest = usertext.Nearest(name, keyNames)
	}
	if suggest == "" {
		t.values[0].said = t.key + ":" + t.values[0].said
		t.values[0].quoted = true // prevents the text from being parsed for an operator
		return Free, nil
	}
	return Free, &Unknown{Word: t.typed, Suggest: suggest, Text: fmt.Sprintf("%q is not a known filter key; did you mean %q?", t.key, suggest)}
}

// isNameAfterAll reports whether a term that begins with a key is rather the beginning of an endpoint name, as id:ab12 is.
func isNameAfterAll(key Key, t *token) bool {
	return key == PreSharedKey && !isAboutKeys(t) || key == ID && strings.ContainsFunc(t.values[0].said, unicode.IsLetter)
}

var otherComparisons = strings.NewReplacer("≤", "<=", "≥", ">=", "≠", "!=", "=<", "<=", "=>", ">=")

// cutCondition recognizes a condition written without a colon, such as battery<30 or state!=late, and
// splits t into its key and value. Any other unquoted term with < or > is returned as an Unknown. Any
// other term with =, such as CN=pump, remains plain text.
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
	name := said[:i]
	negated := false
	if said[i] == '=' {
		name, negated = strings.CutSuffix(name, "!")
	}
	if _, other := keySuggestions[strings.ToLower(name)]; other || isGroupIDKey(name) || isAttributeKey(name) ||
		likePath.MatchString(name) || slices.Contains(keyNames, strings.ToLower(name)) || slices.Contains(columnKeys, strings.ToLower(name)) {
		t.key = name
		t.not = t.not != negated
		first.said = strings.TrimPrefix(said[i:], "=")
		return nil
	}
	if said[i] == '=' {
		return nil
	}
	return &Unknown{Word: t.typed, Suggest: usertext.Nearest(name, slices.Concat(keyNames, columnKeys)),
		Text: fmt.Sprintf("%q is not a valid condition. Write a condition without spaces, as in battery:<10, "+
			"or put the text in quotes to search for it.", t.typed)}
}

// examples holds a sample term for each key, for use in error messages.
var examples = [keys]string{State: "state:late", Group: "group:Harbour", Type: "type:c8y_lwm2m", Cell: "cell:262-01-4711", Node: "node:n1",
	Firmware: "fw:<4.2", Hardware: "hw:M200", Revision: "hwrev:C", Battery: "battery:<10", Seen: "seen:>2d", Waiting: "waiting:>0", Alarm: "alarm:major", Refused: "refused:wrong_key", Desired: "desired:drifted",
	Attribute: "attr.customer:0047*", PreSharedKey: "key:old", Line: "line:meter-7", Endpoint: "endpoint:meter-7", sorted: "sort:name",
	DeviceName: "name:pump*", Serial: "serial:A1234", ID: "id:4711", Signal: "signal:<-100", NextCheckIn: "next:<1h", Added: "new:<7d", AlarmCount: "alarms:>1"}

// read parses t as the value of a search term with the given key. For an invalid value, the result why is an
// error message, and the result suggest may hold the value that was probably meant.
func read(key Key, t text) (v Value, suggest, why string) {
	v.Text = t.said
	v.Open = t.star
	ok := true
	if !t.quoted && key != Free {
		v.Op, v.Text, ok = cutOperator(key, v.Text)
	}
	if !ok {
		return v, "", fmt.Sprintf("%q has an unknown operator. Write the condition as in %s, or as in -%[2]s to negate it.", t.typed(), examples[key])
	}
	switch key {
	case State:
		v.Place, suggest, ok = choose(v.Text, StateValues)
	case PreSharedKey:
		v.Place, suggest, ok = choose(v.Text, keyValues)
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
		v.Count = n
		ok = err == nil
	case Signal:
		n, err := strconv.ParseInt(strings.TrimSuffix(strings.ToLower(v.Text), "dbm"), 10, 32)
		v.Count = n
		ok = err == nil
	case AlarmCount:
		n, err := strconv.ParseInt(v.Text, 10, 32)
		v.Count = n
		ok = err == nil
		if slices.Contains(Severities[:], strings.ToLower(v.Text)) {
			return v, names[Alarm], fmt.Sprintf("alarms: takes a number, as in %s; did you mean \"alarm:%s\"?", examples[key], v.Text)
		}
	case ID:
		id, err := ids.ParseObject(v.Text)
		v.Count = int64(id)
		ok = err == nil && id != 0
	case Seen, NextCheckIn, Added:
		v.Age, ok = parseAge(v.Text)
		if !ok && v.Op != Equal {
			suggest = suggestAge(strings.TrimSuffix(t.said, v.Text), v.Text)
		}
		ok = ok && v.Op != Equal
	case Line:
		id, _ := ids.ParseObject(v.Text) // otherwise the value is only an endpoint name
		v.Count = int64(id)
		ok = v.Op == Equal
	case Group:
		if id := v.GroupID(); id != 0 { // leading zeros would not survive Search.String
			v.Text = GroupByID(id).Text
		}
		ok = v.Op == Equal
	case Firmware:
		if v.Open && v.Op == Equal || v.Text != "" && !v.Open && (v.Op == Equal || !strings.HasSuffix(strings.ToLower(v.Text), ".x")) {
			return v, "", ""
		}
		ok = false
	default: // these keys take text, which can only be tested for equality
		ok = v.Op == Equal
	}
	if ok && (v.Op == Equal || isOrdered(key)) && (!v.Open || takesStar(key)) {
		return v, "", ""
	}
	if suggest != "" {
		return v, suggest, fmt.Sprintf("%s: does not accept the value %q; did you mean %q?", names[key], v.Text, suggest)
	}
	return v, "", fmt.Sprintf("%q is not a valid value for the filter key %s. A valid example is %s.", t.typed(), names[key], examples[key])
}

const operatorSigns = "<>=!≤≥≠^~?"

// cutOperator splits the comparison operator from the start of a value. ok is false for operators from
// other query languages, such as != or, for firmware versions, ^.
func cutOperator(key Key, said string) (op Op, rest string, ok bool) {
	rest = strings.TrimLeft(said, operatorSigns)
	sign := otherComparisons.Replace(said[:len(said)-len(rest)])
	switch i := slices.Index(ops[:], sign); {
	case sign == "=" || sign == "==":
		return Equal, rest, true
	case i >= 0 && (Op(i) != Unclear || key == Firmware):
		return Op(i), rest, true
	}
	return Equal, said, key != Firmware && !strings.ContainsAny(sign, "<>=") // a name may begin with the other symbols
}

func isOrdered(k Key) bool {
	return slices.Contains([]Key{Battery, Signal, Waiting, AlarmCount, Seen, NextCheckIn, Added}, k)
}

func takesStar(k Key) bool {
	return k <= Hardware && k != State || k == Revision || k == Attribute || k == Endpoint || k == DeviceName || k == Serial
}

var wordSeparators = strings.NewReplacer("-", "", "_", "", " ", "")

// choose returns the index of the user's input in list, ignoring case, hyphens, underscores and spaces. If
// the input is not in list, ok is false and the result suggest is the most similar entry, if any.
func choose(said string, list []string) (place int, suggest string, ok bool) {
	bare := wordSeparators.Replace(said)
	for i, name := range list {
		if strings.EqualFold(wordSeparators.Replace(name), bare) {
			return i, "", true
		}
	}
	return 0, usertext.Nearest(said, list), false
}

// parseAge parses a duration made of a whole number and a unit, such as 90s, 30m, 12h, 2d or 1w. It
// returns false if s is invalid or too large.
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

// suggestAge returns the operator and the form of a duration that parseAge accepts, such as ">90m" for "1h30m", or ""
// if there is none. Filters are stored and sent to other nodes as they were typed, so they allow only the form that
// every release can parse.
func suggestAge(operator, typed string) string {
	age, err := human.ParseDuration(typed)
	text := human.SingleUnitDuration(age)
	_, valid := parseAge(text)
	if err != nil || !valid {
		return ""
	}
	return operator + text
}

// maxAge is the longest duration that parseAge accepts, about 292 years.
const maxAge = time.Duration(1<<63 - 1)
