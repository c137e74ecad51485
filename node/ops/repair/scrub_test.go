package repair

import (
	"fmt"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/health"
)

func TestFindDiffering(t *testing.T) {
	for digests, want := range map[string]string{"xxx": "[] false", "xyx": "[1] false", "xyz": "[] true", "xy": "[] true", "x": "[] false", "": "[] false", "xxyzx": "[2 3] false"} {
		replicas := map[string]Digests{}
		for i, sum := range digests {
			replicas[fmt.Sprint(i)] = Digests{wire.ClassValue: string(sum)}
		}
		if got := fmt.Sprint(findDiffering(replicas)); got != want {
			t.Errorf("%q: %s", digests, got)
		}
	}
}

func TestWhenFilesAreDue(t *testing.T) {
	now := time.Now()
	yesterday := now.Add(-24 * time.Hour)
	for name, c := range map[string]struct {
		state ScrubState
		want  bool
	}{
		"a new node":     {ScrubState{Since: yesterday}, false},
		"after a week":   {ScrubState{Since: now.Add(-Every)}, true},
		"done recently":  {ScrubState{Files: FilePass{Began: yesterday}}, false},
		"failed":         {ScrubState{Files: FilePass{Began: yesterday, Failure: "EIO"}}, true},
		"requested":      {ScrubState{Request: 1, Files: FilePass{Began: now}}, true},
		"interrupted":    {ScrubState{Since: now, Running: &FilePass{}}, true},
		"a clock jumped": {ScrubState{Files: FilePass{Began: now.AddDate(2, 0, 0)}}, true},
	} {
		if got := c.state.areFilesDue(now); got != c.want {
			t.Errorf("%s: due is %v", name, got)
		}
	}
}

// A scrub passes only if every file and every replica was checked after the request.
func TestStatus(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		change func(f *facts, a *ScrubState)
		want   string
	}{
		"complete":       {func(*facts, *ScrubState) {}, ""},
		"old files":      {func(_ *facts, a *ScrubState) { a.Files.Request = 1 }, "running"},
		"old comparison": {func(_ *facts, a *ScrubState) { a.Shards[0] = ScrubResult{Request: 1, Began: now} }, "running"},
		"no leader":      {func(f *facts, a *ScrubState) { a.Shards, f.leaders = nil, nil }, "not_compared"},
		"a silent node":  {func(f *facts, _ *ScrubState) { f.states["b"] = nil }, "not_verified"},
		"a missing replica": {func(_ *facts, a *ScrubState) {
			a.Shards[0] = ScrubResult{Request: 2, Began: now, Missing: []string{"b"}}
		}, "not_compared"},
		"repaired damage": {func(_ *facts, a *ScrubState) { a.Files.Found = []string{"x"} }, "damaged_data"},
		"a difference": {func(_ *facts, a *ScrubState) {
			a.Shards[0] = ScrubResult{Request: 2, Began: now, Differing: []string{"b"}}
		}, "replica_differs"},
	} {
		a := &ScrubState{Request: 2, Files: FilePass{Request: 2, Began: now}, Shards: map[ids.Shard]ScrubResult{0: {Request: 2, Began: now}}}
		f := facts{states: map[string]*ScrubState{"a": a}, shards: []ids.Shard{0}, leaders: map[ids.Shard]string{0: "a"}}
		c.change(&f, a)
		s, got := f.status(), ""
		if s.IsRunning {
			got = "running"
		}
		for _, finding := range s.Findings {
			got += finding.Code
		}
		if got != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// A replica that misses a comparison is reported only if neither a transfer nor an election explains that.
func TestWhenAComparisonIsRepeated(t *testing.T) {
	const dead, copying, idle = 2, 3, 4
	nodes := health.NewModel(4, health.Report{Node: 1}, health.Report{Node: copying, Condition: health.Condition{IsCopying: true}}, health.Report{Node: idle})
	type list = []ids.Node
	for name, c := range map[string]struct {
		change func(after *shards.Status)
		want   bool
	}{
		"a node stays down":            {func(*shards.Status) {}, false},
		"a replica falls behind":       {func(s *shards.Status) { s.Behind = list{dead, idle} }, false},
		"a replica is being copied":    {func(s *shards.Status) { s.Behind = list{dead, copying} }, true},
		"a replica has caught up":      {func(s *shards.Status) { s.Behind = nil }, true},
		"a learner has been removed":   {func(s *shards.Status) { s.Learners = nil }, true},
		"a voter has been removed":     {func(s *shards.Status) { s.Voters = list{1, dead} }, true},
		"another node leads the group": {func(s *shards.Status) { s.Leads = false }, true},
	} {
		before := shards.Status{Leads: true, Voters: list{1, dead, idle}, Learners: list{copying}, Behind: list{dead}}
		after := before
		c.change(&after)
		got := hasChanged(before, after) || isBeingCopied(after, nodes)
		if got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestAComparisonIsRepeatedWhenAMissingNodeReturns(t *testing.T) {
	missed := ScrubResult{Missing: []string{"down", "running"}, Incarnations: map[string]uint64{"running": 4}}
	for name, c := range map[string]struct {
		report health.Report
		behind []ids.Node
		want   bool
	}{
		"a node that was down has started":    {health.Report{Node: 2, Name: "down", Incarnation: 1}, nil, true},
		"it has not caught up yet":            {health.Report{Node: 2, Name: "down", Incarnation: 1}, []ids.Node{2}, false},
		"a running node has restarted":        {health.Report{Node: 2, Name: "running", Incarnation: 5}, nil, true},
		"a running node has merely failed":    {health.Report{Node: 2, Name: "running", Incarnation: 4}, nil, false},
		"a node that took part has restarted": {health.Report{Node: 2, Name: "other", Incarnation: 5}, nil, false},
	} {
		if got := hasReturned(missed, shards.Status{Behind: c.behind}, health.NewModel(3, c.report)); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
