package series

import (
	"math"
	"testing"
	"time"
)

func TestIntervals(t *testing.T) {
	at := time.Date(2026, 8, 19, 14, 47, 33, 5e8, time.FixedZone("", 7200)) // a Wednesday
	for text, want := range map[string]string{
		"1s": "2026-08-19T12:47:33Z", "25m": "2026-08-19T12:45:00Z", "1h": "2026-08-19T12:00:00Z", "1d": "2026-08-19T00:00:00Z",
		"1w": "2026-08-17T00:00:00Z", "1M": "2026-08-01T00:00:00Z", "1q": "2026-07-01T00:00:00Z", "1y": "2026-01-01T00:00:00Z", "10y": "2020-01-01T00:00:00Z",
	} {
		i, err := ParseInterval(text)
		if err != nil || i.Start(at).Format(time.RFC3339) != want {
			t.Errorf("%s: from %v, %v; want %s", text, i.Start(at), err, want)
		}
		before := i.Start(at).Add(-time.Nanosecond)
		if !i.Start(before).Before(i.Start(at)) || !i.Start(i.Start(at)).Equal(i.Start(at)) {
			t.Errorf("%s: %v does not begin an interval", text, i.Start(at))
		}
	}
	for _, text := range []string{"", "m", "0m", "-1m", "1.5h", "5x", "1 h", "99999999999999999999d"} {
		if i, err := ParseInterval(text); err == nil {
			t.Errorf("%q is read as %v", text, i)
		}
	}
	if i := (Interval{7, 'd'}); i.Start(time.Unix(-5, 0)).Unix() != -7*86400 {
		t.Error("before 1970: ", i.Start(time.Unix(-5, 0)))
	}
}

func TestAggregates(t *testing.T) {
	var a Aggregate
	for _, text := range []string{"2", "4", "4", "4", "5", "5", "7", "9"} {
		a.Add(number(t, text))
	}
	for f, want := range map[Function]string{"min": "2", "max": "9", "avg": "5", "sum": "40", "count": "8", "stdDevPop": "2", "stdDevSamp": "2.138089935299395"} {
		if n, ok := a.Value(f); !ok || n.String() != want {
			t.Errorf("%s: %v, want %s", f, n, want)
		}
	}
	var tenths Aggregate
	for range 10 {
		tenths.Add(number(t, "0.1"))
	}
	if n, _ := tenths.Value("sum"); n != Int(1) {
		t.Errorf("ten tenths are %v", n)
	}
	var dial Aggregate // its mean happens to fit into 32 bits
	dial.Add(number(t, "1234567"))
	dial.Add(number(t, "1234567.25"))
	if n, _ := dial.Value("avg"); n.String() != "1234567.125" {
		t.Errorf("the mean is %v, want 1234567.125", n)
	}
	var one Aggregate
	one.Add(Int(3))
	if n, ok := one.Value("stdDevSamp"); ok {
		t.Errorf("the deviation of one value is %v", n)
	}
	if n, ok := new(Aggregate).Value("avg"); ok {
		t.Errorf("the mean of nothing is %v", n)
	}
}

func TestASumThatOverflowsKeepsItsSign(t *testing.T) {
	for text, want := range map[string]float64{"1.5e308": math.MaxFloat64, "-1.5e308": -math.MaxFloat64} {
		var a Aggregate
		a.Add(number(t, text))
		a.Add(number(t, text))
		if sum, ok := a.Value("sum"); !ok || sum.Float64() != want {
			t.Errorf("twice %s is %v, want %v", text, sum, want)
		}
	}
}
