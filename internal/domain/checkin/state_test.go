package checkin

import (
	"testing"
	"time"
)

func TestAt(t *testing.T) {
	const hour = time.Hour
	steady, last := heard(every(4*hour, 4)...)
	meter := Facts{Beats: steady, Last: last, Lifetime: 24 * hour, Silence: 24*hour + 2*time.Minute, Window: leastSilence}
	with := func(change func(*Facts)) Facts {
		f := meter
		change(&f)
		return f
	}
	few, fewLast := heard(every(4*hour, 2)...)
	wild, wildLast := heard(append(every(hour, 3), every(4*hour, 1)...)...)
	long, longLast := heard(append(every(4*hour, 4), call{time.Minute, leastSilence})...)
	busy := append(every(10*time.Minute, 4), every(time.Minute, 15)...)
	awake, awakeLast := heard(busy...)
	at := func(d time.Duration) time.Time { return last.Add(d) }
	lost := at(24*hour + 2*time.Minute)
	for name, c := range map[string]struct {
		facts Facts
		now   time.Duration // after the last message
		want  View
	}{
		"awake":        {meter, 50 * time.Second, View{State: Awake, Since: last, AwakeUntil: at(leastSilence), Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"asleep":       {meter, hour, View{State: Asleep, Since: at(leastSilence), Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"a tenth over": {meter, 4*hour + 24*time.Minute, View{State: Asleep, Since: at(leastSilence), Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"late":         {meter, 4*hour + 25*time.Minute, View{State: Late, Since: at(4 * hour), Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"lost":         {meter, 25 * hour, View{State: Lost, Since: lost, LostAt: lost, Usual: 4 * hour, Regular: true}},
		"never lost":   {with(func(f *Facts) { f.Silence = 0 }), 1000 * hour, View{State: Late, Since: at(4 * hour), Next: at(4 * hour), Usual: 4 * hour, Regular: true}},
		"nobody heard it": {with(func(f *Facts) {
			f.Defer = func(_, t time.Time) time.Time { return t.Add(3 * hour) }
		}), 5 * hour, View{State: Asleep, Since: at(leastSilence), Next: at(4 * hour), LostAt: lost.Add(3 * hour), Usual: 4 * hour, Regular: true}},
		"a request was lost": {with(func(f *Facts) { f.Unreachable = true }), time.Second, View{State: Asleep, Since: last, Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"always on":          {with(func(f *Facts) { f.Window = 0 }), hour, View{State: AlwaysOn, Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"always on, late":    {with(func(f *Facts) { f.Window = 0 }), 5 * hour, View{State: Late, Since: at(4 * hour), Next: at(4 * hour), LostAt: lost, Usual: 4 * hour, Regular: true}},
		"suspended":          {with(func(f *Facts) { f.Suspended = true }), hour, View{State: Suspended}},
		"signed off":         {with(func(f *Facts) { f.SignedOff = true }), 1000 * hour, View{State: SignedOff, Since: last}},
		"never seen":         {Facts{Lifetime: hour, Silence: hour}, hour, View{State: NeverSeen}},

		// Two gaps are too few: the lifetime counts.
		"few gaps": {with(func(f *Facts) { f.Beats, f.Last = few, fewLast }), hour, View{State: Asleep, Since: fewLast.Add(leastSilence), Next: fewLast.Add(24 * hour), LostAt: fewLast.Add(24*hour + 2*time.Minute), Usual: 24 * hour}},
		"no end":   {Facts{Beats: few, Last: fewLast, Window: leastSilence}, hour, View{State: Asleep, Since: fewLast.Add(leastSilence)}},
		// Nobody can tell when it comes, so it is never late.
		"no rhythm": {with(func(f *Facts) { f.Beats, f.Last = wild, wildLast }), 20 * hour, View{State: Asleep, Since: wildLast.Add(leastSilence), LostAt: wildLast.Add(24*hour + 2*time.Minute), Irregular: true}},

		// The rhythm is that of check-ins, not of the last message of each.
		"second message":           {with(func(f *Facts) { f.Beats, f.Last = long, longLast }), hour, View{State: Asleep, Since: longLast.Add(leastSilence), Next: longLast.Add(4*hour - time.Minute), LostAt: longLast.Add(24*hour + 2*time.Minute), Usual: 4 * hour, Regular: true}},
		"awake longer than asleep": {with(func(f *Facts) { f.Beats, f.Last = awake, awakeLast }), time.Second, View{State: Awake, Since: awakeLast.Add(-15 * time.Minute), AwakeUntil: awakeLast.Add(leastSilence), Next: awakeLast.Add(10 * time.Minute), LostAt: awakeLast.Add(24*hour + 2*time.Minute), Usual: 10 * time.Minute, Regular: true}},
	} {
		if got := At(&c.facts, c.facts.Last.Add(c.now)); got != c.want {
			t.Errorf("%s:\n got %+v\nwant %+v", name, got, c.want)
		}
	}
}

// The least tolerance is two minutes.
func TestShortGaps(t *testing.T) {
	b, last := heard(every(5*time.Minute, 3)...)
	f := Facts{Beats: b, Last: last, Window: leastSilence}
	for after, want := range map[time.Duration]State{7 * time.Minute: Asleep, 7*time.Minute + time.Second: Late} {
		if got := At(&f, last.Add(after)).State; got != want {
			t.Errorf("after %v: %s", after, got)
		}
	}
}

func TestHours(t *testing.T) {
	b, last := heard(every(4*time.Hour, 3)...) // at 12, 16, 20 and 0 o'clock
	f := Facts{Beats: b, Last: last}
	for later, want := range map[time.Duration]string{
		0:                                  "...........1...1...1...1",
		59 * time.Minute:                   "...........1...1...1...1",
		3*time.Hour + 10*time.Minute:       "........1...1...1...1...",
		23 * time.Hour:                     "1.......................",
		24 * time.Hour:                     "........................",
		1000 * time.Hour:                   "........................",
		-2*time.Hour + 10*time.Millisecond: "...........1...1...1...1",
	} {
		got := ""
		hours := f.Hours(last.Add(later))
		for _, h := range hours {
			got += map[bool]string{true: "1", false: "."}[h.Heard]
		}
		if got != want {
			t.Errorf("%v later: %s", later, got)
		}
		if newest := hours[23].From; newest.After(last.Add(later)) || last.Add(later).Sub(newest) >= time.Hour || hours[0].From != newest.Add(-23*time.Hour) {
			t.Errorf("%v later: from %v to %v", later, hours[0].From, newest)
		}
	}
	if hours := (&Facts{}).Hours(noon); hours != nil {
		t.Error(hours)
	}
}

func TestMissedAt(t *testing.T) {
	last := time.UnixMilli(1_800_000_000_000)
	for _, c := range []struct {
		facts Facts
		after time.Duration // 0: never
	}{
		{Facts{Last: last, Lifetime: time.Hour, Silence: 2 * time.Hour}, 66 * time.Minute},
		{Facts{Last: last, Lifetime: time.Hour, Silence: 62 * time.Minute}, 62 * time.Minute},
		{Facts{Last: last, Silence: time.Hour}, time.Hour},
		{Facts{Last: last}, 0},
		{Facts{Lifetime: time.Hour}, 0},
	} {
		if at := c.facts.MissedAt(); at.IsZero() != (c.after == 0) || c.after != 0 && at.Sub(last) != c.after {
			t.Errorf("%+v is missed at %v", c.facts, at)
		}
	}
}
