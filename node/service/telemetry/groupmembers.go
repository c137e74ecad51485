package telemetry

import (
	"fmt"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/service/groups"
)

// maxMemberLookups is the number of sources whose groups one request looks up individually in a shard. For more
// sources, a single scan of all relations in the shard is faster.
const maxMemberLookups = 512

// groupMembers decides which sources of one shard belong to a set of device groups. A source belongs to the set if
// it is one of the groups, or if one of the groups is among its asset parents. A nil *groupMembers contains every
// source.
type groupMembers struct {
	state  endpoint.State
	shard  ids.Shard
	groups []ids.Object // sorted

	isMember map[ids.Object]bool
	complete bool  // isMember has all members in the shard
	err      error // the first failure to read, after which no source is a member
}

// newGroupMembers returns the members of the groups in a shard, or nil if the list of groups is empty.
func newGroupMembers(state endpoint.State, shard ids.Shard, groups []ids.Object) *groupMembers {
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
	m.complete = len(m.isMember) >= maxMemberLookups
	if m.complete {
		m.readMemberships(nil, nil)
	} else {
		prefix := groups.Prefix(source, platform.AssetParents)
		m.isMember[source] = false
		m.readMemberships(prefix, wire.PrefixEnd(prefix))
	}
	return m.isMember[source]
}

func (m *groupMembers) isGroup(id ids.Object) bool {
	_, found := slices.BinarySearch(m.groups, id)
	return found
}

// readMemberships records the members whose relations are stored in the key range [from, to).
func (m *groupMembers) readMemberships(from, to []byte) {
	m.err = m.state.Scan(m.shard, wire.ClassRelation, from, to, false, func(key, _ []byte) bool {
		if l, ok := groups.ParseKey(key); ok && l.Relation == platform.AssetParents && m.isGroup(l.Other) {
			m.isMember[l.Object] = true
		}
		return true
	})
}

// failure returns the error that has prevented contains from deciding, or nil.
func (m *groupMembers) failure() error {
	if m == nil || m.err == nil {
		return nil
	}
	return fmt.Errorf("telemetry: cannot read the members of groups in shard %d: %w", m.shard, m.err)
}

// selectsNothing reports whether a restriction to device groups is present, but has no groups.
func selectsNothing(groups []ids.Object) bool { return groups != nil && len(groups) == 0 }
