package overload

import (
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/codec/coap"
)

func TestMaxAgeSpreadsWithTheStorm(t *testing.T) {
	var s Spread
	now, random := time.Unix(1000, 0), rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		refused  int
		from, to uint32 // the longest Max-Age
	}{{200, 10, 10}, {60_000, 60, 62}, {500_000, 300, 300}, {200, 10, 10}} {
		now = now.Add(mostAge)
		least, most := ^uint32(0), uint32(0)
		for range c.refused {
			m := coap.Message{Options: []coap.Option{s.MaxAge(now, time.Millisecond, random.Uint32())}}
			age, _ := m.Uint(coap.OptMaxAge)
			least, most = min(least, age), max(most, age)
		}
		if least != 2 || most < c.from || most > c.to {
			t.Errorf("%d refused: %d to %d s", c.refused, least, most)
		}
	}
}

func TestLinesTakeTurns(t *testing.T) {
	var q FairQueue[byte, string]
	for _, v := range []string{"a1", "a2", "a3", "b1", "c1", "c2"} {
		q.Push(v[0], v)
	}
	got, _ := q.Pop(func(key byte, _ string) bool { return key == 'c' })
	for v, found := "", true; found; got += v {
		v, found = q.Pop(func(byte, string) bool { return true })
	}
	if got != "c1a1b1c2a2a3" || len(q.lines)+len(q.turns) != 0 {
		t.Errorf("%s, and left are %v", got, q)
	}
}

func TestCommitWindowFollowsTheDisk(t *testing.T) {
	var w CommitWindow
	for _, c := range []struct {
		at            time.Duration
		commits, want int
	}{
		{0, 0, leastCommits},
		{500 * time.Millisecond, 3000, 3000},
		{1100 * time.Millisecond, 1000, 3000},
		{2100 * time.Millisecond, 900, 1000},
		{4100 * time.Millisecond, 0, leastCommits},
	} {
		for range c.commits {
			w.Committed(c.at)
		}
		if got := w.Size(c.at); got != c.want {
			t.Errorf("at %v: %d, want %d", c.at, got, c.want)
		}
	}
}
