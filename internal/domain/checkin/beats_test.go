package checkin

import (
	"bytes"
	"encoding/hex"
	"errors"
	"testing"
	"time"
)

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

// call is a message, some time after the one before it.
type call struct {
	after  time.Duration
	window time.Duration
}

// heard are the beats of a device that said something at noon and then made the calls,
// and when the last one was. It is lost after a day.
func heard(calls ...call) (b Beats, last time.Time) {
	b.Heard(time.Time{}, noon, 0, 0)
	last = noon
	for _, c := range calls {
		now := last.Add(c.after)
		b.Heard(last, now, c.window, 24*time.Hour)
		last = now
	}
	return b, last
}

// every makes n calls of a device that listens for 93 s.
func every(gap time.Duration, n int) (list []call) {
	for range n {
		list = append(list, call{gap, leastSilence})
	}
	return list
}

func TestUsual(t *testing.T) {
	const window = leastSilence
	for name, c := range map[string]struct {
		calls  []call
		median time.Duration
		steady bool
	}{
		"nothing":                {nil, 0, false},
		"two gaps":               {every(4*time.Hour, 2), 0, false},
		"three gaps":             {every(4*time.Hour, 3), 4 * time.Hour, true},
		"a day":                  {every(24*time.Hour, 3), 24 * time.Hour, true},
		"even number":            {[]call{{time.Hour, window}, {time.Hour, window}, {2 * time.Hour, window}, {2 * time.Hour, window}}, 90 * time.Minute, true},
		"the last five count":    {append(every(time.Hour, 5), every(4*time.Hour, 5)...), 4 * time.Hour, true},
		"threefold":              {append(every(time.Hour, 3), every(3*time.Hour, 1)...), time.Hour, true},
		"more than threefold":    {append(every(time.Hour, 3), every(4*time.Hour, 1)...), time.Hour, false},
		"awake for a while":      {[]call{{time.Hour, window}, {time.Minute, window}, {time.Minute, window}, {58 * time.Minute, window}, {time.Hour, window}}, time.Hour, true},
		"never sleeps":           {[]call{{5 * time.Minute, 0}, {time.Minute, 0}, {4 * time.Minute, 0}, {5 * time.Minute, 0}}, 5 * time.Minute, true},
		"speaks all the time":    {[]call{{time.Minute, 0}, {time.Minute, 0}, {time.Minute, 0}, {time.Minute, 0}}, 0, false},
		"lost meanwhile":         {append(every(4*time.Hour, 3), call{30 * time.Hour, window}), 4 * time.Hour, true},
		"the clock goes back":    {append(every(4*time.Hour, 3), call{-time.Hour, window}), 4 * time.Hour, true},
		"the rest of a second":   {every(4*time.Hour+900*time.Millisecond, 3), 4 * time.Hour, true},
		"a window of 10 seconds": {[]call{{time.Minute, 10 * time.Second}, {time.Minute, 10 * time.Second}, {time.Minute, 10 * time.Second}}, time.Minute, true},
	} {
		b, _ := heard(c.calls...)
		if median, steady := b.Usual(); median != c.median || steady != c.steady {
			t.Errorf("%s: %v, %v", name, median, steady)
		}
	}
}

// A gap loses at most a thousandth, and keeps its order.
func TestGaps(t *testing.T) {
	before := gap(0)
	for seconds := int64(1); seconds < 400*86400; seconds += 1 + seconds/700 {
		g := gapOf(seconds)
		if lost := seconds - int64(g.duration()/time.Second); g != gapMost && (lost < 0 || lost > seconds/1000) || g < before || g > gapMost {
			t.Fatalf("%d s became %v, behind %v", seconds, g.duration(), before.duration())
		}
		before = g
	}
	if before != gapMost {
		t.Errorf("the longest gap is %v", before.duration())
	}
}

func TestBeatsBothWaysAndCut(t *testing.T) {
	long, _ := heard(append(every(4*time.Hour, 5), call{90 * time.Second, leastSilence}, call{90 * time.Second, leastSilence})...)
	for name, c := range map[string]struct {
		beats Beats
		hex   string
	}{
		"first message": {Beats{hours: 1}, "01000000000000000000000000"},
		"five gaps":     {long, "114c213084c2130804445308b401"},
		"all bits":      {Beats{[GapsKept]gap{gapMost, 1, gapMost, 1, gapMost}, maxBegan, hoursMask}, "ff0007fff0007fff3fffffffff7f"},
	} {
		raw := c.beats.Append([]byte{0xee})[1:]
		if got := hex.EncodeToString(raw); got != c.hex {
			t.Errorf("%s: %s, want %s", name, got, c.hex)
		}
		var got Beats
		if n, err := got.Parse(append(bytes.Clone(raw), 1, 2)); err != nil || n != len(raw) || got != c.beats {
			t.Errorf("%s: %+v, %d, %v", name, got, n, err)
		}
		for n := range raw {
			if _, err := got.Parse(raw[:n]); !errors.Is(err, ErrBeats) {
				t.Errorf("%s cut at %d: %v", name, n, err)
			}
		}
		if len(raw) > 14 {
			t.Errorf("%s takes %d bytes", name, len(raw))
		}
	}
}

func FuzzParse(f *testing.F) {
	b, _ := heard(every(time.Hour, 5)...)
	f.Add(b.Append(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		var b, again Beats
		if _, err := b.Parse(data); err != nil {
			return
		}
		if _, err := again.Parse(b.Append(nil)); err != nil || again != b {
			t.Fatalf("%x: %+v, %+v, %v", data, b, again, err)
		}
		b.Usual()
	})
}
