package subscriptions

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

const (
	keptMessages = 20 // most recently sent messages to keep per subscription
	sampleEvery  = 5 * time.Second
	keptSamples  = 6 // lag samples to keep; the trend is measured against the oldest
)

// Figures holds the delivery statistics of one subscription on one node, counted since the node
// started.
type Figures struct {
	Tenant, Name                           string
	Paused                                 bool    // also true while the tenant is suspended
	Lag                                    float64 // seconds, at the last sample, in the shards that the node leads
	Delivered, Failures, DeadLetters, Gaps uint64
}

// health holds a node's statistics, last error and recent messages for one subscription. It exists only
// in memory.
type health struct {
	commandsTried  atomic.Uint64                 // latest revision that has tried to subscribe to MQTT commands
	unsavedSession atomic.Pointer[brokerSession] // MQTT session state that has not been stored yet, or nil
	alarmed        time.Time                     // when the gap alarm was last raised; used only by checkLosses

	mu          sync.Mutex
	figures     Figures
	failing     bool // whether the target was failing according to the last log entry
	homeFailing bool // this node leads the home shard, and sending mail or receiving commands is failing
	lastError   *Problem
	recent      []*letter // recently delivered messages, oldest first
	lags        []float64 // lag samples in seconds, oldest first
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

// addVerdict records the outcome of a delivery attempt in the subscription's statistics. It reports
// whether the target has started or stopped failing.
func (h *health) addVerdict(now time.Time, v attemptOutcome, failing, accepted bool) (changed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if v.problem != "" {
		h.lastError = &Problem{Time: now.UTC().Truncate(time.Millisecond), Message: v.problem}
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

// describe copies a subscription's health on this node into status: the last error, the oldest recorded
// measurement of the delivery lag, and whether sending email or receiving commands is failing.
func (h *health) describe(status *shardStatus) {
	h.mu.Lock()
	defer h.mu.Unlock()
	status.LastError = h.lastError
	status.Failing = status.Failing || h.homeFailing
	if len(h.lags) > 0 {
		status.EarlierLag = new(h.lags[0])
	}
}

// recentIn returns the recently delivered messages that came from the given shard.
func (h *health) recentIn(shard ids.Shard) []*letter {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.recent), func(l *letter) bool { return l.message.Shard != shard })
}

// eachLedReader calls visit for each subscription's log reader in every shard that this node leads. If
// no subscriptions exist, it does not read the store.
func (s *shared) eachLedReader(visit func(owner.Here, feed.Place)) {
	if len(s.listEntries()) == 0 {
		return
	}
	for shard := range ids.Shard(s.env.Shards) {
		if at, led := s.o.Door.Led(shard); led {
			places, _ := s.o.Log.Readers(at) // repairShard reports errors in reading the store
			for _, p := range places {
				if p.Reader.Service == changelog.Subscriptions {
					visit(at, p)
				}
			}
		}
	}
}

// sampleLags measures and records each subscription's largest lag in the shards that this node leads.
func (s *shared) sampleLags() {
	lags := map[feed.Reader]float64{}
	s.eachLedReader(func(at owner.Here, p feed.Place) {
		if !s.isCaughtUp(at.Shard(), p.Reader) {
			status, _, _ := s.measureProgress(at, p)
			lags[p.Reader] = max(lags[p.Reader], status.Lag)
		}
	})
	for _, e := range s.listEntries() {
		e.health.addLag(lags[e.definition.reader()])
	}
}

// Figures returns this node's delivery statistics for all subscriptions.
func (s *Service) Figures() (all []Figures) {
	suspended := s.o.Suspended()
	for _, e := range s.listEntries() {
		e.health.mu.Lock()
		f := e.health.figures
		d := &e.definition
		e.health.mu.Unlock()
		f.Tenant = access.Named(d.tenant)
		f.Name = d.Name
		f.Paused = d.Record.PauseReason != "" || suspended[d.tenant]
		all = append(all, f)
	}
	return all
}
