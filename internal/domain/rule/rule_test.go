package rule

import (
	"errors"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
)

func known(values map[string]lwm2m.Value) Last {
	return func(p lwm2m.Path) (lwm2m.Value, bool) {
		v, ok := values[p.String()]
		return v, ok
	}
}

var device = known(map[string]lwm2m.Value{"/3/0/15": lwm2m.String("Europe/Berlin"), "/1/0/1": lwm2m.Integer(300)})

// Every type with every comparison: values for which it holds, fails, and is unclear.
func TestRules(t *testing.T) {
	i, s := lwm2m.Integer, lwm2m.String
	at := lwm2m.Time(1769860800) // 2026-01-31T12:00:00Z
	for _, c := range []struct {
		type_, comparison, value string
		v                        lwm2m.Value
		want                     Verdict
	}{
		{"number", "greater", "5", i(6), Holds}, {"number", "greater", "5", i(5), Fails},
		{"number", "lower", "5", i(4), Holds}, {"number", "lower", "5", i(5), Fails},
		{"number", "equals", "5", i(5), Holds}, {"number", "equals", "5", lwm2m.Float(5), Holds}, {"number", "equals", "5", i(4), Fails},
		{"number", "equalsNot", "5", i(4), Holds}, {"number", "equalsNot", "5", i(5), Fails},
		{"number", "greaterOrEqual", "5", i(5), Holds}, {"number", "greaterOrEqual", "5", lwm2m.Float(4.9), Fails},
		{"number", "lowerOrEqual", "5", i(5), Holds}, {"number", "lowerOrEqual", "5", i(6), Fails},
		{"number", "greater", "9223372036854775806", i(9223372036854775807), Holds},
		{"number", "greater", "5.5", s("0x10"), Holds}, {"number", "greater", "5", s("warm"), Unclear},
		{"number", "equals", "1", lwm2m.Boolean(true), Holds}, {"number", "greater", "1769860799", at, Holds}, {"date", "equals", "2026-01-31", i(1769860800), Holds},
		{"Number", " Greater or equal", "5 ", i(5), Holds}, {"NUMBER", "equals_not", "5", i(5), Fails},

		{"date", "greater", "2026-01-30", at, Holds}, {"date", "greater", "2026-01-31", at, Fails}, {"date", "equals", "2026-01-31", at, Holds},
		{"date", "lower", "2026-02-01", at, Holds}, {"date", "lower", "2026-01-31", at, Fails},
		{"date", "lowerOrEqual", "2026-01-31", at, Holds}, {"date", "greaterOrEqual", "2026-01-31", at, Holds}, {"date", "equalsNot", "2026-01-31", at, Fails},
		{"date", "greater", "2026-01-31T11:59:59Z", at, Holds}, {"date", "equals", "2026-01-31T13:00:00+01:00", at, Holds},
		{"date", "equals", "2026-01-31", s("2026-01-31T23:59:59Z"), Holds}, {"date", "equals", "2026-01-31", s("soon"), Unclear},

		{"string", "equals", "a b", s("a b"), Holds}, {"string", "equals", "a b", s("A b"), Fails}, {"string", "equalsNot", "test", s("x"), Holds},
		{"string", "equals", "True", lwm2m.Boolean(true), Holds}, {"string", "equalsNot", "false", lwm2m.Boolean(false), Fails}, {"string", "equals", "3:0", lwm2m.Link(lwm2m.Objlnk{Object: 3}), Holds},

		{"regex", "matches", ".*dd", s("add"), Holds}, {"regex", "matches", ".*dd", s("addx"), Fails}, {"regex", "matches", "a|b", s("ab"), Fails}, {"regex", "matches", "a", s("a\n"), Fails},
		{"regex", "matchesNot", "a|b", s("b"), Fails}, {"regex", "matchesNot", "a|b", s("ab"), Holds}, {"regex", "matches", "[0-9]{2}", i(42), Holds},

		{"objectLink", "equals", "/3/0/15", s("Europe/Berlin"), Holds}, {"objectLink", "equals", "/3/0/15", s("x"), Fails}, {"object link", "equals not", "3/0/15", s("x"), Holds},
		{"objectLink", "equals", "/1/0/1", s("300"), Holds}, {"objectLink", "equals", "/1/0/1", lwm2m.Float(300), Holds},
		{"objectLink", "equals", "/3/0/14", s("x"), Unclear}, {"objectLink", "equalsNot", "/3/0/14", s("x"), Unclear},
	} {
		r, err := New(lwm2m.KindNone, c.type_, c.comparison, c.value)
		if err != nil {
			t.Errorf("%s %s %s: %v", c.type_, c.comparison, c.value, err)
			continue
		}
		if got := r.Test(c.v, device); got != c.want {
			t.Errorf("%s says %d of %v, want %d", r, got, c.v, c.want)
		}
	}
	r, _ := New(lwm2m.KindNone, ObjectLink, Equals, "/3/0/15")
	if r.Test(s("x"), nil) != Unclear {
		t.Error("an object link without last values is decided")
	}
}

