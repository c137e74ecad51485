package owner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/timing"
	"dormouse/node/backend"
)

const (
	// Patience is how long Route looks for a leader. A failover takes 1 to 2 s.
	Patience = 5 * time.Second
	// The pause between two tries begins with firstPause and doubles up to maxPause.
	firstPause = 10 * time.Millisecond
	maxPause   = 200 * time.Millisecond
)

// errNoLeader says that no node is known to lead the shard.
var errNoLeader = errors.New("owner: no leader is known")

// Elsewhere says that the node that was asked does not lead the shard, and did nothing.
type Elsewhere struct {
	By   string   // the node that answered, in words
	Hint ids.Node // the leader as far as that node knows, or 0
}

func (e *Elsewhere) Error() string { return "owner: " + e.By + " does not lead the shard" }
func (e *Elsewhere) Unwrap() error { return endpoint.ErrElsewhere }

// notSentError wraps the error of a request that the other node never began.
type notSentError struct{ error }

func (e notSentError) Unwrap() error { return e.error }

// Trip is a request that Route delivers to the leader of a shard.
type Trip struct {
	Here   func(ctx context.Context) error              // runs it on this node
	There  func(ctx context.Context, to ids.Node) error // sends it to another node
	Repeat bool                                         // running it twice does no harm
}

// Route delivers a request to the leader of a shard. While the lead moves it tries again, for up
// to Patience, and then returns backend.ErrBusy. If an attempt has an unknown outcome and
// t.Repeat is false, it returns backend.ErrUnknown at once.
//
// If doubtful is true, an attempt may have been carried out although its answer was lost.
func (d *Door) Route(ctx context.Context, shard ids.Shard, t Trip) (doubtful bool, err error) {
	deadline := time.Now().Add(Patience)
	var hint ids.Node
	for pause := firstPause; ; {
		err = d.tryLeader(ctx, shard, t, hint)
		followedHint := hint != 0
		hint = 0
		var elsewhere *Elsewhere
		switch {
		case err == nil:
			return doubtful, nil
		case errors.Is(err, backend.ErrUnknown):
			if !t.Repeat {
				return true, err
			}
			doubtful = true
		case errors.As(err, &elsewhere):
			if !followedHint { // pause between hints: two nodes may name each other
				hint = elsewhere.Hint
			}
		case !isRetryable(err):
			if doubtful && errors.Is(err, backend.ErrBusy) { // ErrBusy would claim that nothing was done
				err = giveUpError(shard, doubtful, err)
			}
			return doubtful, err
		}
		if _, single := d.Cluster.(singleNode); single {
			return doubtful, giveUpError(shard, doubtful, err) // no other node can take the lead
		}
		if hint == 0 {
			outOfTime := time.Until(deadline) <= pause
			if outOfTime || !timing.Sleep(ctx, pause) {
				return doubtful, giveUpError(shard, doubtful, err)
			}
			pause = min(2*pause, maxPause)
		}
	}
}

// tryLeader makes one attempt. It prefers this node if it leads, then the node that the last
// answer named as hint, then the leader that the cluster knows.
func (d *Door) tryLeader(ctx context.Context, shard ids.Shard, t Trip, hint ids.Node) error {
	owner, self, known := d.Cluster.Owner(shard)
	switch {
	case self:
		return t.Here(ctx)
	case hint != 0:
		return t.There(ctx, hint)
	case known:
		return t.There(ctx, owner)
	}
	return errNoLeader
}

// isRetryable reports that nothing was done, and that another attempt may succeed.
func isRetryable(err error) bool {
	var unsent notSentError
	return errors.Is(err, errNoLeader) || errors.Is(err, endpoint.ErrElsewhere) || errors.As(err, &unsent)
}

// giveUpError returns the error for a request that Route stops trying. It does not wrap the last
// error: a caller that works for another shard would take an ErrElsewhere in it for the loss of
// its own lead.
func giveUpError(shard ids.Shard, doubtful bool, last error) error {
	if doubtful {
		return fmt.Errorf("%w: shard %d: %v", backend.ErrUnknown, shard, last)
	}
	return fmt.Errorf("%w (shard %d: %v)", backend.Refuse(backend.ErrBusy, "No node serves this data at the moment: try again."), shard, last)
}

// Barrier waits until the local store holds everything that was committed to a shard. It returns
// an *Elsewhere if this node does not lead the shard.
func (d *Door) Barrier(ctx context.Context, shard ids.Shard) error {
	done := make(chan error, 1)
	d.Cluster.Read(shard, func(err error) { done <- err })
	select {
	case err := <-done:
		if err != nil {
			return &Elsewhere{By: "this node (" + err.Error() + ")"}
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", errNoLeader, ctx.Err())
	}
}

// Leads returns nil if this node believes that it leads the shard, and an *Elsewhere otherwise.
func (d *Door) Leads(shard ids.Shard) error {
	owner, self, known := d.Cluster.Owner(shard)
	if self {
		return nil
	}
	e := &Elsewhere{By: "this node"}
	if known {
		e.Hint = owner
	}
	return e
}
