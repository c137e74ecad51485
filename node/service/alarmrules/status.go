package alarmrules

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/selections"
)

const (
	// changeWait is how long the response to a change of an alarm rule waits for the background scan to
	// recount the rule's devices and alarms. countWait is the same limit for all other responses.
	changeWait = 3 * time.Second
	countWait  = time.Second
	// callTimeout is the time that a shard's leader gets to return its alarm rule counts, in addition to the
	// time that it may wait for a scan of its devices.
	callTimeout = 2 * time.Second
)

// List returns all of the tenant's alarm rules with their status, sorted by name.
func (s *Service) List(ctx context.Context) (List, error) {
	list := List{Rules: []Rule{}}
	b, err := s.readRuleSnapshot()
	if err != nil || len(b.rules) == 0 {
		return list, err
	}
	parts := s.gatherCounts(ctx, countArgs{Version: b.version}, countWait)
	names := s.use.In(ctx, s.tenant)
	for _, name := range slices.Sorted(maps.Keys(b.rules)) {
		list.Rules = append(list.Rules, s.describe(b, name, parts, names))
	}
	return list, nil
}

// Get returns the named alarm rule with its status, or api.ErrNotFound if there is no such rule.
func (s *Service) Get(ctx context.Context, name string) (Rule, error) {
	return s.show(ctx, name, countWait)
}

// showChanged builds the API response to a change of the named alarm rule. If the change returned an error,
// passed as the argument failed, showChanged returns that error. Otherwise it waits briefly for the shard
// leaders to apply the change, and returns the rule with its status.
func (s *Service) showChanged(ctx context.Context, name string, failed error) (Rule, error) {
	if failed != nil {
		return Rule{}, failed
	}
	wait := changeWait
	if s.skipsRecount {
		wait = 0
	}
	r, err := s.show(ctx, name, wait)
	if err != nil { // this node's replica is behind, or the rule was already removed
		err = fmt.Errorf("%w: %v", api.ErrUnknown, err)
	}
	return r, err
}

func (s *Service) show(ctx context.Context, name string, wait time.Duration) (Rule, error) {
	b, _, err := s.find(name)
	if err != nil {
		return Rule{}, err
	}
	return s.describe(b, name, s.gatherCounts(ctx, countArgs{Version: b.version}, wait), s.use.In(ctx, s.tenant)), nil
}

// describe returns the named alarm rule with its status. The argument parts holds each shard's counts of
// devices and alarms, which describe adds up.
func (s *Service) describe(b *book, name string, parts []tallies, names *selections.Binder) Rule {
	record := b.rules[name].Record
	status := Status{
		Sentence: s.sentence(&record.Rule), Created: record.Created, Warnings: s.warnings(&record),
		Shelves: currentShelves(b.shelves[name].Record.Shelves, time.Now()), Flooded: floodedCells(b.floods[name].Record.Ends),
	}
	if b.set.Rule(name) != nil {
		total, lacking := sum(parts, name, b.rules[name].Revision)
		status.Counts = total.Counts
		status.AsOf = total.AsOf.UTC().Truncate(time.Millisecond)
		status.Counting = lacking
	}
	record.Rule.Filter = names.Show(record.selection())
	return Rule{record.Rule, status}
}

func (s *Service) sentence(d *alarmrule.Definition) string {
	if d.Field != "" {
		return d.Sentence(s.labelOf(d, d.Path.First()).Name)
	}
	if r := s.resourceOf(d); r != nil {
		return d.Sentence(r.Name)
	}
	return d.Sentence("")
}

// warnings returns sentences that warn the user when an alarm rule covers less than intended. That happens if
// the rule's resource path no longer fits the device types, or if its filter names a group that does not
// exist.
func (s *Service) warnings(record *ruleRecord) (list []string) {
	if err := CheckPath(&record.Rule, s.env.ModelOf(s.tenant), s.env.ProtocolsOf(s.tenant)); err != nil {
		list = append(list, "The rule no longer matches the device types. Check its "+err.Error())
	}
	for _, name := range slices.Sorted(maps.Keys(record.Groups)) {
		if len(record.Groups[name]) == 0 {
			list = append(list, "The group "+name+" in the rule's filter does not exist.")
		}
	}
	return list
}