func TestMalformedRules(t *testing.T) {
	for _, c := range []struct {
		kind                             lwm2m.Kind
		type_, comparison, value, member string
		says                             string
	}{
		{lwm2m.KindNone, "colour", "equals", "red", "type", `"colour" is not valid: it must be one of date, number`},
		{lwm2m.KindNone, "string", "greater", "a", "rule", `"greater" is not valid: it must be one of equals, equalsNot`},
		{lwm2m.KindNone, "regex", "equals", "a", "rule", "matches, matchesNot"},
		{lwm2m.KindNone, "number", "", "1", "rule", `"" is not valid: it must be one of`},
		{lwm2m.KindNone, "number", "lower", "warm", "value", `"warm" is not a number`},
		{lwm2m.KindInteger, "number", "lower", "1.5", "value", "must be an integer"},
		{lwm2m.KindOpaque, "number", "lower", "1", "type", "cannot be applied to a resource of type Opaque"},
		{lwm2m.KindFloat, "date", "lower", "2026-01-31", "type", "cannot be applied to"},
		{lwm2m.KindBoolean, "date", "lower", "2026-01-31", "type", "cannot be applied to"},
		{lwm2m.KindTime, "date", "lower", "31.01.2026", "value", "not a date such as"},
		{lwm2m.KindNone, "objectLink", "equals", "/3/0", "value", "not a resource path such as"},
		{lwm2m.KindNone, "regex", "matches", "a(", "value", "missing closing )"},
		{lwm2m.KindNone, "regex", "matches", "a)(b", "value", "unexpected )"},
		{lwm2m.KindNone, "regex", "matches", "(?=a)", "value", "RE2"},
		{lwm2m.KindNone, "string", "equals", strings.Repeat("x", MaxValue+1), "value", "the limit is 1000"},
	} {
		r, err := New(c.kind, c.type_, c.comparison, c.value)
		var fault *Fault
		if r != nil || !errors.As(err, &fault) || fault.Member != c.member || !strings.Contains(fault.Text, c.says) {
			t.Errorf("%s %s %.20s: %v, %v; want %s: %s", c.type_, c.comparison, c.value, r, err, c.member, c.says)
		}
	}
}

func TestGroups(t *testing.T) {
	rule := func(type_, comparison, value string) *Rule {
		r, err := New(lwm2m.KindString, type_, comparison, value)
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	// Valid is what is not "test", or ends with "asd" and is what /3/0/15 has.
	groups := Groups{{rule("string", "equals not", "test")}, {rule("regex", "matches", ".*t"), rule("object link", "equals", "/3/0/15")}}
	between := Groups{{rule("number", "greater", "5"), rule("number", "lower", "10")}}
	for _, c := range []struct {
		groups Groups
		value  string
		says   string // "" where it passes
	}{
		{nil, "anything", ""},
		{Groups{}, "anything", ""},
		{groups, "other", ""},
		{groups, "test", `the value test breaks the validation rule: string not equal to "test", or object link equal to "/3/0/15" (its last known value)`},
		{between, "7", ""},
		{between, "5", `the value 5 breaks the validation rule: number greater than "5"`},
		{between, "10", `the value 10 breaks the validation rule: number lower than "10"`},
		{between, "warm", `the value warm breaks the validation rule: number greater than "5"`},
	} {
		err := c.groups.Check(lwm2m.String(c.value), device)
		if err == nil && c.says != "" || err != nil && err.Error() != c.says {
			t.Errorf("%q: %v, want %q", c.value, err, c.says)
		}
	}
}
