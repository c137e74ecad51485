package rule

import (
	"errors"
	"math"
	"regexp/syntax"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
)

func mustNew(t *testing.T, type_, comparison, value string) *Rule {
	t.Helper()
	r, err := New(lwm2m.KindNone, type_, comparison, value)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestSizeIsThatOfTheProgram(t *testing.T) {
	for _, text := range []string{"", "abc", ".*dd", "(.*){1000}", "[0-9]{1,100}", "(a|bc|d+){3,}", "((a{2}b?){5}c){0,9}", "(?:a*)*?|\\b", "(?i)x{0}y{0,}"} {
		tree, _ := syntax.Parse(`\A(?:`+text+`)\z`, syntax.Perl)
		program, _ := syntax.Compile(tree.Simplify())
		want := len(program.Inst) - 2 // those that fail and match
		if got := mustNew(t, Regex, Matches, text).Size(); got < want || got > want+want/3+4 {
			t.Errorf("%q has the size %d, and %d instructions", text, got, want)
		}
	}
}

func TestBudget(t *testing.T) {
	long := lwm2m.String(strings.Repeat("a", 10_000))
	huge := mustNew(t, Regex, Matches, strings.Repeat("(.*){1000}", 10))
	if got := new(Budget).Test(huge, long, nil); got != TooCostly || huge.Test(long, nil) != Unclear {
		t.Errorf("a huge pattern says %d", got)
	}
	if got := mustNew(t, Regex, Matches, "(.*){1000}").Test(lwm2m.String("short"), nil); got != Holds {
		t.Errorf("a stored pattern that is too large for a new rule says %d of a short text", got)
	}
	r, tests := mustNew(t, Regex, Matches, "b{98}"), 0
	for b := new(Budget); b.Test(r, long, nil) == Fails; {
		tests++
	}
	if tests != 4 {
		t.Errorf("one budget pays for %d tests of a million steps", tests)
	}
	if err := (Groups{{huge}, {r}}).Check(long, nil); !errors.Is(err, ErrTooCostly) {
		t.Errorf("no group holds: %v", err)
	}
	if err := (Groups{{huge}, {mustNew(t, Regex, Matches, "a+")}}).Check(long, nil); err != nil {
		t.Errorf("a cheap group holds: %v", err)
	}
}

func TestRulesSeeTheStoredNumber(t *testing.T) {
	small := lwm2m.Float(float64(float32(22.6)))
	last := func(lwm2m.Path) (lwm2m.Value, bool) { return lwm2m.Float(22.6), true }
	for _, c := range []struct {
		type_, comparison, value string
		v                        lwm2m.Value
		want                     Verdict
	}{
		{Number, Greater, "22.6", small, Fails},
		{Number, Equals, "22.6", small, Holds},
		{Number, Equals, "22.600000381469727", small, Holds},
		{Number, Greater, "22.6", lwm2m.Float(22.6000001), Holds},
		{Number, Equals, "22.59375", lwm2m.Float(22.59375), Holds}, // 22.6 in two bytes
		{String, Equals, "22.6", small, Holds},
		{Regex, Matches, `\d+\.\d`, small, Holds},
		{ObjectLink, Equals, "/3/0/9", small, Holds},
		{Number, Equals, "9223372036854776000", lwm2m.Float(1 << 63), Holds},
		{Number, Greater, "9007199254740992", lwm2m.Integer(1<<53 + 1), Holds},
		{Number, Lower, "18446744073709551615", lwm2m.Unsigned(math.MaxUint64 - 1), Holds},
		{Number, Lower, "5", lwm2m.Float(float64(math.Float32frombits(22))), Unclear},
		{Number, Lower, "5", lwm2m.Float(math.Float64frombits(22)), Unclear},
		{Number, Greater, "5", lwm2m.Float(math.Inf(1)), Unclear},
		{Number, EqualsNot, "5", lwm2m.Float(math.NaN()), Unclear},
		{Number, Greater, "5", lwm2m.Opaque([]byte("22.5")), Unclear},
	} {
		if got := mustNew(t, c.type_, c.comparison, c.value).Test(c.v, last); got != c.want {
			t.Errorf("%v %s %s: %d, want %d", c.v, c.comparison, c.value, got, c.want)
		}
	}
}
