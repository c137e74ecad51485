package subscriptions

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/timing"
	"dormouse/node/internal/dataout/alarmmail"
	"dormouse/node/internal/dataout/commands"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
	"dormouse/node/internal/outbound"
	"dormouse/node/owner"
	"dormouse/node/system"
)

// Options configure a Service. Tenants are named as in records.
type Options struct {
	Door  *owner.Door // its Env has the local store, and seals secrets
	Group *system.Group
	Log   *feed.Log
	State endpoint.State // reads each shard, wherever it is
	Guard *outbound.Guard
	Node  string            // unique in the cluster
	Mail  *alarmmail.Server // nil if the operator has set none
	API   *commands.API     // for commands in over MQTT
	// Open is target.Open, unless a test sets it.
	Open func(target.Config, target.Env) (target.Target, error)

	Tenants   func() ([]string, error)
	Suspended func() map[string]bool
	Alarms    Alarms
}

// Service manages subscriptions, and delivers for the shards that this node leads. Its methods may
// be called concurrently.
type Service struct {
	*shared
	tenant string // for which a method of package owner runs
}

// shared is what the values of Service for all tenants have in common.
type shared struct {
	o       Options
	env     *endpoint.Env
	logger  *slog.Logger
	budget  budget
	tests   chan struct{} // has an element for each running Test
	repairs []sync.Mutex  // order the repairs of each shard, and the changes of its losses
	gapRead chan struct{} // wakes watchLosses
	senders sync.WaitGroup

	leadRunner, repairRunner *owner.Runner

	mu      sync.Mutex      // guards what follows; never held during a call to another node
	running context.Context // of Run, nil before
	leads   map[ids.Shard]context.Context
	entries map[feed.Reader]*entry // nil until the definitions are loaded
	mark    string                 // of the definitions in entries
}

// refreshEvery is how soon a node obeys a change of which no call has told it.
const refreshEvery = 500 * time.Millisecond

// New returns the service. It delivers nothing before Run.
func New(o Options) *Service {
	if o.Open == nil {
		o.Open = target.Open
	}
	s := &Service{shared: &shared{
		o: o, env: o.Door.Env, logger: o.Door.Logger, tests: make(chan struct{}, maxTests), gapRead: make(chan struct{}, 1),
		repairs: make([]sync.Mutex, o.Door.Env.Shards), leads: map[ids.Shard]context.Context{},
	}}
	s.leadRunner = o.Door.NewRunner("subscriptions cannot follow a lead", s.followLead)
	s.repairRunner = o.Door.NewRunner("the readers of subscriptions cannot be repaired", s.repairShard)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Run delivers until ctx is done. It then waits until the cursors are saved.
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
			s.logger.Warn("reading the subscriptions", "error", err)
		}
	})
	s.mu.Lock()
	s.running = nil // no sender starts from here on
	s.mu.Unlock()
	background.Wait()
	s.senders.Wait()
}

// repeat calls f now and after each pause, until ctx is done.
func repeat(ctx context.Context, pause time.Duration, f func()) {
	for f(); timing.Sleep(ctx, pause); {
		f()
	}
}
