package fleet

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
	"dormouse/node/service/recovery"
)

// This file gives a recovered group those of its members that have outlived it. The group has recoveringFragment until it has
// them all, and a group without that fragment gets none.

// planMembers finds the members that rejoin their group, and the data that would expire because of that.
func (r *recoverer) planMembers(ctx context.Context, planned *groupRecoverer) error {
	members := r.request.Members
	if members == nil || !planned.pending[members.Group] {
		return nil
	}
	group := planned.present[members.Group]
	v := r.Fleet.request()
	rejoins, err := listing.Map(ctx, v.state, members.Objects, func(m recovery.Member) (bool, error) { return r.rejoins(v, group, m) })
	if err != nil {
		return err
	}
	links := slices.Clone(planned.links)
	for i, m := range members.Objects {
		if rejoins[i] {
			r.rejoining = append(r.rejoining, m.ID)
			links = append(links, api.ConfigLink{Group: group, Member: m.ID})
		}
	}
	r.result.Members = int64(len(r.rejoining))
	if len(r.rejoining) == 0 {
		return nil
	}
	loss, err := r.unconfirmedLoss(ctx, links...)
	r.result.Losses = api.Expiring(loss)
	return err
}

// rejoins reports whether a member from the backup still exists in the tenant, and is missing in its group.
func (r *recoverer) rejoins(v view, group ids.Object, member recovery.Member) (bool, error) {
	stamp, err := v.graph().Stamp(groups.Link{Object: member.ID, Relation: platform.AssetParents, Other: group})
	if err != nil || stamp != 0 {
		return false, err
	}
	switch {
	case member.Group != nil:
		saved, err := r.parseSavedObject(member.ID, member.Group, isGroup)
		if err != nil {
			return false, err
		}
		m, found, err := v.other(member.ID)
		return found && (m.Created.Equal(saved.Created) || isSameGroup(&m, &saved)), err
	case member.IsInherited: // an undo of its replacement has taken the group away again
		device, found, err := v.records(member.ID.Endpoint())
		return found && slices.Contains(device.Record.Replacement().Previous.Groups, r.request.Members.Group), err
	}
	return v.exists(member.ID)
}

// rejoinMembers carries out the plan, and finishes the group after its last members.
func (r *recoverer) rejoinMembers(ctx context.Context, g *groupRecoverer) error {
	members := r.request.Members
	if members == nil || !g.pending[members.Group] {
		return nil
	}
	group := g.present[members.Group]
	err := r.addMembers(ctx, group)
	if err != nil || members.HasMore {
		return err
	}
	return r.FinishRecovery(ctx, group)
}

// addMembers is like AddChildren, but continues after a member that cannot join, and notes the reason in the result.
func (r *recoverer) addMembers(ctx context.Context, group ids.Object) error {
	if len(r.rejoining) == 0 {
		return nil
	}
	var mu sync.Mutex // guards r.result
	const relation = platform.ChildAssets
	return r.changeChildren(ctx, group, relation, r.rejoining, true, func(ctx context.Context, member ids.Object) error {
		err := r.changeParent(ctx, group, relation, member, true, func() error { return r.addChild(ctx, group, relation, member) })
		if !api.IsClientError(err) {
			return err
		}
		_, reason := api.Describe(err)
		mu.Lock()
		defer mu.Unlock()
		r.result.Members--
		r.result.Notes = append(r.result.Notes, fmt.Sprintf("The member %s did not rejoin the group %s. %s", member, group, reason))
		return nil
	})
}
