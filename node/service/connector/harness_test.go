package connector

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet"
)

// world is a store, who leads its one shard, and the fleet behind it.
type world struct {
	storetest.Store
	mu      sync.Mutex      // guards what follows
	leads   *endpoint.Shard // the leadership; nil: another node leads
	devices map[string]fleet.Call
	made    int // registrations that were carried out
	block   chan struct{}
	ring    byte // the key that seals
	env     *endpoint.Env
}

func newWorld() *world {
	w := &world{devices: map[string]fleet.Call{}, ring: 1}
	w.env = &endpoint.Env{Config: endpoint.Config{MaxQueued: 3}, State: w, Shards: 1, Full: func() bool { return false }, Seal: w}
	w.lead()
	return w
}

// lead begins another leadership.
func (w *world) lead() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leads = &endpoint.Shard{Env: w.env}
}

func (w *world) service() *Service {
	door := owner.NewDoor(owner.Options{Env: w.env, Logger: slog.New(slog.DiscardHandler)})
	s := New(Options{
		Env: w.env, State: w, Door: door, Devices: func(string) Devices { return w },
		Ensure: func(context.Context, owner.Here, string) error { return nil }, Tenants: func() ([]string, error) { return []string{""}, nil },
		Logger: slog.New(slog.DiscardHandler),
	})
	door.Open(w, s)
	return s
}

// run works off jobs until it is stopped.
func (w *world) run(t *testing.T, s *Service) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { s.Run(ctx); close(done) }()
	return func() { cancel(); <-done }
}

func (w *world) Leads(ids.Shard) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leads != nil
}

func (w *world) Post(ids.Endpoint, endpoint.Event) error { return endpoint.ErrBusy }

func (w *world) Do(shard ids.Shard, f func(time.Time, *endpoint.Shard, *endpoint.Effects), _ func(error)) error {
	w.mu.Lock()
	led := w.leads
	w.mu.Unlock()
	if led == nil {
		return endpoint.ErrElsewhere
	}
	var fx endpoint.Effects
	f(time.Now(), led, &fx)
	w.Apply(shard, &fx.Batch)
	for _, reply := range fx.Replies {
		reply(nil)
	}
	return nil
}

// Seal, Open and Current are an nodeenv.Sealer that shows which key sealed.
func (w *world) Seal(dst, text, _ []byte) []byte { return append(append(dst, w.ring), text...) }
func (w *world) Open(dst, sealed, _ []byte) ([]byte, error) {
	return append(dst, sealed[1:]...), nil
}
func (w *world) Current(sealed []byte) bool { return sealed[0] == w.ring }

// The fleet: RegisterAs waits where block is set.

func (w *world) Rules() provision.Rules { return provision.Rules{} }

func (w *world) RegisterAs(ctx context.Context, d provision.Device, _ provision.Details, call fleet.Call, _ ...string) (ids.Object, error) {
	w.mu.Lock()
	block := w.block
	had, found := w.devices[d.Endpoint]
	if !found {
		w.devices[d.Endpoint] = call
		w.made++
	}
	w.mu.Unlock()
	if block != nil && !found {
		select { // it is done, and nobody is told
		case <-block:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
	}
	if found && had != call {
		return 0, api.Refuse(api.ErrConflict, "endpointId %q is already registered.", d.Endpoint)
	}
	return 1, nil
}

func (w *world) ExternalID(_ context.Context, kind, id string) (platform.ExternalID, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, found := w.devices[id]; !found {
		return platform.ExternalID{}, api.ErrNotFound
	}
	return platform.ExternalID{Type: kind, ID: id, Object: 1}, nil
}
func (w *world) Object(context.Context, ids.Object) (platform.ManagedObject, error) {
	return platform.ManagedObject{}, api.ErrNotFound
}
func (w *world) PlanDeletion(context.Context, []ids.Object, api.Cascade) ([]api.DeletedObject, error) {
	return nil, nil
}

func (w *world) DeleteObject(context.Context, ids.Object, api.Cascade) error   { return nil }
func (w *world) Invalidate(context.Context, ids.Object) error                  { return nil }
func (w *world) Release(context.Context, string, ...string) error              { return nil }
func (w *world) Suspend(context.Context, ids.Object, bool) error               { return nil }
func (w *world) CountGroupsOf(string) (int, error)                             { return 1, nil }
func (w *world) MergeDetails(context.Context, string, provision.Details) error { return nil }
func (w *world) CompareDetails(string, provision.Details) (provision.DetailsChange, error) {
	return provision.DetailsChange{}, nil
}
func (w *world) Credentials() api.Credentials { return nil }
func (w *world) Migrate(context.Context, fleet.Migration) (fleet.Migrated, error) {
	return fleet.Migrated{}, nil
}

// upload stores a file and returns its operation.
func (w *world) upload(t *testing.T, s *Service, file string) ids.Operation {
	t.Helper()
	id, err := s.Upload(t.Context(), "", api.BulkFile{Form: connector.CSV}, strings.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func (w *world) results(t *testing.T, s *Service, id ids.Operation) string {
	t.Helper()
	var b strings.Builder
	if err := s.Results(t.Context(), "", id, &b); err != nil {
		t.Fatal(err)
	}
	return strings.TrimPrefix(b.String(), connector.ResultsHeader)
}

func (w *world) EnsureGroup(context.Context, string) (ids.Object, error) { return 2, nil }
func (w *world) AssignNewDevice(context.Context, ids.Object, ids.Object) error {
	return nil
}

func (w *world) Differences(d *provision.Device) ([]string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, found := w.devices[d.Endpoint]; !found {
		return nil, api.ErrNotFound
	}
	return nil, nil
}

func (w *world) UpdateFrom(context.Context, provision.Device, ids.Object, map[string]string, ...string) error {
	return api.ErrNotFound
}

func (w *world) ForeseesRejection(*provision.Device) (bool, error) { return false, nil }
