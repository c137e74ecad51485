package reading

import (
	"testing"
	"time"
)

func TestClockTellsAWrongClockFromLateUploads(t *testing.T) {
	type message struct {
		arrival, stamp float64 // in seconds
		path, value    uint16
	}
	const days2 = 2 * 86400
	for name, c := range map[string]struct {
		messages []message
		lag      float64
		stopped  bool
	}{
		"one old reading":         {[]message{{0, -days2, 1, 1}}, 0, false},
		"slow":                    {[]message{{0, -days2, 1, 1}, {60, 60 - days2, 1, 1}}, days2, false},
		"slow, with jitter":       {[]message{{3, -days2, 1, 1}, {60, 60 - days2, 1, 1}}, days2, false},
		"slow, in quick messages": {[]message{{0, -99, 1, 1}, {0.5, -98.5, 1, 1}, {1, -98, 1, 1}}, 99, false},
		"slow, then a late one":   {[]message{{0, -600, 1, 1}, {60, -540, 1, 1}, {9000, -480, 1, 1}}, 600, false},
		"slow, then set":          {[]message{{0, -600, 1, 1}, {60, -540, 1, 1}, {120, 120, 1, 1}}, 0, false},
		"falls further behind":    {[]message{{0, -600, 1, 1}, {60, -540, 1, 1}, {120, -4080, 1, 1}, {180, -4020, 1, 1}}, 4200, false},
		"a buffer is emptied":     {[]message{{0, -days2, 1, 1}, {2, 900 - days2, 1, 2}, {4, 1800 - days2, 1, 3}}, 0, false},
		"newest first":            {[]message{{0, -600, 1, 1}, {2, -602, 1, 2}, {4, -604, 1, 3}}, 0, false},
		"daily uploads":           {[]message{{0, -1800, 1, 1}, {86400, 84600, 1, 2}, {days2, days2 - 1800, 1, 3}}, 0, false},
		"stopped":                 {[]message{{0, -600, 1, 1}, {60, -600, 1, 1}, {120, -600, 1, 2}, {180, -600, 1, 2}}, 780, true},
		"stopped, two resources":  {[]message{{0, -600, 1, 1}, {1, -600, 2, 1}, {60, -600, 1, 2}, {61, -600, 2, 1}, {120, -600, 1, 3}}, 720, true},
		"a correction":            {[]message{{0, -600, 1, 1}, {60, -600, 1, 2}}, 0, false},
		"repetitions":             {[]message{{0, -600, 1, 1}, {60, -600, 1, 1}, {120, -600, 1, 1}}, 0, false},
		"one moment in parts":     {[]message{{0, -600, 1, 1}, {2, -600, 2, 2}, {4, -600, 3, 3}}, 0, false},
	} {
		start := time.Date(2027, 1, 1, 0, 0, 7, 0, time.UTC).UnixNano()
		var clock Clock
		var last Time
		for _, m := range c.messages {
			last = Time{Stamp: start + int64(m.stamp*1e9), Arrival: start + int64(m.arrival*1e9)}
			clock = clock.After(last, Digest{m.path, m.value})
		}
		lag := time.Duration(clock.Correct(last).Lag).Seconds()
		if lag != c.lag || clock.standsStillAt(last.Stamp) != c.stopped {
			t.Errorf("%s: the lag is %v s, want %v s; %+v", name, lag, c.lag, clock)
		}
		stored := clock.Append(nil)
		parsed, n, err := ParseClock(stored)
		if parsed != clock || n != len(stored) || err != nil {
			t.Errorf("%s: %x is parsed as %+v, %v", name, stored, parsed, err)
		}
		for n := range stored {
			if _, _, err := ParseClock(stored[:n]); err == nil {
				t.Errorf("%s: %d bytes of %x are accepted", name, n, stored)
			}
		}
	}
}
