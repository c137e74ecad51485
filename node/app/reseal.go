package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// resealLongestPause is between two passes while other nodes have secrets under the old key.
const resealLongestPause = 5 * time.Minute

// resealAll makes one pass over all shards, also behind one that fails. It returns the first
// error; without one, this node has no secret under an older key.
func (a *App) resealAll(ctx context.Context) (count int, first error) {
	add := func(n int, err error) { count, first = count+n, cmp.Or(first, err) }
	for shard := range ids.Shard(a.env.Shards) {
		if ctx.Err() != nil {
			return count, ctx.Err()
		}
		for _, class := range client.SealedClasses {
			add(a.resealClass(ctx, shard, class))
		}
		add(a.resealOperations(ctx, shard))
		add(a.jobs.Reseal(ctx, shard))
		add(a.connector.Reseal(shard))
	}
	tenants, err := a.allTenants()
	if err != nil {
		return count, err
	}
	add(a.postOperations().Reseal(ctx, tenants))
	add(a.decoders.Reseal(ctx, tenants))
	add(a.access.Reseal(ctx, tenants))
	add(a.subscriptions.Reseal(ctx))
	add(a.serverCertificates.Reseal(ctx))
	add(a.authorities().Reseal(ctx, tenants))
	return count, first
}

// resealClass asks the owners one after the other: this is no hurry.
func (a *App) resealClass(ctx context.Context, shard ids.Shard, class wire.Class) (count int, err error) {
	for {
		old, err := a.sealedBefore(shard, class)
		if err != nil || len(old) == 0 {
			return count, err
		}
		for _, id := range old {
			if err := a.resealOne(ctx, id); err != nil {
				return count, fmt.Errorf("cannot re-encrypt the secrets of endpoint %016x: %w", uint64(id), err)
			}
			count++
		}
	}
}

// resealAhead is how many endpoints are collected before they are asked.
const resealAhead = 1000

// sealedBefore are endpoints with secrets under an older key.
func (a *App) sealedBefore(shard ids.Shard, class wire.Class) (old []ids.Endpoint, err error) {
	scanErr := a.store.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
		var sealed [][]byte
		if sealed, err = client.Sealed(class, value); err != nil {
			return false
		}
		if !slices.ContainsFunc(sealed, func(part []byte) bool { return !a.ring.Current(part) }) {
			return true
		}
		var id ids.Endpoint
		if id, err = ids.ParseEndpoint(key); err == nil {
			old = append(old, id)
		}
		return err == nil && len(old) < resealAhead
	})
	return old, errors.Join(err, scanErr)
}

// resealPause is what a node that has no room for the event is given.
const resealPause = 100 * time.Millisecond

func (a *App) resealOne(ctx context.Context, id ids.Endpoint) error {
	for {
		done := make(chan error, 1)
		err := a.shell.Post(id, &endpoint.Reseal{Reply: func(err error) { done <- err }})
		if err == nil {
			err = timing.Await(ctx, done)
		}
		if !errors.Is(err, endpoint.ErrBusy) {
			return err
		}
		if !timing.Sleep(ctx, resealPause) {
			return ctx.Err()
		}
	}
}
