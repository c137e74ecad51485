package subscriptions

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/owner"
)

const (
	keptMessages = 20 // that a subscription has sent last
	sampleEvery  = 5 * time.Second
	keptSamples  = 6 // of the lag; the oldest gives the trend
)

// Figures are what one node has done for a subscription since it started.
type Figures struct {
	Tenant, Name                           string
	Paused                                 bool    // also while its tenant is suspended
	Lag                                    float64 // seconds, in the shards that the node leads, as of the last sample
	Delivered, Failures, DeadLetters, Gaps uint64
}

// health is what a node remembers of a subscription's delivery. It is never stored.
type health struct {
	commandsTried  atomic.Uint64                 // the last revision that has subscribed to its commands, or failed to
	unsavedSession atomic.Pointer[brokerSession] // is newer than the stored one
	alarmed        time.Time                     // when the alarm of a gap was last raised; only checkLosses uses it

	mu          sync.Mutex
	figures     Figures
	failing     bool // as last logged
	homeFailing bool // the mail or the commands fail, for which this node leads the home shard
	lastError   *Problem
	recent      []*letter // the oldest first
	lags        []float64 // likewise
}

func (h *health) addSent(now time.Time, messages []feed.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.figures.Delivered += uint64(len(messages))
	for i := max(0, len(messages)-keptMessages); i < len(messages); i++ {
		h.recent = append(h.recent, newLetter(now, &messages[i], ""))
	}
	h.recent = slices.Delete(h.recent, 0, max(0, len(h.recent)-keptMessages))
}

// addVerdict counts a problem. It returns true if the target has begun or ceased to fail.
func (h *health) addVerdict(now time.Time, v verdict, failing, accepted bool) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if v.problem != "" {
		h.lastError = &Problem{now.UTC().Truncate(time.Millisecond), v.problem}
		if v.setAside {
			h.figures.DeadLetters++
		} else {
			h.figures.Failures++
		}
	}
	changed = failing && !h.failing && v.problem != "" || !failing && h.failing && accepted
	h.failing = h.failing != changed
	return changed
}

func (h *health) addGap() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.figures.Gaps++
}

func (h *health) addLag(seconds float64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.figures.Lag = seconds
	h.lags = append(slices.Delete(h.lags, 0, max(0, len(h.lags)+1-keptSamples)), seconds)
}

// describe adds the last error and an earlier lag to a status.
func (h *health) describe(status *shardStatus) {
	h.mu.Lock()
	defer h.mu.Unlock()
	status.LastError, status.Failing = h.lastError, status.Failing || h.homeFailing
	if len(h.lags) > 0 {
		status.EarlierLag = new(h.lags[0])
	}
}

// recentIn returns the last messages that came from a shard.
func (h *health) recentIn(shard ids.Shard) []*letter {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.recent), func(l *letter) bool { return l.message.Shard != shard })
}

// eachLedReader calls visit for the readers of subscriptions in the shards that this node leads.
// Without subscriptions it reads nothing.
func (s *shared) eachLedReader(visit func(owner.Here, feed.Place)) {
	if len(s.listEntries()) == 0 {
		return
	}
	for shard := range ids.Shard(s.env.Shards) {
		if at, led := s.o.Door.Led(shard); led {
			places, _ := s.o.Log.Readers(at) // the repair reports a store that cannot be read
			for _, p := range places {
				if p.Reader.Service == changelog.Subscriptions {
					visit(at, p)
				}
			}
		}
	}
}

// sampleLags notes each subscription's lag in the shards that this node leads.
func (s *shared) sampleLags() {
	lags := map[feed.Reader]float64{}
	s.eachLedReader(func(at owner.Here, p feed.Place) {
		status, _, _ := s.measureProgress(at, p)
		lags[p.Reader] = max(lags[p.Reader], status.Lag)
	})
	for _, e := range s.listEntries() {
		e.health.addLag(lags[e.definition.reader()])
	}
}

// Figures returns those of all subscriptions at this node.
func (s *Service) Figures() (all []Figures) {
	suspended := s.o.Suspended()
	for _, e := range s.listEntries() {
		e.health.mu.Lock()
		f, d := e.health.figures, &e.definition
		e.health.mu.Unlock()
		f.Tenant, f.Name, f.Paused = access.Named(d.tenant), d.Name, d.Record.PauseReason != "" || suspended[d.tenant]
		all = append(all, f)
	}
	return all
}
