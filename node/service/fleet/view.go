package fleet

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
	"dormouse/node/core/scope"
	"dormouse/node/service/credentials"
	"dormouse/node/service/groups"
	"dormouse/node/service/inventory"
	"dormouse/node/service/searchindex"
)

// view shows what is committed of what a tenant has.
type view struct {
	env   *endpoint.Env
	state wire.Reader // of all shards; env.State is what is here

	whole wire.Reader // of all shards, also where state has one

	outages *outages            // shared by all views
	roster  *searchindex.Roster // of what is here, shared too; nil: there is none

	// These are shared too, and are set together with roster.
	objectCounts  *searchindex.Memo[objectCountQuery, int64]
	groupOutlines *searchindex.Memo[whose, []groupOutline]
	keyCounts     *searchindex.Memo[keyCountQuery, credentials.RotationStatus]
	scans         *keptScans

	// skipsAlarms: objects are read without their counts of alarms, which take reading them all.
	skipsAlarms bool
	// skipsChildren allows lists of objects to omit the references to their children.
	skipsChildren bool

	// scope limits searches and lists to device groups; nil is the whole tenant. See Fleet.Narrow.
	scope *scope.Scope

	whose  whose
	single func() bool           // there is no tenant but management
	owners map[ids.Endpoint]bool // whether a device is the view's, of one request; nil: not remembered
	memo   map[any]any           // see listing.Shared; nil outside of a request
}

// request is a view for one list: it shows at least what was committed before.
func (v view) request() view {
	v.state, v.owners = listing.Request(v.state), map[ids.Endpoint]bool{}
	v.memo = map[any]any{}
	return v
}

// requestIn is like request, but joins the request that the caller has shared through the context, if there is one.
func (v view) requestIn(ctx context.Context) view {
	v = v.request()
	if shared, found := listing.SharedRequest(ctx); found {
		v.state, v.memo = shared.State, shared.Memo
	}
	return v
}

// reader reads single devices and objects of the view.
func (v view) reader() inventory.Reader {
	return inventory.Reader{Env: v.env, State: v.state, Tenant: v.whose.tenant, SeesAllTenants: v.whose.all}
}

func (v view) get(shard ids.Shard, class wire.Class, key []byte) (value []byte, found bool, err error) {
	return v.reader().Get(shard, class, key)
}

// graph is the relations between objects.
func (v view) graph() groups.Graph { return v.reader().Graph() }
