package owner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

const (
	// Patience is how long Route keeps retrying while it looks for a shard's leader. A failover takes 1
	// to 2 seconds.
	Patience = 5 * time.Second
	// The pause between two attempts starts at firstPause and doubles up to maxPause.
	firstPause = 10 * time.Millisecond
	maxPause   = 200 * time.Millisecond
)

// errNoLeader indicates that this node does not know which node leads the shard.
var errNoLeader = errors.New("the shard has no known leader")

// Elsewhere is the error returned when the node that received a request does not lead the shard. The
// request was not carried out.
type Elsewhere struct {
	By   string   // a description of the responding node, for the error message
	Hint ids.Node // the leader according to the responding node, or 0 if unknown
}

func (e *Elsewhere) Error() string { return e.By + " does not lead the shard" }
func (e *Elsewhere) Unwrap() error { return endpoint.ErrElsewhere }

// notSentError wraps the error of a request that the other node never started to process, so that the
// request is safe to retry.
type notSentError struct{ error }

func (e notSentError) Unwrap() error { return e.error }

// Trip describes a request that Route delivers to the leader of a shard, which may be this node or
// another node.
type Trip struct {
	Here   func(ctx context.Context) error              // runs the request on this node
	There  func(ctx context.Context, to ids.Node) error // sends the request to another node
	Repeat bool                                         // the request is safe to run twice
}

// Route delivers a request to the leader of a shard. While the leadership is changing, Route retries for up
// to [Patience] and then returns api.ErrBusy.
//
// The result doubtful is true if an attempt may have been carried out although its response was lost. After
// such an attempt, Route retries only if t.Repeat is true, and otherwise returns api.ErrUnknown
// immediately.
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
		case errors.Is(err, api.ErrUnknown):
			if !t.Repeat {
				return true, err
			}
			doubtful = true
		case errors.As(err, &elsewhere):
			if !followedHint { // pause between hints, because two nodes may name each other as leader
				hint = elsewhere.Hint
			}
		case !isRetryable(err):
			if doubtful && errors.Is(err, api.ErrBusy) { // ErrBusy would wrongly imply that nothing was done
				err = giveUpError(shard, doubtful, err)
			}
			return doubtful, err
		}
		if _, single := d.Cluster.(singleNode); single {
			return doubtful, giveUpError(shard, doubtful, err) // no other node can become the leader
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

// tryLeader makes one attempt to deliver a request to a shard's leader. If this node is the leader, the
// request runs locally. Otherwise it goes to the node hint, which the previous response named as leader, or
// if there is no hint, to the leader that the cluster reports. tryLeader returns errNoLeader if no leader is
// known.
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

// isRetryable reports whether err means that the request was not carried out and that another attempt
// may succeed.
func isRetryable(err error) bool {
	var unsent notSentError
	return errors.Is(err, errNoLeader) || errors.Is(err, endpoint.ErrElsewhere) || errors.As(err, &unsent)
}

// giveUpError returns the error for a request that Route has stopped retrying: api.ErrUnknown if an
// attempt may have been carried out, and api.ErrBusy otherwise.
//
// The result deliberately does not wrap the last attempt's error, which may be ErrElsewhere ("another node
// leads the shard"). A caller that runs in a different shard would conclude from that error that it had lost
// the leadership of its own shard.
func giveUpError(shard ids.Shard, doubtful bool, last error) error {
	if doubtful {
		return fmt.Errorf("%w: shard %d: %v", api.ErrUnknown, shard, last)
	}
	return fmt.Errorf("%w (shard %d: %v)", api.Refuse(api.ErrBusy, "No node is available to serve this data at the moment. Try again."), shard, last)
}

// Barrier waits until the local store contains everything that has been committed to a shard. It
// returns an *Elsewhere error if this node does not lead the shard.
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
