package alarmrules

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

// A change of rules that are limited to device groups concerns only the members of those groups. This file applies such
// a change without a sweep of the whole shard.

// groupChange is the difference between two snapshots of a tenant's rules.
type groupChange struct {
	names  []string          // of the rules that were added, changed or removed
	rules  []*alarmrule.Rule // those of them that are still in force
	groups []ids.Object      // sorted; each device to which such a rule applies or applied is directly in one of them
}

// changeWithinGroups compares two snapshots of a tenant's rules. The result ok is false if the change needs a whole sweep.
// That includes the rules for silent devices, because the decision on floods needs the results of all of them together.
func changeWithinGroups(old, current *book) (c groupChange, ok bool) {
	for _, r := range slices.Concat(old.set.Rules(), current.set.Rules()) {
		isInBoth := old.set.Rule(r.Name) != nil && current.set.Rule(r.Name) != nil
		if isInBoth && old.revisionsOf(r.Name) == current.revisionsOf(r.Name) {
			continue
		}
		required, isRequired := groups.Required(&r.Scope, r.Groups)
		if !isRequired || r.Measure == alarmrule.OfSilence {
			return c, false
		}
		c.names = append(c.names, r.Name)
		c.groups = append(c.groups, required...)
		if r == current.set.Rule(r.Name) {
			c.rules = append(c.rules, r)
		}
	}
	slices.Sort(c.groups)
	return c, true
}

// revisionsOf returns the revisions of the records that are stored under a rule's name.
func (b *book) revisionsOf(name string) [3]uint64 {
	return [...]uint64{b.rules[name].Revision, b.shelves[name].Revision, b.floods[name].Revision}
}

// sweepChangedGroups applies each tenant's change since the last sweep to the shard, if the change is limited to groups.
// It returns the result of the last sweep with these changes.
func (s *Service) sweepChangedGroups(ctx context.Context, at owner.Here, last *swept, l *library) (*swept, error) {
	tenants := slices.Concat(slices.Collect(maps.Keys(last.library.books)), slices.Collect(maps.Keys(l.books)))
	for _, tenant := range tenants {
		old := last.library.of(tenant)
		current := l.of(tenant)
		if old.version == current.version {
			continue
		}
		change, ok := changeWithinGroups(old, current)
		if !ok {
			continue
		}
		p := sweepRun{Service: s, at: at, before: last}
		p.library = l
		p.began = time.Now()
		err := p.runInGroups(ctx, tenant, &change)
		if err != nil {
			return last, err
		}
		last = last.withRules(tenant, l.books[tenant], p.tallies[tenant])
	}
	return last, nil
}

// withRules returns a copy of the result in which a tenant has other rules and counts. A nil book stands for no rules.
func (w *swept) withRules(tenant string, b *book, counts tallies) *swept {
	next := *w
	next.library = &library{map[string]*book{}}
	maps.Copy(next.library.books, w.library.books)
	next.library.books[tenant] = b
	next.tallies = map[string]tallies{}
	maps.Copy(next.tallies, w.tallies)
	next.tallies[tenant] = counts
	if b == nil {
		delete(next.library.books, tenant)
	}
	return &next
}

// runInGroups checks the devices that a change concerns against the changed rules, and counts them for those rules.
func (p *sweepRun) runInGroups(ctx context.Context, tenant string, c *groupChange) error {
	b := p.library.of(tenant)
	sc := &scope{book: b, judged: c.rules, isWhole: true, reobserves: b.observed != p.before.library.of(tenant).observed}
	counts := tallies{}
	maps.Copy(counts, p.before.tallies[tenant])
	for _, name := range c.names {
		delete(counts, name)
	}
	for _, r := range c.rules {
		counts[r.Name] = p.newTally(b, r)
	}
	p.scopes = map[string]*scope{tenant: sc}
	p.tallies = map[string]tallies{tenant: counts}
	devices, err := p.concernedDevices(p.at.Shard(), c)
	if err != nil {
		return err
	}
	all, err := p.newScan(p.at.Shard(), 0)
	for err == nil && len(devices) > 0 {
		began := time.Now()
		some := devices[:min(len(devices), scanChunk)]
		devices = devices[len(some):]
		err = all.lookUp(some, p.visit)
		reviewErr := p.In(tenant).reviewStaleDevices(ctx, p.at, sc)
		err = cmp.Or(err, reviewErr, ctx.Err())
		if len(devices) > 0 {
			p.rest(ctx, began)
		}
	}
	return err
}

// concernedDevices returns the sorted members of the change's groups. It adds the devices whose state has the name of a
// changed rule, because they may have left such a group since the last whole sweep.
func (s *Service) concernedDevices(shard ids.Shard, c *groupChange) (devices []ids.Endpoint, err error) {
	err = groups.EachMembership(s.env.State, shard, nil, nil, func(member, group ids.Object) {
		_, isConcerned := slices.BinarySearch(c.groups, group)
		if isConcerned {
			devices = append(devices, member.Endpoint())
		}
	})
	if err != nil {
		return nil, err
	}
	var names [][]byte // as alarmrule.State stores them; a chance match only costs one more check
	for _, name := range c.names {
		names = append(names, wire.AppendText(nil, name))
	}
	err = wire.EachRecord(s.env.State, shard, wire.ClassRuleState, nil, func(key, state []byte) error {
		id, malformed := ids.ParseEndpoint(key)
		if malformed == nil && slices.ContainsFunc(names, func(name []byte) bool { return bytes.Contains(state, name) }) {
			devices = append(devices, id)
		}
		return nil
	})
	slices.Sort(devices)
	return slices.Compact(devices), err
}
