package repair

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/parallel"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// ScrubPath is the API path that starts a scrub and shows its status.
const ScrubPath = "/cluster/scrub"

// ScrubAPI is what the routes need of a Scrubber.
type ScrubAPI interface {
	Start(context.Context) (ScrubStatus, error)
	Status(context.Context) (ScrubStatus, error)
}

// ScrubStatus describes the running or the last scrub of a cluster.
type ScrubStatus struct {
	IsRunning      bool               `json:"running"`
	VerifiedBytes  int64              `json:"verifiedBytes"`
	TotalBytes     int64              `json:"totalBytes"`
	ComparedShards int                `json:"comparedShards"`
	TotalShards    int                `json:"totalShards"`
	Findings       []api.RatedFinding `json:"findings"`
}

// Start makes all nodes check everything again.
func (s *Scrubber) Start(ctx context.Context) (ScrubStatus, error) {
	f, err := s.gather(ctx, ScrubMessage{})
	if err != nil {
		return ScrubStatus{}, err
	}
	f, err = s.gather(ctx, ScrubMessage{Request: max(f.request()+1, time.Now().UnixMilli())})
	return f.status(), err
}

// Status asks all nodes. It also passes the latest request on to any node that has missed it.
func (s *Scrubber) Status(ctx context.Context) (ScrubStatus, error) {
	f, err := s.gather(ctx, ScrubMessage{})
	if err != nil {
		return ScrubStatus{}, err
	}
	for _, state := range f.states {
		if state != nil && state.Request < f.request() {
			f, err = s.gather(ctx, ScrubMessage{Request: f.request()})
			break
		}
	}
	return f.status(), err
}

// facts is the input of a ScrubStatus.
type facts struct {
	states  map[string]*ScrubState // by the node's name; nil if the node has not responded
	shards  []ids.Shard            // to be compared
	leaders map[ids.Shard]string
	health  health.Model
}

func (s *Scrubber) gather(ctx context.Context, m ScrubMessage) (facts, error) {
	nodes, err := s.o.Members(ctx)
	f := facts{states: map[string]*ScrubState{}, leaders: map[ids.Shard]string{}, health: s.o.Health()}
	responses := parallel.Map(nodes, func(n api.Node) *ScrubResponse { return s.o.Ask(ctx, n, m) })
	for i, n := range nodes {
		response := cmp.Or(responses[i], &ScrubResponse{})
		f.states[n.Name] = response.State
		for _, shard := range response.Leads {
			f.leaders[shard] = n.Name
		}
	}
	if len(nodes) > 1 {
		f.shards = s.o.Store.Shards().All()
	}
	return f, err
}

func (f facts) request() (latest int64) {
	for _, state := range f.states {
		if state != nil {
			latest = max(latest, state.Request)
		}
	}
	return latest
}

func (f facts) status() ScrubStatus {
	s := ScrubStatus{TotalShards: len(f.shards), Findings: []api.RatedFinding{}}
	for _, name := range slices.Sorted(maps.Keys(f.states)) {
		f.addFiles(&s, name)
	}
	for _, id := range slices.Sorted(maps.Keys(f.health.Reports)) {
		r := f.health.Reports[id]
		for _, d := range r.Diverged {
			s.addDiffering(d.Shard, r.Name)
		}
		for _, d := range r.Damage {
			s.addDamage(d.What, r.Name)
		}
	}
	var incomplete, missing []string
	for _, shard := range f.shards {
		r, found := f.result(shard)
		switch {
		case !found && f.leaders[shard] != "" && f.request() > 0:
			s.IsRunning = true
		case !found, len(r.Missing) > 0:
			incomplete = append(incomplete, api.ShardName(shard))
			missing = append(missing, r.Missing...)
		default:
			s.ComparedShards++
		}
		for _, name := range r.Differing {
			s.addDiffering(shard, name)
		}
		if r.IsDisputed {
			s.add(api.SeverityFault, health.ReplicaDiffers, fmt.Sprintf("The replicas of shard %s differ.", api.ShardName(shard)), askDoctor)
		}
	}
	if len(incomplete) > 0 {
		slices.Sort(missing)
		missing = slices.Compact(missing)
		sentence := "Not all replicas of these shards have been compared: " + strings.Join(incomplete, ", ") + "."
		if len(missing) > 0 {
			sentence += " These nodes did not take part: " + strings.Join(missing, ", ") + "."
		}
		s.add(api.SeverityUnchecked, "not_compared", sentence, scrubAgain, missing...)
	}
	return s
}

