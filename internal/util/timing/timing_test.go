package timing

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleepEndsWithWhatComesFirst(t *testing.T) {
	for name, c := range map[string]struct {
		timeout, wake, took time.Duration
		goesOn              bool
	}{
		"the time":    {time.Hour, time.Hour, time.Minute, true},
		"the signal":  {time.Hour, time.Second, time.Second, true},
		"the context": {time.Second, time.Hour, time.Second, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
			defer cancel()
			began, wake := time.Now(), make(chan struct{})
			defer time.AfterFunc(c.wake, func() { close(wake) }).Stop()
			if goesOn := SleepOrWake(ctx, time.Minute, wake); goesOn != c.goesOn || time.Since(began) != c.took {
				t.Errorf("%s: %t after %v", name, goesOn, time.Since(began))
			}
		})
	}
}

func TestMinAndMax(t *testing.T) {
	first, second := time.Time{}, time.Unix(1, 0)
	for _, pair := range [][2]time.Time{{first, second}, {second, first}} {
		if a, b := Min(pair[0], pair[1]), Max(pair[0], pair[1]); !a.Equal(first) || !b.Equal(second) {
			t.Errorf("%v: %v, %v", pair, a, b)
		}
	}
}

func TestTicksEndWithTheChannelOrTheLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		var got []time.Duration
		for now := range Ticks(ctx.Done(), time.Second) {
			got = append(got, now.Sub(began))
		}
		for now := range NowAndTicks(ctx.Done(), time.Second) {
			got = append(got, now.Sub(began))
		}
		for now := range Ticks(nil, time.Second) {
			got = append(got, now.Sub(began))
			break
		}
		want := []time.Duration{time.Second, 2 * time.Second, 2500 * time.Millisecond, 3500 * time.Millisecond}
		if !slices.Equal(got, want) {
			t.Errorf("the ticks came after %v, want %v", got, want)
		}
	})
}
