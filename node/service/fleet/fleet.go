package fleet

import (
	"context"
	"log/slog"
	"math"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/admission"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/binaries"
	"dormouse/node/service/credentials"
	"dormouse/node/service/devicekeys"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
	"dormouse/node/service/updates"
)

// Finder is a State that looks for a key in many shards at once.
type Finder interface {
	// Find visits what there is of a key in those of the shards that can be read
	// now, in any order.
	Find(ctx context.Context, class wire.Class, key []byte, in []ids.Shard, visit func(value []byte))
}

// Fleet implements api.Backend, as one tenant sees it. Its methods may be called
// concurrently, at any node: what they change is changed where its shard is led. A change of
// several shards is made of steps, each a method of its own that may be carried out twice.
type Fleet struct {
	view
	*common
}

// common is what the fleets of all tenants share.
type common struct {
	door   *owner.Door
	logger *slog.Logger

	credentials *credentials.Store
	connector   Connector
	updates     *updates.Service

	// objects orders the changes of managed objects that are no devices: a
	// change holds the lock of its object from reading to commit.
	objects owner.KeyLocks[[16]byte]
	// links holds a parent's end of a relation while that end is being changed. See Fleet.lockEnd.
	links owner.KeyLocks[groups.Link]
	// cascades holds a child while a deletion of one of its parents decides whether the child is deleted too.
	cascades owner.KeyLocks[ids.Object]
	// keys holds a client's Idempotency-Key while its first use is under way.
	keys owner.KeyLocks[[16]byte]
	// replacing holds a tenant's name while one of its devices is being replaced.
	replacing owner.KeyLocks[string]

	tenants   Tenants
	ownerHook services.Hook
	// retention is nil unless ProtectData has set it.
	retention Retention
	// notifyWake is nil unless OnWakeRequest has set it.
	notifyWake func(ids.Shard)

	selections *selections.Registry // may be nil

	hasServerCertificate func(name string) bool // may be nil

	sorting *admission.Pool // a place for each list that is being sorted

	nodeName  func(ids.Node) string // of Follow
	overviews listing.Counts[api.Overview]
	censuses  listing.Counts[api.Census]

	groupTrees   groupTreeCache
	groupIndexes groupIndexes

	limits BinaryLimits
	parts  binaries.Cache
	files  fileCache

	operationSweep *owner.Runner
	recordSweeps   []*owner.Runner
}

var _ api.Backend = (*Fleet)(nil)

// Options are the optional dependencies of a Fleet. The services that are themselves built on the Fleet cannot be
// passed here. They are connected afterwards, by OnOwnerChange and ProtectData.
type Options struct {
	Tenants Tenants
	// Limits are the size limits of binaries. If it is nil, there are none.
	Limits *BinaryLimits
	// Connector runs the operations of connector devices. If it is nil, those operations are rejected.
	Connector Connector
	// Selections has the stored selections of devices that must survive the change of a group.
	Selections *selections.Registry
	// HasServerCertificate reports whether the LwM2M server has a certificate with the given name. It must
	// create the initial server certificates if they do not exist yet.
	HasServerCertificate func(name string) bool
}

// New joins the API to the owners of shards and to the credentials of endpoints, as
// management sees it. state reads all shards, wherever they are.
func New(env *endpoint.Env, state wire.Reader, door *owner.Door, c *credentials.Store, logger *slog.Logger, o Options) *Fleet {
	f := &Fleet{view{env: env, state: state, whole: state, outages: newOutages()}, &common{
		door: door, credentials: c, logger: logger, ownerHook: dropHistory,
		sorting:   admission.New(admission.Limits{Noun: "requests for sorted lists", Share: maxOrdered}),
		limits:    BinaryLimits{File: math.MaxInt64},
		connector: o.Connector, selections: o.Selections, hasServerCertificate: o.HasServerCertificate,
	}}
	if o.Limits != nil {
		f.limits = *o.Limits
	}
	f.operationSweep, f.recordSweeps = door.NewRunner("sweep", daily(f.sweepOperations)), f.newRecordSweeps()
	f.updates = updates.New(door, state, func(tenant string) updates.Inventory { return f.In(tenant) })
	f.setTenants(o.Tenants)
	return f
}

// In is the fleet as a tenant sees it, by the name that records have for it: "" is
// management, which New means. What belongs to others is not there.
func (f *Fleet) In(tenant string) *Fleet {
	in := *f
	in.whose = whose{tenant: tenant}
	return &in
}

// Door implements owner.Service.
func (f *Fleet) Door() (*owner.Door, string) { return f.door, f.whose.tenant }

// Credentials implements api.Backend.
func (f *Fleet) Credentials() api.Credentials { return f.credentials.In(f.whose.tenant) }

// Updates returns the tenant's service for firmware and software.
func (f *Fleet) Updates() *updates.Service { return f.updates.In(f.whose.tenant) }

// Packages implements api.Backend.
func (f *Fleet) Packages() api.Packages { return f.Updates() }

// Keys returns the service for the keys of the devices that f can select.
func (f *Fleet) Keys() *devicekeys.Service {
	return devicekeys.New(f.door, f.whole, func(tenant string) devicekeys.Inventory { return f.In(tenant) }).In(f.whose.tenant)
}

// Parts returns the services that the Fleet delegates to, so that the Door serves their calls too.
func (f *Fleet) Parts() []any { return []any{f.updates, f.Keys()} }
