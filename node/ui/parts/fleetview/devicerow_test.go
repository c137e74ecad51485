package fleetview

import (
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

func TestStripOfHours(t *testing.T) {
	now := time.Date(2026, 12, 18, 14, 14, 0, 0, time.UTC)
	d := api.FoundDevice{State: "late", Since: now.Add(-10 * time.Hour), Hours: "010001000100000000000000"}
	s := newCheckInStrip(&d, now)
	if s.Means != "The device sent messages in 3 of the last 24 hours" ||
		s.Heard != "M5 6H9M25 6H29M45 6H49" || s.Missed != "M65.75 .75h2.5v10.5h-2.5z" ||
		s.Next != "" || s.Silent != "M0 6H4M10 6H24M30 6H44M50 6H64M70 6H119" {
		t.Errorf("%+v", s)
	}
	d = api.FoundDevice{State: "asleep", Next: now.Add(51 * time.Minute), Hours: strings.Repeat("1", 24)}
	if s := newCheckInStrip(&d, now); s.Next != "M127.5 .5h3v11h-3z" || s.Silent != "" || s.Missed != "" {
		t.Errorf("%+v", s)
	}
	if s := newCheckInStrip(&api.FoundDevice{State: "neverSeen"}, now); s != (checkInStrip{}) {
		t.Errorf("%+v", s)
	}
}

func TestRhythmInWords(t *testing.T) {
	c := words.Clock{Now: time.Date(2026, 12, 18, 14, 14, 0, 0, time.UTC)}
	at := c.Now.Add(18 * time.Minute)
	for state, want := range map[string]string{
		"asleep": "next about 14:32", "awake": "for another in 18 min", "late": "since 14:32, in 18 min",
		"lost": "last heard 14:32", "neverSeen": "added 14:32", "suspended": "since 14:32",
	} {
		r := NewStateCell(&api.FoundDevice{State: state, Since: at, Next: at, AwakeUntil: at, LastContact: at}, c)
		text := ""
		for _, p := range r.Says {
			time := p.At.Text
			if p.As != web.AsTime {
				time = p.At.Since
			}
			text += p.Before + time + p.After
		}
		if text != want || r.State.Word == "" {
			t.Errorf("%s: %q, want %q", state, text, want)
		}
	}
}
