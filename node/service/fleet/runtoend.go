package fleet

import (
	"context"
	"time"

	"dormouse/internal/util/timing"
)

// maxRunToEnd limits the steps of a request whose own deadline is far away, because it changes many items.
const maxRunToEnd = time.Minute

// runToEnd runs the steps of one change that writes to several shards. Once the steps have begun, only the deadline of
// ctx stops them, so a client that disconnects does not leave half of the change for the daily cleanup.
//
// A context without a deadline can still cancel the steps, because nothing else would end them.
func runToEnd(ctx context.Context, steps func(context.Context) error) error {
	deadline, hasDeadline := ctx.Deadline()
	if !hasDeadline {
		return steps(ctx)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithDeadline(context.WithoutCancel(ctx), timing.Min(deadline, time.Now().Add(maxRunToEnd)))
	defer cancel()
	return steps(ctx)
}
