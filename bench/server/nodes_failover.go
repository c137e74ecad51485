package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// failoverPoll is how often AwaitFailover asks. Each request costs a loaded node some CPU time.
const failoverPoll = 200 * time.Millisecond

// AwaitFailover waits until the node with the API at base reports that every shard, including the
// system group, has a leader other than the killed node. Nodes are numbered from 0, as in List.
// It ignores requests that fail, and returns an error only when the context ends.
//
// A node collects the leaders first, and may then wait for the killed node before it responds.
// Therefore the requests overlap, and the result is the time at which the successful one was sent.
func AwaitFailover(ctx context.Context, base string, killed int) (time.Time, error) {
	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leaderless := func(g group) bool { return g.Leader == "" || g.Leader == name(killed) }
	elected := make(chan time.Time, 1)
	ask := func() {
		asked := time.Now()
		if list, err := readGroups(ctx, base); err == nil && len(list) > 0 && !slices.ContainsFunc(list, leaderless) {
			select {
			case elected <- asked:
			default:
			}
		}
	}
	for ticks := time.Tick(failoverPoll); ; {
		select {
		case <-ticks:
			requests.Go(ask)
		case at := <-elected:
			return at, nil
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("nodes: waiting for new leaders: %w", context.Cause(ctx))
		}
	}
}
