package fleet

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/internal/domain/triage"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

const (
	// maxCohorts limits how many cohorts a node describes in detail for the fleet overview. A cohort is a set
	// of devices with the same problem and the same attributes, such as the firmware version. A node collects
	// up to ten times as many cohorts, and reports the attributes of only the largest.
	maxCohorts = 5000
	// maxEndedScan is the maximum number of operations that the fleet overview reads, in all shards together,
	// to count the successful and the failed operations.
	maxEndedScan = 20_000
)

// Overview implements api.Search. It merges the summaries of all nodes, and groups the devices that
// have problems by their common traits. The result is cached only if it covers all shards.
func (f *Fleet) Overview(ctx context.Context) (api.Overview, error) {
	if o, found := f.overviews.Get(f.whose.tenant); found {
		return o, nil
	}
	all, gaps, err := f.searchCluster(ctx, search.Search{}, searchRequest{Count: true, Summary: true})
	if err != nil {
		return api.Overview{}, err
	}
	summary := all.Summary
	now := time.Now()
	o := api.Overview{
		Total: all.Total, States: map[string]int64{}, Problems: []api.Problem{}, Approximate: summary.Cut,
		CheckIns: summary.CheckIns.Hours(cmp.Or(all.AsOf, now)), HalfAwakeBy: summary.Sleeps.HalfBy(now),
		FullHandshakes: summary.FullHandshakes, Operations: &summary.Operations, AsOf: apiTime(all.AsOf), Gaps: gaps,
	}
	o.Operations.HalfOutBy = summary.Waits.HalfBy(now)
	for _, state := range search.States {
		o.States[state] = all.Census[search.State.String()][state]
	}
	for _, g := range triage.Groups(summary.Cohorts, triage.Fleet{Total: all.Total, By: all.Census}) {
		o.Problems = append(o.Problems, api.Problem{Group: g})
	}
	if gaps.None() {
		f.overviews.Put(f.whose.tenant, o, o.Total)
	}
	return o, nil
}

// tryLoadGroupTree returns the tenant's groups, or nil if they cannot be read in two seconds.
// Groups are spread over all shards, and the overview must work while one has no leader.
func (f *Fleet) tryLoadGroupTree(ctx context.Context) groupTree {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	groups, err := f.loadGroupTree(ctx)
	if err != nil {
		f.logger.Debug("cannot load the groups; the overview is shown without them", "error", err)
	}
	return groups
}

// overviewPart holds one node's contribution to the fleet overview: the counts for the shards that the node
// leads. Its encoding is specified in docs/formats/calls.md.
type overviewPart struct {
	Cohorts    []triage.Cohort     `json:"cohorts,omitempty"`
	Cut        bool                `json:"cut,omitempty"` // some cohorts lost their traits
	CheckIns   triage.CheckIns     `json:"checkIns"`
	Sleeps     triage.Waits        `json:"sleeps"` // the times until sleeping devices check in
	Waits      triage.Waits        `json:"waits"`  // the same for each of their operations
	Operations api.OperationCounts `json:"operations"`

	FullHandshakes api.FullHandshakes `json:"fullHandshakes,omitzero"`

	cohortIndex map[string]int // the index in Cohorts, by kind, cause and traits
}

func newOverviewPart() *overviewPart {
	return &overviewPart{Operations: api.OperationCounts{Open: map[string]int64{}}, cohortIndex: map[string]int{}}
}

// addDevice adds a device's expected check-ins, its open operations and its handshakes to the overview.
func (s *overviewPart) addDevice(e *searchindex.Entry, now time.Time) {
	s.CheckIns.Add(e.Outlook())
	s.addFullHandshakes(e)
	asleep := e.State() == checkin.Asleep
	if asleep {
		s.Sleeps.Add(now, e.Next(), 1)
	}
	if n := e.Waiting(); n > 0 {
		s.Operations.Open[string(e.State())] += n
		if asleep {
			s.Waits.Add(now, e.Next(), n)
		}
	}
}

// addClass adds a set of devices with identical attributes to the overview's list of problems, if those
// devices are rejected by the server, late for their check-in, lost or not responding. The argument node is the name of the
// node that leads their shard.
func (s *overviewPart) addClass(class *searchindex.Class, groups []string, node string) {
	if cause := class.Refused(); cause != "" {
		s.addCohort(triage.Cohort{Kind: triage.Refused, Cause: cause, Count: class.Count})
		return
	}
	if !triage.Kind(class.State()).IsSilence() {
		return
	}
	c := triage.Cohort{Kind: triage.Kind(class.State()), Count: class.Count, Since: apiTime(class.Since())}
	addTrait := func(key search.Key, value string) {
		if key != search.State && key != search.Desired {
			c.Traits = append(c.Traits, triage.Trait{Word: key.String(), Value: value})
		}
	}
	class.Each(addTrait)
	addTrait(search.Node, node)
	for _, name := range groups {
		addTrait(search.Group, name)
	}
	s.addCohort(c)
}

