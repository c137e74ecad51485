package credentials

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
)

// List implements api.Credentials. The cursor is the ID of an endpoint's
// managed object, as in the list of those.
func (s *Store) List(ctx context.Context, p api.Page) (list api.List[api.DescribedCredentials], err error) {
	var behind ids.Object
	if p.Cursor != "" {
		if behind, err = ids.ParseObject(p.Cursor); err != nil {
			return list, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", p.Cursor)
		}
	}
	from := behind.Endpoint()
	if p.Total {
		from = 0
	}
	pager := listing.Pager[api.DescribedCredentials]{Page: p, List: &list}
	state := listing.Request(s.state)
	type entry struct {
		id          ids.Endpoint
		credentials endpoint.Credentials
		found       bool
	}
	load := func(e ids.Endpoint) (entry, error) {
		c, found, err := s.recordOf(state, e)
		return entry{e, c, found}, err
	}
	err = listing.EachID(ctx, state, listing.Expected(p), s.streams(state, from), load, func(one entry) (more bool, err error) {
		e, c := one.id, one.credentials
		switch {
		case !one.found || c.Tenant != s.tenant || c.Mode != "": // taken away meanwhile, another's, or a key pair
			return true, nil
		case p.Cursor != "" && e <= behind.Endpoint():
			return pager.Before(), nil
		case !pager.Wanted():
			return pager.Pass(), nil
		}
		return pager.Add(s.describe(&c), func() string { return e.Object().String() }), nil
	})
	return list, err
}

// streams returns the endpoints that have credentials, shard by shard, which is the order of their IDs. For the
// management tenant, they include those of other tenants.
func (s *Store) streams(state wire.Reader, from ids.Endpoint) (all []*listing.Stream[ids.Endpoint]) {
	for shard := s.env.Shards.Of(from); shard < ids.Shard(s.env.Shards); shard++ {
		stream := listing.Stream[ids.Endpoint]{State: state, Shard: shard, Class: wire.ClassCredentials, From: from}
		if s.tenant != "" {
			stream.Class, stream.Prefix = wire.ClassOwned, wire.OwnedPrefix(s.tenant, wire.ClassCredentials)
		}
		all = append(all, &stream)
	}
	return all
}
