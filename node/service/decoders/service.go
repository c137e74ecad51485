package decoders

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/decoders/script"
)

// These constants limit the work of the decoder service. They apply per node, not to the cluster as a whole.
const (
	maxCallsPerQueue = 8  // concurrent calls to one decoder for one tenant
	maxCalls         = 64 // concurrent calls to all decoders
	maxTries         = 4  // concurrent calls of TryDecoder
	keptCalls        = 20 // recent calls that are shown for a decoder
	scanEvery        = 10 * time.Second
)

// Options configure a Service. All fields except Guard, Tenants and ResolveGroups are required.
type Options struct {
	Env   *endpoint.Env // Env.State is the local store, and Env.Seal encrypts secrets
	Door  *owner.Door
	Group *system.Group
	Guard Guard
	// Uses returns the resources, such as 3303/5700, whose mappings refer to a decoder. tenant is the
	// name under which the tenant is stored.
	Uses   func(tenant, decoder string) []string
	Logger *slog.Logger
	// Tenants returns the stored names of all tenants. If it is nil, the service assumes that no other
	// tenant uses the management tenant's decoders.
	Tenants func() ([]string, error)
	// ResolveGroups returns the groups that the device filters of a mapping select. tenant is the name under
	// which the tenant is stored.
	ResolveGroups func(ctx context.Context, tenant string, m *devicetype.Mapping) (search.Groups, error)
}

// Service manages and calls decoders on behalf of one tenant. Its methods are safe for concurrent use.
type Service struct {
	*shared
	tenant string // the name under which the tenant is stored
}

// shared holds the state that the Service values of all tenants have in common.
type shared struct {
	o      Options
	client *http.Client
	runner *owner.Runner
	tries  chan struct{} // one slot for each running TryDecoder
	calls  sync.WaitGroup
	callTracker

	workers           *script.Pool
	targets           system.Cache[targets]
	lanes             lanes
	redecoder, expiry *owner.Runner
	starting          sync.Mutex // held by startRedecode from reading the old progress until the new one is committed
}

var _ api.Decoders = (*Service)(nil)

// New returns the decoder service. No queued values are decoded until Run is called.
func New(o Options) *Service {
	s := &shared{o: o, client: newClient(&o.Guard), tries: make(chan struct{}, maxTries)}
	s.callTracker.reset()
	service := &Service{shared: s}
	s.runner = o.Door.NewRunner("cannot send queued values to decoders", service.sendDueInShard)
	s.workers = script.NewPool(script.Options{})
	s.lanes.running = map[lane]func(){}
	s.redecoder = o.Door.NewRunner("cannot resume decoding stored payloads again", service.resumeRedecoding)
	// The delay is for a new node, which may not have received all definitions yet.
	s.expiry = o.Door.NewMaintenance(owner.Task{Name: "payload-expiry", Every: expireEvery, Delay: abandonAfter}, service.expirePayloads)
	return service
}

// Door returns the router that forwards calls to shard leaders, and the tenant for which the service acts. It
// implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In returns a view of the service that acts for the given tenant. It implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Look makes Run check a shard's decoder queues as soon as possible. Call it when values were queued or
// this node has become the shard's leader. It does not block.
func (s *Service) Look(shard ids.Shard) { s.runner.Wake(shard) }
