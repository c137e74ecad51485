package web

import (
	"testing"
	"time"
)

func TestAFieldWithAUnitTakesADuration(t *testing.T) {
	for _, c := range []struct {
		text string
		unit time.Duration
		want string
	}{
		{"2 hours", time.Second, "7200"}, {"30 s", time.Millisecond, "30000"}, {"2 weeks", Day, "14"},
		{"500 ms", time.Second, "0.5"}, {"30", time.Millisecond, "30"}, {"1 year", Day, "1 year"},
		{"", time.Second, ""}, {"5m", 0, "5m"},
	} {
		if got := InUnit(c.text, c.unit); got != c.want {
			t.Errorf("%q in units of %v is %q, want %q", c.text, c.unit, got, c.want)
		}
	}
}
