package telemetry

import (
	"context"
	"fmt"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// maxMemberLookups is the number of sources whose groups one request looks up individually in a shard. For more
// sources, a single scan of all relations in the shard is faster.
const maxMemberLookups = 512

// membership says that a group is among the asset parents of an object.
type membership struct{ member, group ids.Object }

// readMemberships returns the memberships of a shard whose keys begin with prefix. The result is never nil.
func readMemberships(state wire.Reader, shard ids.Shard, prefix []byte) ([]membership, error) {
	var end []byte
	if prefix != nil {
		end = wire.PrefixEnd(prefix)
	}
	found := []membership{}
	err := state.Scan(shard, wire.ClassRelation, prefix, end, false, func(key, _ []byte) bool {
		if l, ok := groups.ParseKey(key); ok && l.Relation == platform.AssetParents {
			found = append(found, membership{l.Object, l.Other})
		}
		return true
	})
	return found, err
}

// groupMembers decides which sources of one shard belong to a set of device groups. A source belongs to the set if
// it is one of the groups, or if one of the groups is among its asset parents. A nil *groupMembers contains every
// source.
type groupMembers struct {
	state  wire.Reader
	shard  ids.Shard
	groups []ids.Object // sorted
	all    []membership // those of the whole shard if they are at hand, or else nil

	isMember map[ids.Object]bool
	complete bool  // isMember has all members in the shard
	err      error // the first failure to read, after which no source is a member
}

// newGroupMembers returns the members of the groups in a shard, or nil if the list of groups is empty.
func newGroupMembers(state wire.Reader, shard ids.Shard, groups []ids.Object) *groupMembers {
	if len(groups) == 0 {
		return nil
	}
	m := &groupMembers{state: state, shard: shard, groups: slices.Sorted(slices.Values(groups))}
	m.isMember = map[ids.Object]bool{}
	return m
}

// contains reports whether the source belongs to the groups. The caller must check failure afterwards.
func (m *groupMembers) contains(source ids.Object) bool {
	if m == nil || m.isGroup(source) {
		return true
	}
	if member, known := m.isMember[source]; known || m.complete || m.err != nil {
		return member
	}
	m.complete = m.all != nil || len(m.isMember) >= maxMemberLookups
	m.isMember[source] = false
	found := m.all
	switch {
	case !m.complete:
		found, m.err = readMemberships(m.state, m.shard, groups.Prefix(source, platform.AssetParents))
	case m.all == nil:
		found, m.err = readMemberships(m.state, m.shard, nil)
	}
	for _, one := range found {
		if m.isGroup(one.group) {
			m.isMember[one.member] = true
		}
	}
	return m.isMember[source]
}

func (m *groupMembers) isGroup(id ids.Object) bool {
	_, found := slices.BinarySearch(m.groups, id)
	return found
}

// failure returns the error that has prevented contains from deciding, or nil.
func (m *groupMembers) failure() error {
	if m == nil || m.err == nil {
		return nil
	}
	return fmt.Errorf("cannot read the members of groups in shard %d: %w", m.shard, m.err)
}

// selectsNothing reports whether a restriction to device groups is present, but has no groups.
func selectsNothing(groups []ids.Object) bool { return groups != nil && len(groups) == 0 }

// maxCandidates is the number of members up to which the alarms of groups are looked up source by source. For larger
// groups, the shards scan all alarms.
const maxCandidates = 5000

// CandidatesOf returns, for each shard, the sorted sources that may belong to the groups. They come from the groups' lists
// of children, which never miss a member but may name a former one, so groupMembers must still decide. The result is nil
// if there are no groups, or too many members.
func (s *Service) CandidatesOf(ctx context.Context, groupIDs []ids.Object) (map[ids.Shard][]ids.Object, error) {
	if len(groupIDs) == 0 || len(groupIDs) > maxCandidates {
		return nil, nil
	}
	state := listing.Request(s.State)
	children := make([]*listing.Stream[ids.Object], len(groupIDs))
	for i, group := range groupIDs {
		children[i] = &listing.Stream[ids.Object]{
			State: state, Shard: s.Env.Shards.OfObject(group), Class: wire.ClassRelation, Prefix: groups.Prefix(group, platform.ChildAssets),
		}
	}
	err := listing.Preload(ctx, state, children)
	if err != nil {
		return nil, err
	}
	next := listing.Concat(children)
	for all := slices.Clone(groupIDs); len(all) <= maxCandidates; {
		child, found, err := next()
		if err != nil {
			return nil, fmt.Errorf("cannot read the members of groups: %w", err)
		}
		if !found {
			slices.Sort(all)
			return s.byShard(slices.Compact(all)), nil
		}
		all = append(all, child)
	}
	return nil, nil
}

func (s *Service) byShard(sources []ids.Object) map[ids.Shard][]ids.Object {
	in := map[ids.Shard][]ids.Object{}
	for _, source := range sources {
		shard := s.Env.Shards.OfObject(source)
		in[shard] = append(in[shard], source)
	}
	return in
}

// withoutLeaving returns the candidates whose data is not being transferred to another tenant.
func withoutLeaving(all *history.Everyone, candidates []ids.Object) ([]ids.Object, error) {
	leaving, err := all.LeavingDevices()
	return slices.DeleteFunc(slices.Clone(candidates), func(id ids.Object) bool { return leaving[id] }), err
}

// eachOpenAlarm visits the open alarms of some sources, or of all sources if the list is empty, until visit returns false.
func eachOpenAlarm(all *history.Everyone, sources []ids.Object, visit func(*series.Alarm) bool) error {
	if len(sources) == 0 {
		return all.Alarms(visit)
	}
	for _, source := range sources {
		p := history.Place{State: all.State, Shard: all.Shard, Tenant: all.Tenant, Device: source}
		alarms, err := p.Alarms()
		if err != nil {
			return err
		}
		for _, a := range alarms {
			if !visit(a) {
				return nil
			}
		}
	}
	return nil
}
