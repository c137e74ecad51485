package owner

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
)

func TestYieldToDevices(t *testing.T) {
	const atMost = 2 * time.Second
	for name, c := range map[string]struct {
		overloadedFor, cancelAfter, want time.Duration
	}{
		"nothing waits":          {0, time.Hour, 0},
		"the backlog clears":     {500 * time.Millisecond, time.Hour, 500 * time.Millisecond},
		"the load lasts":         {time.Hour, time.Hour, atMost},
		"the work ends meantime": {time.Hour, 250 * time.Millisecond, 250 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			d := NewDoor(Options{Env: &endpoint.Env{Shards: 1, Backlog: func() int {
				if time.Since(began) < c.overloadedFor {
					return overload.PostponeReads
				}
				return overload.PostponeReads - 1
			}}})
			ctx, cancel := context.WithTimeout(t.Context(), c.cancelAfter)
			defer cancel()
			if goOn := d.YieldToDevices(ctx, atMost); time.Since(began) != c.want || goOn != (c.cancelAfter > atMost) {
				t.Errorf("%s: %t after %v, want %v", name, goOn, time.Since(began), c.want)
			}
		})
	}
}
