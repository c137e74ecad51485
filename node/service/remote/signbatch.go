package remote

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// In a cluster, two out of three Registers need to store a signpost (a routing entry) on another node,
// and a separate call for each would cost more than the Register itself. Signpost changes for the same
// node are therefore sent in one batch. The batch is only a first attempt. If it fails, each change is
// sent individually, which also finds a new leader and reports the error.

const (
	// signLinger is how long a change to a routing entry (signpost) waits for further changes that can be
	// sent in the same batch.
	signLinger = 3 * time.Millisecond
	maxSigns   = 256 // maximum number of changes in one batch
	// signPatience is the timeout for sending a batch of changes to routing entries (signposts) to another
	// node.
	signPatience = time.Second
)

// signChange is a request to set or clear one signpost, the routing entry that maps an address or
// Connection ID to an endpoint.
type signChange struct {
	shard ids.Shard
	sign  wire.Sign
	id    ids.Endpoint
	clear bool
	done  func(error)

	// displaces means that the signpost stays as it is, and the endpoint is told that it has lost the address.
	displaces bool
	// at is when the request arrived that claims the address, or has taken it. It is zero for all other changes.
	at time.Time
}

// signBatches holds the unsent batches of changes to routing entries (signposts), by destination node.
type signBatches struct {
	mu   sync.Mutex
	open map[ids.Node]*[]signChange
}

// join adds a change to a routing entry (signpost) to the next batch for the node that leads the entry's
// shard. It returns false if the change cannot be batched and must be handled individually.
func (r *Router) join(c signChange) bool {
	to, self, known := r.Cluster.Owner(c.shard)
	if self || !known {
		return false
	}
	r.signs.mu.Lock()
	defer r.signs.mu.Unlock()
	batch := r.signs.open[to]
	if batch == nil || len(*batch) == maxSigns {
		batch = new([]signChange)
		if r.errand(func(ctx context.Context) { r.sendSigns(ctx, to, batch) }) != nil {
			return false
		}
		r.signs.open[to] = batch
	}
	*batch = append(*batch, c)
	return true
}

// sendSigns waits for signLinger so that more changes can join the batch, and then sends the batch of routing
// entry (signpost) changes to a node. If the call fails, it retries each change individually.
func (r *Router) sendSigns(ctx context.Context, to ids.Node, batch *[]signChange) {
	time.Sleep(signLinger)
	r.signs.mu.Lock()
	if r.signs.open[to] == batch {
		delete(r.signs.open, to)
	}
	r.signs.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, signPatience)
	defer cancel()
	_, err := r.Ask(ctx, to, owner.KindSigns, appendSigns(nil, *batch))
	for _, c := range *batch {
		if err == nil {
			c.done(nil)
		} else {
			r.signAlone(c)
		}
	}
}

// appendSigns encodes a batch of routing entry (signpost) changes and appends it to dst. The batch begins
// with the version byte. Each change follows with a length prefix, encoded as by appendSign but without a
// version byte.
func appendSigns(dst []byte, list []signChange) []byte {
	dst = append(dst, owner.Version)
	var one []byte
	for _, c := range list {
		one = appendSign(one[:0], c)
		dst = appendBytes(dst, one[1:])
	}
	return dst
}

func parseSigns(b []byte) (list []signChange, err error) {
	for f := wire.NewFields(b); f.Len() > 0; {
		c, err := parseSign(f.Bytes())
		if err != nil || len(list) == maxSigns {
			return nil, owner.RequestError("a batch of datagram routing updates from another node is malformed or too long")
		}
		list = append(list, c)
	}
	return list, nil
}

// serveSigns applies a batch of changes from another node that set or clear routing entries (signposts). It
// succeeds once all changes that set an entry are committed. After an error, some of the changes may still
// have been committed.
func (r *Router) serveSigns(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	list, err := parseSigns(request)
	if err != nil {
		return 0, nil, err
	}
	shell := r.parts.Load().shell
	done := make(chan error, len(list))
	answer := func(err error) { done <- err }
	for _, c := range list {
		c.apply(shell, answer)
	}
	for range list {
		commitErr := settled(ctx, done)
		err = cmp.Or(err, commitErr)
	}
	return 0, dst, err
}