// tally holds the numbers of devices and alarms that the background scan of one shard has counted for one
// alarm rule.
type tally struct {
	Counts
	Revision uint64    `json:"revision"` // the revision of the rule that was counted
	AsOf     time.Time `json:"asOf"`
	Due      int       `json:"due,omitzero"` // the tenant's silent devices that are waiting for the decision on floods
	// For a rule that detects floods, Expected counts the devices that should be reporting, and Missing
	// counts those that are silent. Both are keyed by radio cell, with the total under
	// alarmrule.WholeScope.
	Expected map[string]int `json:"expected,omitempty"`
	Missing  map[string]int `json:"missing,omitempty"`
}

// tallies maps the name of each of a tenant's alarm rules to the rule's device and alarm counts in one shard.
type tallies map[string]*tally

// sum adds up the device and alarm counts of the named alarm rule over all shards. The result lacking is the
// number of shards that have no counts for this revision of the rule.
func sum(parts []tallies, name string, revision uint64) (total tally, lacking int) {
	total.Expected = map[string]int{}
	total.Missing = map[string]int{}
	for _, part := range parts {
		t := part[name]
		if t == nil || t.Revision != revision {
			lacking++
			continue
		}
		total.Counts = Counts{total.Devices + t.Devices, total.Blind + t.Blind, total.Open + t.Open}
		if total.AsOf.IsZero() || t.AsOf.Before(total.AsOf) {
			total.AsOf = t.AsOf
		}
		for cell, n := range t.Expected {
			total.Expected[cell] += n
		}
		for cell, n := range t.Missing {
			total.Missing[cell] += n
		}
	}
	return total, lacking
}

type countArgs struct {
	owner.InShard
	Version uint64        `json:"version"`        // the version of the caller's rule snapshot
	Wait    time.Duration `json:"wait,omitzero"`  // how long to wait for a sweep with that version, or for a cheap new sweep
	Cells   []string      `json:"cells,omitzero"` // the cells for which Expected is wanted; if nil, Missing is omitted too
}

var countMethod = owner.New("countAlarmRules", owner.Again, (*Service).count)

// gatherCounts asks the leader of every shard for the device and alarm counts of the tenant's alarm rules, and
// returns them indexed by shard. The entry of a shard that does not respond in time is nil.
func (s *Service) gatherCounts(ctx context.Context, a countArgs, wait time.Duration) []tallies {
	ctx, cancel := context.WithTimeout(ctx, wait+callTimeout)
	defer cancel()
	var calls sync.WaitGroup
	parts := make([]tallies, s.env.Shards)
	for i := range parts { // call all shards concurrently, because the calls mostly wait
		calls.Go(func() {
			parts[i], _ = countMethod.Call(ctx, s, countArgs{owner.In(ids.Shard(i)), a.Version, wait, a.Cells})
		})
	}
	calls.Wait()
	return parts
}

// count returns the device and alarm counts for the tenant's alarm rules from the latest background scan of
// the shard. If a.Wait is set, it first waits for an up-to-date scan.
func (s *Service) count(ctx context.Context, at owner.Here, a *countArgs) (tallies, error) {
	if a.Wait > 0 {
		s.awaitSweep(ctx, at.Shard(), a)
	}
	part := tallies{}
	last := s.shards[at.Shard()].last()
	for name, t := range last.tallies[s.tenant] {
		part[name] = &tally{Counts: t.Counts, Revision: t.Revision, AsOf: t.AsOf, Due: len(last.due[s.tenant]), Expected: map[string]int{}}
		for _, cell := range a.Cells {
			part[name].Missing = t.Missing
			part[name].Expected[cell] = t.Expected[cell]
		}
	}
	return part, nil
}

// awaitSweep waits until the shard's devices have been scanned with version a.Version of the alarm rules, or
// until a.Wait has passed. If the node has few devices, it also requests a new scan with all rules and waits
// for that scan.
func (s *Service) awaitSweep(ctx context.Context, shard ids.Shard, a *countArgs) {
	ctx, cancel := context.WithTimeout(ctx, a.Wait)
	defer cancel()
	state := &s.shards[shard]
	asked := time.Now()
	if state.last().isSmall {
		state.recount.Store(true)
	}
	for pause := time.Millisecond; ; pause = min(2*pause, 50*time.Millisecond) {
		if last := state.last(); last.library.of(s.tenant).version == a.Version && (!last.isSmall || !last.lastWhole.Before(asked)) {
			return
		}
		s.sweeper.Wake(shard)
		if !timing.Sleep(ctx, pause) {
			return
		}
	}
}
