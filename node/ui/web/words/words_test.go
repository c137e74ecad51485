package words

import (
	"testing"
	"time"
)

func TestFigures(t *testing.T) {
	for n, want := range map[int64]string{0: "0", 9999: "9999", 10000: "10\u202f000", 102418: "102\u202f418", 1234567: "1\u202f234\u202f567", -101: "−101", -10000: "−10\u202f000"} {
		if got := Number(n); got != want {
			t.Errorf("Number(%d) = %q, want %q", n, got, want)
		}
	}
	if one, two := Count(1, "device"), Count(10000, "device"); one != "1 device" || two != "10\u202f000 devices" {
		t.Errorf("%q, %q", one, two)
	}
}

func TestMoments(t *testing.T) {
	berlin := time.FixedZone("CET", 3600)
	c := Clock{Now: time.Date(2026, 12, 18, 14, 14, 0, 0, berlin), Zone: berlin}
	for at, want := range map[time.Time]string{
		c.Now.Add(18 * time.Minute):      "14:32, in 18 min",
		c.Now.Add(-10 * time.Hour):       "04:14, 10 h ago",
		c.Now.Add(-15 * time.Hour):       "yesterday, 23:14, 15 h ago",
		c.Now.Add(12 * time.Hour):        "tomorrow, 02:14, in 12 h",
		c.Now.Add(-49 * time.Hour):       "Wednesday, 13:14, 2 days ago",
		c.Now.Add(-30 * 24 * time.Hour):  "18 November, 30 days ago",
		c.Now.Add(-400 * 24 * time.Hour): "13 November 2025, 400 days ago",
		c.Now:                            "14:14, now",
	} {
		m := c.Moment(at.UTC())
		if got := m.Text + ", " + m.Since; got != want {
			t.Errorf("%v: %q, want %q", at, got, want)
		}
	}
	if m := c.Moment(c.Now); m.Exact != "2026-12-18T14:14:00+01:00" || m.Title != "Friday, 18 December 2026, 14:14:00 CET" {
		t.Errorf("%+v", m)
	}
	if !(Clock{}).Moment(time.Time{}).Zero() {
		t.Error("the zero time has words")
	}
}

func TestValues(t *testing.T) {
	for v, want := range map[float64]string{
		0: "0", 71: "71", -101: "−101", 9.7: "9.7", 1284.6134: "1284.613", 102418.5: "102\u202f418.5", -0.25: "−0.25", 0.00123456: "0.00123", 1e18: "1e+18", 21.456789: "21.457",
	} {
		if got := Decimal(v); got != want {
			t.Errorf("Decimal(%v) = %q, want %q", v, got, want)
		}
	}
	if a, b, c := Even(412.3555, .0005), Even(7.5, 2.5), Even(-20, 10); a != "412.3555" || b != "7.5" || c != "−20" {
		t.Error(a, b, c)
	}
	if Unit("Cel") != "°C" || Unit("bottles") != "bottles" {
		t.Error(Unit("Cel"), Unit("bottles"))
	}
}

func TestLocalTimes(t *testing.T) {
	c := Clock{Zone: time.FixedZone("CET", 3600)}
	for sentence, want := range map[string]string{
		"Silent since 2027-01-09 23:30 UTC.":     "Silent since 10 Jan 2027, 00:30.",
		"Erased until 2027-01-09T08:00:05.250Z.": "Erased until 9 Jan 2027, 09:00:05.",
		"Lot 2027-13-45 10:00 UTC":               "Lot 2027-13-45 10:00 UTC",
	} {
		if got := c.LocalTimes(sentence); got != want {
			t.Errorf("%q became %q, want %q", sentence, got, want)
		}
	}
}
