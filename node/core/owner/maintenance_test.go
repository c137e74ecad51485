package owner

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/util/timing"
)

// storeGate leads every shard, and commits each write at once.
type storeGate struct {
	Gate
	store storetest.Store
}

func (*storeGate) Leads(ids.Shard) bool { return true }

func (g *storeGate) Do(shard ids.Shard, f func(time.Time, *endpoint.Shard, *endpoint.Effects), _ func(error)) error {
	var fx endpoint.Effects
	f(time.Now(), nil, &fx)
	g.store.Apply(shard, &fx.Batch)
	for _, reply := range fx.Replies {
		reply(nil)
	}
	return nil
}

func (g *storeGate) newDoor() *Door {
	env := &endpoint.Env{Shards: 1, State: &g.store}
	d := NewDoor(Options{Env: env, Logger: slog.New(slog.DiscardHandler)})
	d.Open(g)
	return d
}

func TestMaintenanceResumesAfterARestart(t *testing.T) {
	const want = "512:0101ff00 488: "
	synctest.Test(t, func(t *testing.T) {
		g, got := new(storeGate), ""
		for n := range 1000 {
			g.store.Put(0, wire.ClassOnce, []byte{byte(n >> 8), byte(n)}, nil)
		}
		for _, uptime := range []time.Duration{25 * time.Second, time.Minute} {
			ctx, cancel := context.WithTimeout(t.Context(), uptime)
			swept := 0
			g.newDoor().NewMaintenance(Task{Name: "test", Every: time.Hour}, func(ctx context.Context, at Here) error {
				return Sweep(ctx, &g.store, at.Shard(), wire.ClassOnce, func(records []ScannedRecord) error {
					if timing.Sleep(ctx, 10*time.Second) {
						swept += len(records)
					}
					return ctx.Err()
				})
			}).Run(ctx)
			cancel()
			position, _, _ := g.store.Get(0, wire.ClassMeta, []byte("maintenance test"), nil)
			got += fmt.Sprintf("%d:%x ", swept, position)
		}
		if got != want {
			t.Errorf("the records swept and the positions are %q, want %q", got, want)
		}
	})
}

func TestMaintenanceLagsUntilItSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, began := new(storeGate).newDoor(), time.Now()
		go d.NewMaintenance(Task{Name: "test", Every: time.Hour}, func(context.Context, Here) error {
			if time.Since(began) < 3*time.Hour {
				return errors.New("broken")
			}
			return nil
		}).Run(t.Context())
		for _, want := range []time.Duration{125 * time.Minute, 0} {
			if <-time.After(125 * time.Minute); d.MaintenanceLags()["test"] != want {
				t.Errorf("the lags are %v, want %v", d.MaintenanceLags(), want)
			}
		}
	})
}
