package credentials

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// This file keeps names of the first release for the programs that use them.

// Deprecated: use owner.Gate.
type Gate interface {
	Post(id ids.Endpoint, ev endpoint.Event) error
	Do(shard ids.Shard, f func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects), failed func(error)) error
}

// Deprecated: use Store, whose Reserve and Settle reach the leader by themselves.
type Claims interface {
	Reserve(ctx context.Context, identity, endpoint string) (Reservation, error)
	Settle(ctx context.Context, identity, endpoint string, until time.Time) error
}
