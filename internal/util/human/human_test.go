package human

import (
	"flag"
	"strings"
	"testing"
	"time"
)

func TestFormats(t *testing.T) {
	for _, c := range [][2]string{
		{Count(1, "device"), "1 device"}, {Count(0, "device"), "0 devices"},
		{Bytes(0), "0 B"}, {Bytes(999), "999 B"}, {Bytes(1000), "1.0 kB"}, {Bytes(1234), "1.2 kB"}, {Bytes(9960), "10 kB"},
		{Bytes(999_499), "999 kB"}, {Bytes(999_500), "1.0 MB"}, {Bytes(999_999), "1.0 MB"}, {Bytes(5e15), "5.0 PB"}, {Bytes(-1), "0 B"},
		{And(nil), ""}, {And([]string{"a", "b", "c"}), "a, b and c"}, {Or([]string{"a", "b"}), "a or b"},
		{Clip("äöü", 3), "äöü"}, {Clip("äöü", 2), "äö…"}, {ClipBytes("äöü", 6), "äöü"}, {ClipBytes("äöü", 3), "ä…"},
		{Truncate("äöü", 6), "äöü"}, {Truncate("äöü", 5), "äö"},
		{Duration(118 * time.Millisecond), "118 ms"}, {Duration(119 * time.Second), "119 s"}, {Duration(-18 * time.Minute), "18 min"},
		{Duration(200 * time.Minute), "3 h 20 min"}, {Duration(4 * time.Hour), "4 h"}, {Duration(26 * time.Hour), "26 h"},
		{Duration(5 * day), "5 days"},
		{ExactDuration(90 * time.Minute), "90 minutes"}, {ExactDuration(day), "1 day"}, {ExactDuration(0), "0 seconds"},
		{ExactDuration(1500 * time.Millisecond), "1.5 seconds"}, {RoughDuration(47*time.Hour + time.Minute), "47 hours"},
		{SingleUnitDuration(90 * time.Minute), "90m"}, {SingleUnitDuration(day), "1d"},
		{CompactDuration(3 * day), "72h"}, {CompactDuration(90 * time.Minute), "1h30m"},
		{StoredDuration(3 * day), "3d"}, {StoredDuration(day), "24h"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestParseDuration(t *testing.T) {
	for want, texts := range map[time.Duration][]string{
		0:                       {"0", "0s", "-0", "-0s", " 0 min "},
		1500 * time.Microsecond: {"1.5ms", "1500µs", "1500us", "1500000ns"},
		30 * time.Minute:        {"30m", "30 min", "30\u00a0Minutes", "+30m", ".5h", "1800s"},
		90 * time.Minute:        {"1h30m", "1h 30m", "1.5 hours", "1 hour and 30 minutes", "1 hr, 30 mins", "1H30m"},
		36 * time.Hour:          {"1d12h", "1.5d", "1 day 12 h"},
		7 * day:                 {"7d", "1 week", "1w", "168h"},
	} {
		for _, text := range texts {
			got, err := ParseDuration(text)
			if got != want || err != nil {
				t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
			}
		}
	}
}

func TestParseDurationNamesTheCause(t *testing.T) {
	for cause, texts := range map[string][]string{
		"a number and a unit": {"", "-", "soon", "1h and", "1h,", "1h-5m"},
		"needs a unit":        {"30", "1h 30", "1 000 s", "1:30"},
		"comma is ambiguous":  {"1,5 h", "1,000s"},
		"vary in length":      {"1 month", "2y", "3 Years"},
		"minutes or months":   {"1M"},
		"is unknown":          {"3 fortnights"},
		"must come before":    {"1h30d"},
		"not be negative":     {"-1s"},
		"too long":            {"99999999999w", "200000d", "100000d 100000d"},
	} {
		for _, text := range texts {
			_, err := ParseDuration(text)
			if err == nil || !strings.Contains(err.Error(), cause) {
				t.Errorf("%q: got %v, want an error with %q", text, err, cause)
			}
		}
	}
}

func TestNormalizeDuration(t *testing.T) {
	for typed, want := range map[string]string{
		"90m": "90m", "1d": "1d", "soon": "soon", "": "", "30 min": "30m", "1 day": "24h", "1 week": "7d", "1d12h": "36h",
	} {
		got := NormalizeDuration(typed)
		if got != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}

func TestDurationFlag(t *testing.T) {
	var wait, timeout time.Duration
	flags := flag.NewFlagSet("test", flag.ContinueOnError)
	flags.Var(DurationFlag(&wait, 0), "wait", "")
	flags.Var(DurationFlag(&timeout, time.Minute), "timeout", "")
	err := flags.Parse([]string{"--wait", "2 days"})
	if err != nil || wait != 2*day || timeout != time.Minute {
		t.Errorf("got %v, %v, %v", wait, timeout, err)
	}
}
