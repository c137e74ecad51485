package subscriptions

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/outbound"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/target"
	"dormouse/node/service/selections"
)

// Options holds the dependencies of a Service. Tenants are identified by their stored form (see
// access.Stored).
type Options struct {
	Door  *owner.Door // routes calls to shard leaders; its Env has the local store and encrypts secrets
	Group *system.Group
	Log   *feed.Log
	State wire.Reader // reads any shard, on whichever node holds it
	Guard *outbound.Guard
	Node  string       // this node's name, unique in the cluster
	Mail  *mail.Server // nil if the operator has not configured a mail server
	API   *CommandAPI  // executes the commands that are received over MQTT
	// Open opens a target. It defaults to target.Open, and tests can replace it.
	Open func(target.Config, target.Env) (target.Target, error)

	Tenants   func() ([]string, error)
	Suspended func() map[string]bool
	Alarms    Alarms

	Selections *selections.Registry
	Attributes mail.AttributeReader // for alarm emails; may be nil
}

// Service manages subscriptions, and delivers their messages from the shards that this node leads. Its
// methods may be called concurrently.
type Service struct {
	*shared
	tenant string // the tenant on whose behalf calls to shard leaders run
}

// shared holds the state that the per-tenant Service values of a node have in common.
type shared struct {
	o       Options
	env     *endpoint.Env
	logger  *slog.Logger
	budget  budget
	use     *selections.Use
	routers routers
	tests   chan struct{} // semaphore that holds one element per running Test
	repairs []sync.Mutex  // one lock per shard; serializes repairs and updates of losses records
	gapRead chan struct{} // wakes watchLosses
	senders sync.WaitGroup

	leadRunner, repairRunner *owner.Runner

	mu      sync.Mutex      // guards the following fields; never held during a call to another node
	running context.Context // the context of Run; nil while Run is not running
	leads   map[ids.Shard]context.Context
	entries map[feed.Reader]*entry // nil until the definitions are loaded
	mark    string                 // identifies the version of the definitions in entries
}

// refreshEvery is how often a node checks for changed subscriptions, in case it was not notified of a
// change.
const refreshEvery = 500 * time.Millisecond

// New returns a subscription Service, which delivers no messages until Run is called.
func New(o Options) *Service {
	if o.Open == nil {
		o.Open = target.Open
	}
	s := &Service{shared: &shared{
		o: o, env: o.Door.Env, logger: o.Door.Logger, tests: make(chan struct{}, maxTests), gapRead: make(chan struct{}, 1),
		repairs: make([]sync.Mutex, o.Door.Env.Shards), leads: map[ids.Shard]context.Context{},
	}}
	s.routers.running = map[routerKey]*router{}
	s.use = s.declareSelections()
	s.leadRunner = o.Door.NewRunner("cannot start delivering subscriptions for a shard that this node leads", s.followLead)
	s.repairRunner = o.Door.NewRunner("cannot bring a shard's change log readers in line with the subscriptions", s.repairShard)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Run delivers the messages of all subscriptions until ctx is done. Before it returns, it waits until
// the senders have saved their cursors.
func (s *Service) Run(ctx context.Context) {
	s.mu.Lock()
	s.running = ctx
	s.mu.Unlock()
	var background sync.WaitGroup
	background.Go(func() { s.leadRunner.Run(ctx) })
	background.Go(func() { s.repairRunner.Run(ctx) })
	background.Go(func() { repeat(ctx, sampleEvery, s.sampleLags) })
	background.Go(func() { s.watchLosses(ctx) })
	repeat(ctx, refreshEvery, func() {
		if err := s.refresh(); err != nil {
			s.logger.Warn("cannot read the subscriptions", "error", err)
		}
	})
	s.mu.Lock()
	s.running = nil // prevents new senders from starting
	s.mu.Unlock()
	background.Wait()
	s.senders.Wait()
}

// repeat calls f immediately and then again after each pause, until ctx is done.
func repeat(ctx context.Context, pause time.Duration, f func()) {
	for f(); timing.Sleep(ctx, pause); {
		f()
	}
}
