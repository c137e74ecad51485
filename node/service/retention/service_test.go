package retention

import (
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/service/telemetry"
)

// A rule for a kind of data precedes a rule for all data, and without either the period is Days.
func TestKeep(t *testing.T) {
	now := time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)
	rule := func(data, kind, source string, days int64) platform.RetentionRule {
		return platform.RetentionRule{DataType: data, Type: kind, Fragment: "*", Source: source, MaximumAge: days}
	}
	for _, tc := range []struct {
		name  string
		rules []platform.RetentionRule
		days  [3]int // measurements, events, alarms
		some  int    // rules for some of the data
	}{
		{"none", nil, [3]int{Days, Days, Days}, 0},
		{"all, longer", []platform.RetentionRule{rule("*", "*", "*", 1000)}, [3]int{1000, 1000, 1000}, 0},
		{"a kind", []platform.RetentionRule{rule("EVENT", "*", "*", 800), rule("ALARM", "*", "*", 3)}, [3]int{Days, 800, 3}, 0},
		{"a kind and all", []platform.RetentionRule{rule("*", "*", "*", 60), rule("EVENT", "*", "*", 800), rule("MEASUREMENT", "*", "*", 7)}, [3]int{7, 800, 60}, 0},
		{"some", []platform.RetentionRule{rule("*", "door", "*", 5), rule("EVENT", "*", "17", 5)}, [3]int{Days, Days, Days}, 2},
		{"longer than there was time", []platform.RetentionRule{rule("*", "*", "*", 1_000_000)}, [3]int{-1, -1, -1}, 0},
	} {
		k := policyWith(tc.rules...).cutoffs(now)
		for i, days := range tc.days {
			want := now.AddDate(0, 0, -days).UnixMilli()
			if days < 0 {
				want = 0
			}
			if got := k.All(telemetry.Data(1 << i)); got != want {
				t.Errorf("%s: data %d is kept since %s", tc.name, i, time.UnixMilli(got))
			}
		}
		if len(k.Rules) != tc.some {
			t.Errorf("%s: %+v", tc.name, k.Rules)
		}
	}
}

func TestDefaultHoldsOnlyWithoutARule(t *testing.T) {
	now := time.Date(2026, 12, 18, 12, 0, 0, 0, time.UTC)
	ago := func(days int) int64 { return now.AddDate(0, 0, -days).UnixMilli() }
	k := policyWith([]platform.RetentionRule{
		{DataType: "*", Type: "bill", MaximumAge: 1825}, {DataType: "*", Source: "7", MaximumAge: 3}, {DataType: "EVENT", MaximumAge: 30},
	}...).cutoffs(now)
	for _, c := range []struct {
		data          telemetry.Data
		source        ids.Object
		kind          string
		kept, trusted int // days
	}{
		{telemetry.Measurements, 1, "bill", 1825, 1825}, {telemetry.Measurements, 1, "heat", Days, Days},
		{telemetry.Measurements, 7, "heat", 3, Days}, {telemetry.Events, 1, "heat", 30, 30}, {telemetry.Alarms, 1, "bill", 1825, 1825},
	} {
		ages, report := k.Ages(c.source), &series.Report{Type: c.kind}
		trusted := map[telemetry.Data]int64{
			telemetry.Measurements: ages.Measurement(&series.Shape{Type: c.kind}), telemetry.Events: ages.Event(report), telemetry.Alarms: ages.Alarm(report),
		}[c.data]
		if got := k.Of(c.data, c.source, c.kind, nil); got != ago(c.kept) || trusted != ago(c.trusted) {
			t.Errorf("%+v: kept since %s, trusted since %s", c, time.UnixMilli(got), time.UnixMilli(trusted))
		}
	}
	if k.Oldest(telemetry.AllData) != ago(1825) || k.Oldest(telemetry.Events) != ago(1825) {
		t.Errorf("the oldest data is of %d, the oldest event of %d", k.Oldest(telemetry.AllData), k.Oldest(telemetry.Events))
	}
}

func TestWarnings(t *testing.T) {
	rule := func(id, data, kind, source string, days int64) platform.RetentionRule {
		return platform.RetentionRule{ID: id, DataType: data, Type: kind, Fragment: "*", Source: source, MaximumAge: days}
	}
	others := []platform.RetentionRule{rule("1", "EVENT", "*", "*", 60), rule("2", "*", "*", "7", 1)}
	for r, want := range map[platform.RetentionRule]string{
		rule("9", "MEASUREMENT", "bill", "*", 1825): "",
		rule("9", "EVENT", "door", "*", 30):         "",
		rule("9", "*", "*", "*", 90):                "",
		rule("9", "EVENT", "door", "*", 61):         "",
		rule("9", "EVENT", "*", "*", 59):            "This rule has no effect: rule 1 keeps the same data for 60 days.",
		rule("9", "*", "door", "*", 30):             "This rule has no effect on events: rule 1 keeps the same data for 60 days.",
		rule("9", "ALARM", "c8y_*", "*", 9):         `This rule applies only to the exact name "c8y_*". Patterns and lists are not supported.`,
	} {
		if got := warningOf(policyWith(append(others, r)...), len(others)); got != want {
			t.Errorf("%+v: %q, want %q", r, got, want)
		}
	}
}
