package repair

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/util/statefile"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/ops/health"
	"dormouse/persistence/store"
)

// ScrubOptions connects a Scrubber to its node.
type ScrubOptions struct {
	Dir    string // the data directory
	Name   string // of this node
	Store  *store.Store
	Engine *shards.Engine
	Health func() health.Model
	Log    *slog.Logger

	// Paced runs work as maintenance.
	Paced func(ctx context.Context, work func(context.Context) error) error
	// Members returns the nodes of the cluster, including this one.
	Members func(context.Context) ([]api.Node, error)
	// Ask passes a message to Scrubber.Serve at a node, which may be this one. It returns nil if there is no response.
	Ask func(ctx context.Context, to api.Node, m ScrubMessage) *ScrubResponse
	// RereadInBackup makes the next backup read all records of a shard that this node leads.
	RereadInBackup func(context.Context, ids.Shard) error
	// MendKeyFile repairs the file of the seal keys, and returns a description of its damage or "".
	MendKeyFile func() string
}

// ScrubMessage is what one node asks of another's Scrubber (docs/formats/calls.md). An empty one asks for the state.
type ScrubMessage struct {
	Request    int64        `json:"request,omitempty"`
	Comparison uint64       `json:"comparison,omitempty,string"` // asks for the digests with this ID instead
	Result     *ScrubResult `json:"result,omitempty"`
}

// ScrubResponse is the response to a ScrubMessage.
type ScrubResponse struct {
	State  *ScrubState `json:"state,omitempty"`
	Leads  []ids.Shard `json:"leads,omitempty"`
	Digest digest      `json:"digest,omitzero"`
}

// Scrubber scrubs one node. Its methods may be called concurrently.
type Scrubber struct {
	o    ScrubOptions
	news chan struct{}
	jobs sync.WaitGroup // compute digests

	mu        sync.Mutex // guards all below; never held during I/O
	state     ScrubState
	digests   map[ids.Shard]*digestJob
	isUnsaved bool
}

// NewScrubber returns a Scrubber, which the caller must close after the engine and before the store.
func NewScrubber(o ScrubOptions) *Scrubber {
	s := &Scrubber{o: o, news: make(chan struct{}, 1), digests: map[ids.Shard]*digestJob{}}
	state, err := statefile.Read[ScrubState](filepath.Join(o.Dir, stateFile))
	if err != nil {
		state = ScrubState{Since: time.Now(), Shards: map[ids.Shard]ScrubResult{}}
	}
	s.state = state
	s.isUnsaved = err != nil
	return s
}

// State returns a copy of this node's state.
func (s *Scrubber) State() ScrubState {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.state
	state.Shards = maps.Clone(state.Shards)
	return state
}

func (s *Scrubber) update(change func(*ScrubState)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.state)
	s.isUnsaved = true
}

// save runs only on the goroutine of Run. A state that is lost merely repeats some work.
func (s *Scrubber) save() {
	s.mu.Lock()
	isUnsaved := s.isUnsaved
	s.isUnsaved = false
	s.mu.Unlock()
	if !isUnsaved {
		return
	}
	err := statefile.Write(filepath.Join(s.o.Dir, stateFile), s.State())
	if err != nil {
		s.o.Log.Info("cannot save the progress of the scrub", "error", err)
	}
}

// Serve handles a message from a node. It returns nil if it could not act on a result.
func (s *Scrubber) Serve(ctx context.Context, m ScrubMessage) *ScrubResponse {
	if m.Comparison != 0 {
		return &ScrubResponse{Digest: s.digestOf(m.Comparison)}
	}
	defer timing.Wake(s.news) // this node may also have become the leader of a shard that is due
	if m.Request > s.State().Request {
		s.update(func(state *ScrubState) { state.Request = max(state.Request, m.Request) })
	}
	if m.Result == nil {
		return &ScrubResponse{State: new(s.State()), Leads: slices.DeleteFunc(s.o.Store.Shards().All(), s.isLedElsewhere)}
	}
	err := s.acceptResult(ctx, *m.Result)
	if err != nil {
		s.o.Log.Error("cannot set a differing replica aside", "shard", int(m.Result.Shard), "error", err)
		return nil
	}
	return &ScrubResponse{}
}

func (s *Scrubber) isLedElsewhere(shard ids.Shard) bool {
	group, _ := s.o.Engine.Status(shard)
	return !group.Leads
}

// checkEvery is how often a node looks for due work, and saves its position.
const checkEvery = time.Minute

// Run does the work that is due until ctx ends.
func (s *Scrubber) Run(ctx context.Context) {
	defer s.save()
	for ctx.Err() == nil {
		if s.State().areFilesDue(time.Now()) {
			s.save() // so that a crash does not lose the request
			s.verifyFiles(ctx)
		}
		s.save()
		state := s.State()
		for _, shard := range s.o.Store.Shards().All() {
			group, _ := s.o.Engine.Status(shard)
			if group.Leads && (state.isShardDue(time.Now(), shard) || hasReturned(state.Shards[shard], group, s.o.Health())) {
				s.compare(ctx, group)
			}
		}
		timing.SleepOrWake(ctx, checkEvery, s.news)
	}
}

var errSuperseded = errors.New("a new scrub was requested")

// verifyFiles continues the running pass, or begins one. A new request makes it begin again.
func (s *Scrubber) verifyFiles(ctx context.Context) {
	state := s.State()
	pass := FilePass{Request: state.Request, Began: time.Now()}
	if state.Running != nil && state.Running.Request == state.Request {
		pass = *state.Running
	}
	foundBefore := pass.Found
	savedAt := time.Now()
	err := s.o.Paced(ctx, func(ctx context.Context) error {
		return s.o.Store.VerifyFiles(pass.Position, func(p store.ScrubProgress) error {
			pass.Position = p.Position
			pass.Done = p.Done
			pass.Total = p.Total
			pass.Found = slices.Concat(foundBefore, p.Found)
			s.update(func(state *ScrubState) { state.Running = new(pass) })
			if time.Since(savedAt) >= checkEvery {
				s.save()
				savedAt = time.Now()
			}
			if s.State().Request != pass.Request {
				return errSuperseded
			}
			return owner.Pause(ctx)
		})
	})
	if ctx.Err() != nil || errors.Is(err, errSuperseded) {
		return
	}
	if err != nil {
		pass.Failure = err.Error()
	}
	keyDamage := s.o.MendKeyFile()
	if keyDamage != "" {
		pass.Found = append(pass.Found, keyDamage)
	}
	s.o.Log.Info("verified the files of the store", "bytes", pass.Total, "damaged_files", len(pass.Found), "error", err)
	s.update(func(state *ScrubState) {
		state.Files = pass
		state.Running = nil
	})
}
