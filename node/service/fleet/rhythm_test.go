package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
	"dormouse/node/api"
)

// makeRegularSleeper sets up a sleeping device that checked in every 4 h, the last time half an
// hour ago.
func makeRegularSleeper(r *endpoint.Registration, c *endpoint.Contact) {
	r.Queue, c.Queue, r.Lifetime, c.Lifetime = true, true, 86400, 86400
	last := c.LastContact.Add(-30*time.Minute - 20*time.Hour)
	for range 5 {
		now := last.Add(4 * time.Hour)
		c.Beats.Heard(last, now, 93*time.Second, 0)
		last = now
	}
	c.LastContact, c.LastUpdate = last, last
}

func TestRhythm(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		ctx := context.Background()
		sleeper := n.device("sleeper", makeRegularSleeper).Object()
		for range 2 {
			if _, err := n.CreateOperation(ctx, platform.NewOperation{Device: sleeper, Text: "read /3"}, api.IdempotencyKey{}); err != nil {
				t.Fatal(err)
			}
		}
		got, err := n.Rhythm(ctx, sleeper)
		const want = `{"state":"asleep","since":"2026-11-01T11:31:33.000Z","lastContact":"2026-11-01T11:30:00.000Z","next":"2026-11-01T15:30:00.000Z","regular":true,"usual":14400,"lostAt":"2026-11-02T11:32:00.000Z","hours":`
		if text := string(platform.Encode(got)); err != nil || !strings.HasPrefix(text, want) || !strings.HasSuffix(text, `],"waiting":2,"connection":{"transport":"UDP",`+noTraffic+`}}`) {
			t.Errorf("%s, %v", text, err)
		}
		if len(got.Hours) != 24 || !got.Hours[22].Heard || got.Hours[23].Heard {
			t.Errorf("%v", got.Hours)
		}
		list, err := n.Operations(ctx, api.OperationFilter{Device: sleeper, HasDevice: true}, api.Page{Size: 10})
		for i, op := range list.Items {
			if w := op.Waiting; w.Position != i+1 || !w.Until.Equal(got.Next.Time) {
				t.Errorf("operation %d: %+v", i, w)
			}
		}
		if err != nil || len(list.Items) != 2 {
			t.Error(len(list.Items), err)
		}
		for name, c := range map[string]struct {
			change func(*endpoint.Registration, *endpoint.Contact)
			state  checkin.State
		}{
			"never": {func(r *endpoint.Registration, c *endpoint.Contact) {
				r.Registered, c.Registered, c.LastContact, c.LastUpdate = false, false, time.Time{}, time.Time{}
			}, checkin.NeverSeen},
			"suspended": {func(_ *endpoint.Registration, c *endpoint.Contact) { c.Suspended = true }, checkin.Suspended},
			// Its settings say how long it may be silent.
			"own interval": {func(r *endpoint.Registration, c *endpoint.Contact) {
				makeRegularSleeper(r, c)
				r.Settings.Interval = 20
			}, checkin.Lost},
		} {
			got, err := n.Rhythm(ctx, n.device(name, c.change).Object())
			if err != nil || got.State != string(c.state) || name == "never" && !got.Since.Equal(begin) {
				t.Errorf("%s: %+v, %v", name, got, err)
			}
		}
		if _, err := n.Rhythm(ctx, 4711); !errors.Is(err, api.ErrNotFound) {
			t.Error(err)
		}
	})
}
