package peers

import (
	"context"
	"errors"
	"fmt"
	"net"

	"dormouse/cluster/stream"
	"dormouse/codec/format"
	"dormouse/internal/util/parallel"
)

// CheckNoOlderNode returns an error unless each of the gossip addresses either accepts no connection, or belongs to a node
// at format.LowestInForce or above. A member must not migrate otherwise: a node at a lower level would exit on hearing
// its gossip, or would send it messages that it does not understand. The check changes nothing on the other nodes.
func CheckNoOlderNode(ctx context.Context, addresses []string, o stream.DialOptions) error {
	faults := parallel.Map(addresses, func(address string) error { return checkNotOlder(ctx, address, o) })
	if ctx.Err() != nil { // an attempt that was cancelled does not show that a node is down
		return ctx.Err()
	}
	return errors.Join(faults...)
}

func checkNotOlder(ctx context.Context, address string, o stream.DialOptions) error {
	w, err := askOne(ctx, address, o)
	failure, isNetworkError := errors.AsType[*net.OpError](err)
	switch {
	case isNetworkError && failure.Op == "dial":
		return nil
	case err != nil:
		return fmt.Errorf("the node at %s accepts connections, but does not tell its format level (%w)", address, err)
	case w.Level < format.LowestInForce:
		return fmt.Errorf("an older release is still running at %s, at format level %d", address, w.Level)
	}
	return nil
}
