package decoders

import (
	"testing"
	"time"
)

func TestValuesQueuedByAClockThatWasAhead(t *testing.T) {
	const years = 730 * 24 * time.Hour
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		due, at, want time.Duration
		waits         bool
	}{
		"due":                 {-time.Second, -time.Hour, -time.Hour, false},
		"retry":               {10 * time.Minute, 0, 0, true},
		"dated by the clock":  {years, years - time.Minute, -time.Minute, false},
		"dated by the device": {years, -time.Hour, -time.Hour, false},
	} {
		due := now.Add(c.due)
		if waits, at := isWaiting(now, due), correctedTime(now, due, now.Add(c.at)).Sub(now); waits != c.waits || at != c.want {
			t.Errorf("%s: waits %t and is dated %v, want %t and %v", name, waits, at, c.waits, c.want)
		}
	}
}
