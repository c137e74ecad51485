package remote

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// RemoteSign is that of shell.Options: it sets or clears a signpost whose shard is
// led elsewhere. What is lost on its way is sent again: a set or a clear that comes
// late leaves a signpost that leads to an endpoint which knows the peer for a
// stranger, or none (actors/shell, remote.go).
func (r *Router) RemoteSign(shard ids.Shard, sign wire.Sign, id ids.Endpoint, clear bool, done func(error)) {
	r.changeSign(signChange{shard: shard, sign: sign, id: id, clear: clear, done: done})
}

// RemoteClaim is that of shell.Options: it sets the signpost of an address, unless another device has claimed the
// address after the time arrived.
func (r *Router) RemoteClaim(shard ids.Shard, sign wire.Sign, id ids.Endpoint, arrived time.Time, done func(error)) {
	r.changeSign(signChange{shard: shard, sign: sign, id: id, at: arrived, done: done})
}

// RemoteDisplace is that of shell.Options: it tells an endpoint on another node that it has lost its address.
func (r *Router) RemoteDisplace(id ids.Endpoint, ev *endpoint.AddressTaken) {
	// It joins no batch, because a batch waits for all of its changes, and a claim in it may be waiting for this one.
	r.signAlone(signChange{shard: r.Env.Shards.Of(id), sign: ev.Sign, id: id, displaces: true, at: ev.At, done: ev.Reply})
}

func (r *Router) changeSign(c signChange) {
	if !r.join(c) {
		r.signAlone(c)
	}
}

func (r *Router) signAlone(c signChange) {
	err := r.errand(func(ctx context.Context) {
		_, err := r.Route(ctx, c.shard, owner.Trip{
			Repeat: true,
			Here:   func(ctx context.Context) error { return r.sign(ctx, c) },
			There: func(ctx context.Context, to ids.Node) error {
				_, err := r.Ask(ctx, to, owner.KindSign, appendSign(nil, c))
				return err
			},
		})
		c.done(err)
	})
	if err != nil {
		c.done(err)
	}
}

// sign does it here: a set waits for its commit.
func (r *Router) sign(ctx context.Context, c signChange) error {
	done := make(chan error, 1)
	c.apply(r.parts.Load().shell, func(err error) { done <- err })
	return settled(ctx, done)
}

// apply makes the change on this node, and calls done once: when a clear has been accepted, when any other change
// has been committed, or with an error.
func (c signChange) apply(shell Shell, done func(error)) {
	var err error
	switch {
	case c.clear:
		done(shell.ClearSign(c.sign, c.id))
	case c.displaces:
		err = shell.Post(c.id, &endpoint.AddressTaken{Sign: c.sign, At: c.at, Reply: done})
	case !c.at.IsZero():
		err = shell.ClaimSign(c.sign, c.id, c.at, done)
	default:
		err = shell.SetSign(c.sign, c.id, done)
	}
	if err != nil {
		done(err)
	}
}

// The actions of an encoded signChange.
const (
	actionSet = iota
	actionClear
	actionClaim
	actionDisplace
)

// appendSign appends the version, the action(1), the change's time if it has one (see appendMoment), the class(1), the
// endpoint(8) and the key.
func appendSign(dst []byte, c signChange) []byte {
	dst = append(dst, owner.Version)
	switch {
	case c.clear:
		dst = append(dst, actionClear)
	case c.at.IsZero():
		dst = append(dst, actionSet)
	case c.displaces:
		dst = append(dst, actionDisplace)
	default:
		dst = append(dst, actionClaim)
	}
	if !c.at.IsZero() {
		dst = appendMoment(dst, c.at)
	}
	dst = c.id.Append(append(dst, byte(c.sign.Class)))
	return append(dst, c.sign.Key()...)
}

// parseSign reads what is behind the version.
func parseSign(b []byte) (c signChange, err error) {
	f := wire.NewFields(b)
	action := f.Byte()
	if action >= actionClaim {
		c.at = parseMoment(&f)
	}
	class := wire.Class(f.Byte())
	c.id, c.clear, c.displaces = ids.Endpoint(f.Uint64()), action == actionClear, action == actionDisplace
	c.sign, err = wire.ParseSign(class, f.Rest())
	if err != nil || f.Err() != nil || action > actionDisplace {
		return signChange{}, owner.RequestError("the request from another node to update a routing entry for device datagrams is malformed")
	}
	return c, nil
}

func (r *Router) serveSign(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	c, err := parseSign(request)
	if err != nil {
		return 0, nil, err
	}
	shard := r.Env.SignShard(c.sign)
	if c.displaces {
		shard = r.Env.Shards.Of(c.id)
	}
	if !r.Exists(shard) {
		return 0, nil, owner.RequestError("the request from another node to update a datagram routing entry refers to a shard that does not exist")
	}
	if err := r.Leads(shard); err != nil {
		return shard, nil, err
	}
	return shard, dst, r.sign(ctx, c)
}
