package session

import (
	"testing"
	"time"
)

func TestSkipAhead(t *testing.T) {
	day := time.Date(2025, 1, 2, 0, 0, 0, 0, time.UTC)
	const ofDay = 86_400_000 * 64
	for _, c := range []struct {
		name           string
		now            time.Time
		reserved, want uint64 // want 0: the session must be dropped
	}{
		{"an old backup", day, 128, ofDay},
		{"a newer backup gives the same number", day, 1 << 30, ofDay},
		{"a second restore a minute later", day.Add(time.Minute), 128, ofDay + 3_840_000},
		{"the clock is behind an earlier restore", day, ofDay + Block, 0},
		{"the clock was never set", time.Unix(0, 0), 128, 0},
		{"48 bits are used up", day.AddDate(140, 0, 0), 128, 0},
	} {
		s := Session{next: c.reserved, reserved: c.reserved}
		if ok := s.SkipAhead(c.now); ok != (c.want != 0) || ok && (s.next != c.want || s.reserved != c.want) {
			t.Errorf("%s: %t, goes on at %d; want %d", c.name, ok, s.next, c.want)
		}
	}
}
