package decoders

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/owner"
	"dormouse/node/system"
)

// Bounds of a node.
const (
	decoderCalls = 8  // requests to a decoder at a time, for a tenant
	maxCalls     = 64 // and to all
	maxTries     = 4  // values that people try at a time
	keptCalls    = 20 // that are shown of a decoder
	lookEvery    = 10 * time.Second
)

// Options of a Service. All but Guard are mandatory.
type Options struct {
	Env   *endpoint.Env // Env.State is the local store, Env.Seal seals secrets
	Door  *owner.Door
	Group *system.Group
	Level func() format.Level
	Guard Guard
	// Uses are the resources, such as 3303/5700, whose mappings name a decoder, by the name
	// that records have for a tenant.
	Uses   func(tenant, decoder string) []string
	Logger *slog.Logger
}

// Service is the decoders as a tenant sees them. Its methods may be called concurrently.
type Service struct {
	*shared
	tenant string // as records name it
}

type shared struct {
	o      Options
	client *http.Client
	runner *owner.Runner
	tries  chan struct{} // a place for each value that is tried
	calls  sync.WaitGroup
	work
}

var _ backend.Decoders = (*Service)(nil)

// New makes the service; Run sends values.
func New(o Options) *Service {
	s := &shared{o: o, client: newClient(&o.Guard), tries: make(chan struct{}, maxTries)}
	s.work.reset()
	service := &Service{shared: s}
	s.runner = o.Door.NewRunner("values for decoders wait", service.look)
	return service
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Look says that values wait in a shard, or that it is led here now. It does not wait.
func (s *Service) Look(shard ids.Shard) { s.runner.Wake(shard) }
