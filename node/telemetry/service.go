package telemetry

import (
	"context"
	"io"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/binaries"
	"dormouse/node/internal/devicedata/newest"
	"dormouse/node/listing"
	"dormouse/node/owner"
)

// Sources tells whose data it is.
type Sources interface {
	// Source finds a managed object of a tenant, by the name that records have for it.
	// device: it is an endpoint, which writes for itself.
	Source(tenant string, id ids.Object) (name string, device, found bool, err error)
	// Maintained says that nobody is to be alarmed for it at the moment.
	Maintained(tenant string, id ids.Object) (bool, error)
}

// Files keeps the bytes of events, with their sources.
type Files interface {
	Stage(ctx context.Context, tenant string, source ids.Object) (Staged, error)
	// File finds bytes that an event has; they can be read from any node.
	File(tenant string, source ids.Object, u binaries.Upload) (*binaries.Bytes, bool, error)
}

// Staged is bytes that are stored and nobody's yet.
type Staged interface {
	io.Writer
	// Whole ends them, and says which they are.
	Whole() (binaries.Head, error)
	// Drop removes them, unless an event has them meanwhile.
	Drop()
}

// Options of a Service.
type Options struct {
	Door  *owner.Door
	Env   *endpoint.Env
	State endpoint.State // reads all shards; nil: Env.State
	// Snapshot keeps Env.State as it is, for a reader; nil: readers use Env.State itself.
	Snapshot func() (Snapshot, error)
	Sources  Sources
	Files    Files
	// Lives are the events in the lives of devices, by their own IDs.
	Lives func(tenant string) backend.Events
	// Kept is from when on data of a tenant is shown, by the name that records have for it.
	Kept func(tenant string, now time.Time) Kept
}

// Service implements backend.Telemetry, as one tenant sees it. Its methods may be called
// concurrently, at any node.
type Service struct {
	*Options
	tenant string   // as records name it
	locks  *locks   // of shards, and of managed objects that are no endpoints
	frozen Snapshot // that this call reads, nil for none

	transfers *owner.Runner
	newest    *newest.Index // nil: see Follow

	thinned     *sync.Map                            // by thinKey: the Kept.buckets of the last complete thin
	alarmCounts *listing.Counts[backend.AlarmGroups] // by tenant
}

var _ backend.Telemetry = (*Service)(nil)

// New is the service of management.
func New(o Options) *Service {
	if o.State == nil {
		o.State = o.Env.State
	}
	s := &Service{Options: &o, locks: &locks{shards: make([]shardLocks, o.Env.Shards)}, thinned: new(sync.Map), alarmCounts: new(listing.Counts[backend.AlarmGroups])}
	s.transfers = o.Door.NewRunner("data of a moved device waits for its new tenant", s.goOn)
	return s
}

// In is the service as another tenant sees it.
func (s *Service) In(tenant string) *Service {
	in := *s
	in.tenant = tenant
	return &in
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.Options.Door, s.tenant }

// checkSource refuses an ID unless the tenant may have data of it: that of a managed object, or of
// one that has left its data behind.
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
	return backend.Refuse(backend.ErrNotFound, "There is no managed object with ID %s.", id)
}

// leftBehind reports that the tenant keeps data of an ID, which is not on its way to another.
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

// place is where the data of a device lies in the store of this node, which leads its
// shard; found: the tenant has some there.
func (s *Service) place(id ids.Object) (p history.Place, found bool, err error) {
	return s.placeIn(s.local(), id)
}

func (s *Service) placeIn(state endpoint.State, id ids.Object) (p history.Place, found bool, err error) {
	shard := s.Env.Shards.OfObject(id)
	t, found, err := history.TenantOf(state, shard, s.tenant)
	return history.Place{State: state, Shard: shard, Tenant: t, Device: id}, found, err
}
