package remote

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

// Two of three Registers in a cluster need a signpost at another node, and a call for each
// costs more than the Register. So those for one node travel together. That is a first try:
// whatever it does not settle goes alone, which finds a new leader and tells the error.

const (
	// signLinger is how long the first signpost waits for others.
	signLinger = 3 * time.Millisecond
	maxSigns   = 256 // in a call
	// signPatience bounds the first try.
	signPatience = time.Second
)

// signChange sets or clears a signpost.
type signChange struct {
	shard ids.Shard
	sign  wire.Sign
	id    ids.Endpoint
	clear bool
	done  func(error)
}

// signBatches are the calls that have not left yet.
type signBatches struct {
	mu   sync.Mutex
	open map[ids.Node]*[]signChange
}

// join adds a change to the next call to its owner; false: it must go alone.
func (r *Router) join(c signChange) bool {
	to, self, known := r.Cluster.Owner(c.shard)
	if self || !known || r.Env.FormatLevel() < format.Second {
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

// appendSigns appends the version, and each request of appendSign as bytes without its own.
func appendSigns(dst []byte, list []signChange) []byte {
	dst = append(dst, owner.Version)
	var one []byte
	for _, c := range list {
		one = appendSign(one[:0], c.sign, c.id, c.clear)
		dst = appendBytes(dst, one[1:])
	}
	return dst
}

func parseSigns(b []byte) (list []signChange, err error) {
	for f := wire.NewFields(b); f.Len() > 0; {
		var c signChange
		if c.sign, c.id, c.clear, err = parseSign(f.Bytes()); err != nil || len(list) == maxSigns {
			return nil, owner.RequestError("malformed signs")
		}
		list = append(list, c)
	}
	return list, nil
}

// serveSigns succeeds when all sets are committed. After an error some of them may be.
func (r *Router) serveSigns(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	list, err := parseSigns(request)
	if err != nil {
		return 0, nil, err
	}
	shell, done := r.parts.Load().shell, make(chan error, len(list))
	answer := func(err error) { done <- err }
	for _, c := range list {
		if c.clear {
			answer(shell.ClearSign(c.sign, c.id))
		} else if err := shell.SetSign(c.sign, c.id, answer); err != nil {
			answer(err)
		}
	}
	for range list {
		err = cmp.Or(err, settled(ctx, done))
	}
	return 0, dst, err
}
