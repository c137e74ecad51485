package data

import (
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

var noon = words.Clock{Now: time.Date(2026, 12, 18, 12, 0, 7, 0, time.UTC), Zone: time.FixedZone("CET", 3600)}

func TestHush(t *testing.T) {
	s := web.RangeUntilNow(1, noon.Now) // 6 h
	for _, c := range []struct {
		state  string
		silent time.Duration
		want   time.Duration // before the present; 0: no hush
	}{{"asleep", 2 * time.Hour, 2 * time.Hour}, {"asleep", time.Minute, 0}, {"awake", 2 * time.Hour, 0}, {"late", 2 * time.Hour, 0}, {"asleep", 20 * time.Hour, noon.Now.Sub(s.From)}} {
		got := asleepSince(&platform.Rhythm{State: c.state, LastContact: platform.Stamp(noon.Now.Add(-c.silent))}, s)
		if c.want == 0 && !got.IsZero() || c.want != 0 && !got.Equal(noon.Now.Add(-c.want)) {
			t.Errorf("%s for %v: %v", c.state, c.silent, got)
		}
	}
}
