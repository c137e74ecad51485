package telemetry

import (
	"cmp"
	"context"
	"io"

	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Snapshot is a read-only view of this node's store at one point in time. It must be closed after use.
type Snapshot interface {
	wire.Reader
	io.Closer
}

// onSnapshot wraps a read method so that the method reads from a snapshot of the store. Some changes move
// records from one key range to another: packing old measurements into chunks, clearing an alarm, and moving
// a device to another tenant. A reader that scanned both ranges of the live store could see such a record
// twice or miss it.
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
		closeErr := in.frozen.Close()
		return result, cmp.Or(err, closeErr)
	}
}

// local returns the state from which to read the shards that this node leads: the current call's
// snapshot if there is one, and otherwise the live store.
func (s *Service) local() wire.Reader {
	if s.frozen != nil {
		return s.frozen
	}
	return s.Env.State
}
