package retention

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/service/telemetry"
)

// The device 1 is in the group 100, and the device 2 is in no group.
const group = "100"

var today = time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)

func policyWith(rules ...platform.RetentionRule) policy {
	p := policy{defaults: platform.RetentionDefaults{MaximumAge: Days}}
	for _, r := range rules {
		p = p.with(rule{r, new(r.Source == group)})
	}
	return p
}

func warningOf(p policy, i int) string { return p.warning(&p.rules[i]) }

func newRule(dataType, typeName, fragment, source string, days int64) platform.RetentionRule {
	return platform.RetentionRule{ID: strconv.FormatInt(days, 10), DataType: dataType, Type: typeName, Fragment: fragment, Source: source, MaximumAge: days}
}

type item struct {
	data      telemetry.Data
	source    ids.Object
	typeName  string
	fragments []string
}

func (it item) daysUnder(p policy) int64 { return it.daysBy(p.cutoffs(today)) }

func (it item) daysBy(k telemetry.Kept) int64 {
	k.GroupsOf = func(source ids.Object) ([]ids.Object, error) {
		return map[ids.Object][]ids.Object{1: {100}}[source], nil
	}
	since := k.Of(it.data, it.source, it.typeName, func(name string) bool { return slices.Contains(it.fragments, name) })
	if since < k.Oldest(it.data) {
		panic("the item would be deleted with its time bucket")
	}
	return int64(today.Sub(time.UnixMilli(since)) / (24 * time.Hour))
}

func TestOrderOfRules(t *testing.T) {
	type rules = []platform.RetentionRule
	reading := item{telemetry.Measurements, 1, "water", []string{"daily"}}
	for name, c := range map[string]struct {
		rules rules
		want  int64
	}{
		"a longer exception":        {rules{newRule("*", "*", "*", "*", 30), newRule("MEASUREMENT", "water", "*", "*", 1825)}, 1825},
		"a shorter exception":       {rules{newRule("MEASUREMENT", "*", "*", "*", 800), newRule("MEASUREMENT", "water", "*", "*", 7)}, 7},
		"an exception of another":   {rules{newRule("*", "*", "*", "*", 90), newRule("*", "water", "*", "*", 30), newRule("*", "water", "daily", "*", 60)}, 60},
		"the kind is a condition":   {rules{newRule("*", "*", "*", "*", 90), newRule("MEASUREMENT", "*", "*", "*", 30)}, 30},
		"unrelated conditions":      {rules{newRule("*", "water", "*", "*", 1825), newRule("*", "*", "*", "1", 3)}, 1825},
		"a kind and a type":         {rules{newRule("MEASUREMENT", "*", "*", "*", 60), newRule("*", "water", "*", "*", 7)}, 60},
		"the same conditions":       {rules{newRule("*", "water", "*", "*", 10), newRule("*", "water", "*", "*", 20)}, 20},
		"a rule for the group":      {rules{newRule("*", "*", "*", "*", 30), newRule("*", "*", "*", group, 3650)}, 3650},
		"a short rule of the group": {rules{newRule("*", "*", "*", group, 30)}, 30},
	} {
		if got := reading.daysUnder(policyWith(c.rules...)); got != c.want {
			t.Errorf("%s: the reading is kept for %d days, want %d", name, got, c.want)
		}
	}
}

func TestGroupRuleFromBeforeLevel8OnlyLengthens(t *testing.T) {
	for days, want := range map[int64]int64{30: Days, 3650: 3650} {
		p := policyWith().with(rule{RetentionRule: newRule("*", "*", "*", group, days)})
		member := item{data: telemetry.Events, source: 1}.daysUnder(p)
		other := item{data: telemetry.Events, source: 2}.daysUnder(p)
		if member != want || other != Days {
			t.Errorf("a rule for %d days keeps a member's data for %d days, and other data for %d", days, member, other)
		}
	}
}

