package telemetry

import (
	"context"
	"io"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/groups"
)

// Sources provides information about the managed objects to which measurements, events and alarms
// belong.
type Sources interface {
	// Source looks up a managed object of a tenant, whose name is given as stored in records. device is
	// true if the object is an LwM2M device, whose endpoint performs all writes of its data.
	Source(tenant string, id ids.Object) (name string, device, found bool, err error)
	// Maintained reports whether the managed object is in maintenance, during which no alarms are
	// raised for it.
	Maintained(tenant string, id ids.Object) (bool, error)
	// BeginRequest binds the key of a request that stores data to its body, as in [api.RequestKeys].
	BeginRequest(ctx context.Context, key api.IdempotencyKey) (isCompleted bool, err error)
	// ReleaseRequest frees that key again.
	ReleaseRequest(ctx context.Context, key api.IdempotencyKey) error
}

// Files stores the files that are attached to events, in the shard of each event's source.
type Files interface {
	Stage(ctx context.Context, tenant string, source ids.Object) (Staged, error)
	// File opens the content of a file that is attached to an event. The content can be read from any
	// node.
	File(tenant string, source ids.Object, u binaries.Upload) (*binaries.Bytes, bool, error)
}

// Staged is an upload whose content is being stored, but is not attached to an event yet.
type Staged interface {
	io.Writer
	// Whole finishes the upload, and returns the Head that identifies its content.
	Whole() (binaries.Head, error)
	// Drop deletes the uploaded content, unless it has been attached to an event in the meantime.
	Drop()
}

// Options configures a Service.
type Options struct {
	Door  *owner.Door
	Env   *endpoint.Env
	State wire.Reader // reads any shard; nil means Env.State
	// Snapshot returns a consistent snapshot of Env.State for a reader. If Snapshot is nil, readers use
	// Env.State directly.
	Snapshot func() (Snapshot, error)
	Sources  Sources
	Files    Files
	// Lives returns a tenant's lifecycle events, such as registrations and bootstraps, which have their
	// own form of ID.
	Lives func(tenant string) api.Events
	// Kept returns the retention cutoffs of a tenant, whose name is given as stored in records.
	Kept func(tenant string, now time.Time) Kept
	// Reload makes the next call of Kept read a tenant's rules again. It may be nil if Kept has no cache.
	Reload func(tenant string)
	// TempDir is the directory of the files in which large exports are sorted.
	TempDir string
	// HasRoom reports whether such a file may grow to the given size. If it is nil, any size is allowed.
	HasRoom func(size int64) bool
}

// Service implements api.Telemetry for one tenant. Its methods are safe for concurrent use, and can
// be called on any node.
type Service struct {
	*Options
	tenant string   // the name as stored in records
	locks  *locks   // for shards, and for managed objects that are not LwM2M devices
	frozen Snapshot // the snapshot that the current call reads, or nil

	upkeep    *upkeep
	ancestry  *ancestry
	transfers *owner.Runner
	heads     *HeadIndex      // nil unless Follow was called
	ahead     *ReadAheadIndex // likewise

	openAlarms []alarmIndex // by shard; nil unless Follow was called

	alarmCounts  *listing.Counts[api.AlarmGroups] // by alarmCountsKey
	exportLimits exportLimits
}

var _ api.Telemetry = (*Service)(nil)

// New creates the telemetry service for the management tenant. Use In to obtain the service for another
// tenant.
func New(o Options) *Service {
	if o.State == nil {
		o.State = o.Env.State
	}
	s := &Service{Options: &o, locks: &locks{shards: make([]shardLocks, o.Env.Shards)}, alarmCounts: new(listing.Counts[api.AlarmGroups])}
	s.exportLimits = usualExportLimits
	s.upkeep = s.newUpkeep()
	s.ancestry = &ancestry{graph: groups.Graph{State: o.State, Shards: o.Env.Shards}, groups: map[ids.Object]cachedParents{}}
	s.transfers = o.Door.NewRunner("cannot transfer the data of a moved device to its new tenant yet", s.resumeTransfers)
	return s
}

// In returns a view of the service for the given tenant, whose name is given as stored in records.
func (s *Service) In(tenant string) *Service {
	in := *s
	in.tenant = tenant
	return &in
}

// Door returns the router that forwards calls to shard leaders, and the tenant for which the service
// acts. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.Options.Door, s.tenant }

// checkSource returns api.ErrNotFound unless id is a managed object of the tenant, or a former
// object whose data the tenant still has.
func (s *Service) checkSource(id ids.Object) error {
	_, _, found, err := s.Sources.Source(s.tenant, id)
	if err == nil && !found {
		found, err = s.leftBehind(id)
	}
	if err == nil && !found {
		err = noSource(id)
	}
	return err
}

func noSource(id ids.Object) error {
	return api.Refuse(api.ErrNotFound, "There is no managed object with ID %s.", id)
}

// leftBehind reports whether the tenant still has data of the source id, and that data is not being
// transferred to another tenant.
func (s *Service) leftBehind(id ids.Object) (bool, error) {
	p, found, err := s.placeIn(s.State, id)
	if err != nil || !found {
		return false, err
	}
	if leaving, err := p.Leaving(); err != nil || leaving {
		return false, err
	}
	return p.HasData()
}

// place returns the location of a device's data in the local store. This node must lead the device's
// shard. found is false if the tenant has never stored data in that shard.
func (s *Service) place(id ids.Object) (p history.Place, found bool, err error) {
	return s.placeIn(s.local(), id)
}

func (s *Service) placeIn(state wire.Reader, id ids.Object) (p history.Place, found bool, err error) {
	shard := s.Env.Shards.OfObject(id)
	t, found, err := history.TenantOf(state, shard, s.tenant)
	return history.Place{State: state, Shard: shard, Tenant: t, Device: id}, found, err
}
