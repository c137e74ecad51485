package telemetry

import (
	"cmp"
	"context"
	"io"

	"dormouse/actors/endpoint"
	"dormouse/node/owner"
)

// Snapshot is the store of this node as it was at one moment.
type Snapshot interface {
	endpoint.State
	io.Closer
}

// onSnapshot makes a method read one moment of the store. Packing, clearing an alarm and a move
// each take records from one range to another. A reader who scans both ranges of the living
// store would meet them twice, or not at all.
func onSnapshot[A, R any](read func(*Service, context.Context, owner.Here, *A) (R, error)) func(*Service, context.Context, owner.Here, *A) (R, error) {
	return func(s *Service, ctx context.Context, at owner.Here, a *A) (result R, err error) {
		if s.Snapshot == nil {
			return read(s, ctx, at, a)
		}
		in := *s
		if in.frozen, err = s.Snapshot(); err != nil {
			return result, err
		}
		result, err = read(&in, ctx, at, a)
		return result, cmp.Or(err, in.frozen.Close())
	}
}

// local is what a method reads of the shards that are led here.
func (s *Service) local() endpoint.State {
	if s.frozen != nil {
		return s.frozen
	}
	return s.Env.State
}