func TestWarningsBySpecificity(t *testing.T) {
	p := policyWith(newRule("*", "*", "*", "*", 30), newRule("EVENT", "*", "*", "*", 60), newRule("EVENT", "a", "*", "*", 900), newRule("EVENT", "a", "*", "*", 7))
	for i, want := range []string{"", "", "", "This rule has no effect: rule 900 keeps the same data for 900 days."} {
		if got := warningOf(p, i); got != want {
			t.Errorf("rule %d has the warning %q, want %q", i, got, want)
		}
	}
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

func randomRule(r *rand.Rand) rule {
	given := newRule(pick(r, "*", "MEASUREMENT", "EVENT"), pick(r, "*", "*", "a", "b"), pick(r, "*", "*", "f", "g"),
		pick(r, "*", "*", "1", "2", group), pick[int64](r, 7, 30, 400, 800, 1825))
	return rule{given, pick(r, nil, new(given.Source == group))}
}

func allItems() (items []item) {
	for _, data := range []telemetry.Data{telemetry.Measurements, telemetry.Events} {
		for _, source := range []ids.Object{1, 2, 3, 100} {
			for _, typeName := range []string{"a", "b", "c"} {
				for _, fragments := range [][]string{nil, {"f"}, {"g"}, {"f", "g"}} {
					items = append(items, item{data, source, typeName, fragments})
				}
			}
		}
	}
	return items
}

// cutoffsBelowLevel8 returns the cutoffs by which the shortest matching rule applies, and no rule reaches a group's members.
func cutoffsBelowLevel8(p policy) telemetry.Kept {
	k := p.cutoffs(today)
	k.BySpecificity = false
	for i := range k.Rules {
		k.Rules[i].Reach = telemetry.OnlySource
	}
	for _, r := range p.rules {
		for i := range k.Since {
			if r.isGeneral() && dataOf(r.DataType)&(1<<i) != 0 {
				k.Since[i] = max(k.Since[i], cutoff(today, r.MaximumAge))
			}
		}
	}
	return k
}

func TestTheMigrationShortensNothing(t *testing.T) {
	r := seedtest.Rand(t)
	for range 200 {
		before := policyWith()
		for range r.IntN(7) {
			before = before.with(rule{RetentionRule: randomRule(r).RetentionRule})
		}
		shortest := cutoffsBelowLevel8(before)
		for _, it := range allItems() {
			if it.daysUnder(before) < it.daysBy(shortest) {
				t.Fatalf("%+v loses time under %+v", it, before.rules)
			}
		}
	}
}

func TestExposureEnclosesAllThatLosesTime(t *testing.T) {
	r := seedtest.Rand(t)
	for range 400 {
		before := policyWith()
		for range r.IntN(6) {
			before = before.with(randomRule(r))
		}
		after := before.without(func(rule) bool { return r.IntN(5) == 0 })
		for range r.IntN(3) {
			after = after.with(randomRule(r))
		}
		x := expose(before, after)
		for _, it := range allItems() {
			old := it.daysUnder(before)
			next := it.daysUnder(after)
			isEnclosed := x.kinds&it.data != 0 && x.shortest <= next && old <= x.longest && (len(x.sources) == 0 || slices.Contains(x.sources, it.source))
			if next < old && !isEnclosed {
				t.Fatalf("%+v goes from %d to %d days, outside %+v, when %+v becomes %+v", it, old, next, x, before, after)
			}
		}
	}
}

func TestLengtheningNeedsNoSearch(t *testing.T) {
	general := newRule("*", "*", "*", "*", 90)
	before := policyWith(general, newRule("EVENT", "a", "*", "*", 7))
	for _, after := range []policy{policyWith(general), policyWith(general, newRule("EVENT", "a", "*", "*", 30)), before.with(rule{RetentionRule: newRule("ALARM", "*", "*", "*", 900)})} {
		if x := expose(before, after); !x.isEmpty() {
			t.Errorf("%+v exposes %+v", after.rules, x)
		}
	}
}