// addCohort adds a cohort, a set of devices with the same problem and attributes, to the overview. It merges
// c into an existing cohort with the same problem and attributes, if there is one. Once the list is too long,
// new cohorts lose their attributes and are merged by problem alone.
func (s *overviewPart) addCohort(c triage.Cohort) {
	parts := []string{string(c.Kind), c.Cause}
	for _, t := range c.Traits {
		parts = append(parts, t.Word, t.Value)
	}
	key := strings.Join(parts, "\x00")
	switch at, found := s.cohortIndex[key]; {
	case found:
		s.Cohorts[at].Count += c.Count
		s.Cohorts[at].Since = triage.Earlier(s.Cohorts[at].Since, c.Since)
	case len(s.Cohorts) >= 10*maxCohorts && c.Traits != nil:
		c.Traits = nil
		s.addCohort(c)
	default:
		s.cohortIndex[key] = len(s.Cohorts)
		s.Cohorts = append(s.Cohorts, c)
	}
}

// trim limits the size of the overview's list of cohorts (sets of devices with the same problem and
// attributes). It keeps the maxCohorts largest unchanged. The others lose their attributes and are merged by
// problem, so that their devices are still counted.
func (s *overviewPart) trim() {
	if len(s.Cohorts) <= maxCohorts {
		return
	}
	all := s.Cohorts
	slices.SortFunc(all, func(a, b triage.Cohort) int { return cmp.Compare(b.Count, a.Count) })
	s.Cohorts = slices.Clone(all[:maxCohorts])
	s.Cut = true
	clear(s.cohortIndex)
	for _, c := range all[maxCohorts:] {
		c.Traits = nil
		s.addCohort(c)
	}
}

// merge adds another node's part of the overview to s.
func (s *overviewPart) merge(other *overviewPart) {
	s.Cohorts = append(s.Cohorts, other.Cohorts...)
	s.Cut = s.Cut || other.Cut
	s.CheckIns.Merge(&other.CheckIns)
	s.Sleeps.Merge(&other.Sleeps)
	s.Waits.Merge(&other.Waits)
	mergeFullHandshakes(&s.FullHandshakes, other.FullHandshakes)
	for state, n := range other.Operations.Open {
		s.Operations.Open[state] += n
	}
	s.Operations.Done += other.Operations.Done
	s.Operations.Failed += other.Operations.Failed
	s.Operations.More = s.Operations.More || other.Operations.More
}

// finishSummary completes this node's part of the fleet overview with two counts that the in-memory device
// tables cannot supply: rejected devices that have never registered, and operations that have ended.
func (l *searcher) finishSummary() error {
	for shard, t := range l.tables {
		rejectedErr := l.countRejectedUnregistered(shard, t)
		operationsErr := l.countEndedOperations(shard, t)
		if err := cmp.Or(rejectedErr, operationsErr); err != nil {
			return err
		}
	}
	l.result.Census.addCount(search.Node.String(), l.result.Node, l.result.Total)
	l.result.Summary.trim()
	return nil
}

// countEndedOperations counts a shard's successful and failed operations among those created in the last 24
// hours, for the fleet overview. It reads at most maxEndedScan divided by the number of shards, and marks the
// counts as incomplete (the field More) if it stops at that limit.
func (l *searcher) countEndedOperations(shard ids.Shard, t *searchindex.Table) error {
	counts := &l.result.Summary.Operations
	devices := searchindex.Cursor{Table: t}
	left := maxEndedScan / int(l.env.Shards)
	from := wire.OperationKey(ids.NextOperation(shard, l.now.Add(-24*time.Hour), 0))
	return wire.Walk(l.state, shard, wire.ClassOperation, from, nil, true, func(_, record []byte) (bool, error) {
		left--
		if left < 0 {
			counts.More = true
			return false, nil
		}
		op, err := operations.Parse(record)
		if err != nil {
			return false, err
		}
		switch e := devices.Find(op.Device); {
		case e == nil || !l.whose.has(e.Tenant()):
		case op.Status == operations.Successful:
			counts.Done++
		case op.Status == operations.Failed:
			counts.Failed++
		}
		return true, nil
	})
}