const (
	askDoctor  = "Run dormouse doctor, which says what remains to be done."
	scrubAgain = "Run dormouse scrub when dormouse doctor reports no fault."
)

func (f facts) addFiles(s *ScrubStatus, name string) {
	state := f.states[name]
	if state == nil || state.Files.Began.IsZero() && state.Running == nil && f.request() == 0 {
		s.add(api.SeverityUnchecked, "not_verified", fmt.Sprintf("The files of node %s have not been verified.", name), scrubAgain, name)
		return
	}
	pass := *cmp.Or(state.Running, &state.Files)
	if pass.Request < f.request() {
		pass = FilePass{}
	}
	hangs := slices.ContainsFunc(slices.Collect(maps.Values(f.health.Reports)), func(r health.Report) bool { return r.Name == name && r.Disk.Hangs })
	if hangs {
		pass.Failure = "the disk does not respond"
	} else if state.Running != nil || pass.Began.IsZero() {
		s.IsRunning = true
	}
	s.VerifiedBytes += pass.Done
	s.TotalBytes += pass.Total
	for _, what := range pass.Found {
		s.addDamage(what, name)
	}
	if pass.Failure != "" {
		s.add(api.SeverityFault, health.DiskFails, fmt.Sprintf("Node %s could not read all its files: %s.", name, pass.Failure), "Check the disk.", name)
	}
}

// result returns the latest result of a shard, if it is from after the request.
func (f facts) result(shard ids.Shard) (latest ScrubResult, found bool) {
	request := f.request()
	for _, state := range f.states {
		if state == nil {
			continue
		}
		if r := state.Shards[shard]; r.Request >= request && r.Began.After(latest.Began) {
			latest = r
			found = true
		}
	}
	return latest, found
}

func (s *ScrubStatus) addDamage(what, node string) {
	s.add(api.SeverityFault, health.DamagedData, fmt.Sprintf("On node %s, %s.", node, what), "Check the disk. "+askDoctor, node)
}

func (s *ScrubStatus) addDiffering(shard ids.Shard, node string) {
	sentence := fmt.Sprintf("The replica of shard %s on node %s differs from the other replicas.", api.ShardName(shard), node)
	s.add(api.SeverityFault, health.ReplicaDiffers, sentence, askDoctor, node)
}

func (s *ScrubStatus) add(severity api.Severity, code, sentence, cure string, nodes ...string) {
	s.Include(api.RatedFinding{Severity: severity, Topic: "data", Nodes: nodes, Finding: api.Finding{Code: code, Sentence: sentence, Cure: cure}})
}

// Include adds a finding, unless the status has it already.
func (s *ScrubStatus) Include(f api.RatedFinding) {
	if !slices.ContainsFunc(s.Findings, func(other api.RatedFinding) bool { return other.Finding == f.Finding }) {
		s.Findings = append(s.Findings, f)
	}
}

// VerifyOthers runs a scrub, and returns the first finding that concerns any node but this one.
func (s *Scrubber) VerifyOthers(ctx context.Context) error {
	status, err := s.Start(ctx)
	for err == nil && status.IsRunning {
		timing.Sleep(ctx, time.Second)
		status, err = s.Status(ctx)
		err = cmp.Or(err, ctx.Err())
	}
	for _, f := range status.Findings {
		if !slices.Equal(f.Nodes, []string{s.o.Name}) {
			return f.Finding
		}
	}
	return err
}
