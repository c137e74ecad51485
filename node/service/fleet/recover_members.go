package fleet

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
	"dormouse/node/service/recovery"
)

// This file gives a recovered group its external IDs, and those of its members that have outlived it. The group has
// recoveringFragment until it has them all, and a group without that fragment gets none.

// planMembers finds the members that rejoin their group, and the data that would expire because of that.
func (r *recoverer) planMembers(ctx context.Context, planned *groupRecoverer) error {
	members := r.request.Members
	if members == nil || !planned.pending[members.Group] {
		return nil
	}
	group := planned.present[members.Group]
	v := r.Fleet.request()
	plans, err := listing.Map(ctx, v.state, members.Objects, func(m recovery.Member) (memberPlan, error) { return r.planMember(v, group, m) })
	if err != nil {
		return err
	}
	r.rejoining = map[ids.Object]string{}
	links := slices.Clone(planned.links)
	for i, m := range members.Objects {
		switch plan := plans[i]; {
		case plan.obstacle != "":
			r.result.Notes = append(r.result.Notes, fmt.Sprintf("The member %q does not rejoin the group %q, because %s since the backup. "+
				"If it still belongs there, add it yourself.", plan.name, planned.names[members.Group], plan.obstacle))
		case plan.isMissing:
			r.rejoining[m.ID] = plan.name
			links = append(links, api.ConfigLink{Group: group, Member: m.ID})
		}
	}
	r.result.Members = int64(len(r.rejoining))
	if len(r.rejoining) == 0 {
		return nil
	}
	findLoss := r.unconfirmedLoss
	if r.request.DryRun {
		findLoss = r.firstLoss
	}
	loss, err := findLoss(ctx, links...)
	r.result.Losses = api.Expiring(loss)
	return err
}

// memberPlan is the decision about one member from the backup.
type memberPlan struct {
	isMissing bool
	name      string
	obstacle  string // why a missing member stays out of its group
}

func (r *recoverer) planMember(v view, group ids.Object, member recovery.Member) (plan memberPlan, err error) {
	plan.isMissing, err = r.isMissing(v, group, member)
	if err != nil || !plan.isMissing {
		return plan, err
	}
	name, endpointName, _, err := v.sourceNamesOf(member.ID)
	if err != nil {
		return plan, err
	}
	plan.name = cmp.Or(endpointName, name, member.ID.String())
	plan.obstacle, err = r.findHandover(v, member)
	return plan, err
}

// findHandover describes a sign that a member has passed to somebody else since the backup, or returns "". The users who can
// see its former group must not see the data of such a member.
func (r *recoverer) findHandover(v view, member recovery.Member) (string, error) {
	parents, err := v.graph().Related(member.ID, platform.AssetParents)
	if err != nil {
		return "", err
	}
	for _, id := range parents {
		parent, found, err := v.other(id)
		if err != nil {
			return "", err
		}
		isSaved := func(saved recovery.Parent) bool {
			isOlder := !parent.Created.After(r.request.Backup) // a newer group may only have the ID of a deleted one
			return saved.ID == id && (isOlder || isSameGroup(&parent, &platform.ManagedObject{Name: saved.Name}))
		}
		if found && parent.Has(isGroup) && !slices.ContainsFunc(member.Parents, isSaved) {
			return fmt.Sprintf("it has joined the group %q", parent.Name), nil
		}
	}
	cutoff, err := history.ReadCutoff(v.state, v.env.Shards.OfObject(member.ID), v.whose.tenant, member.ID)
	if err != nil || !cutoff.Erased.After(member.Erased) {
		return "", err
	}
	return "its data has been erased", nil
}

// isMissing reports whether a member from the backup still exists in the tenant, and is missing in its group.
func (r *recoverer) isMissing(v view, group ids.Object, member recovery.Member) (bool, error) {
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
	name := g.names[members.Group]
	err := r.addMembers(ctx, group, name)
	if err != nil || members.HasMore {
		return err
	}
	for _, e := range g.saved[members.Group].ExternalIDs {
		err = r.ensureExternalID(ctx, platform.ExternalID{Type: e.Type, ID: e.ID, Object: group})
		err = addRefusal(&r.result.Notes, fmt.Sprintf("The external ID %q of the group %q did not return.", e.ID, name), err)
		if err != nil {
			return err
		}
	}
	return r.FinishRecovery(ctx, group)
}

// addMembers is like AddChildren, but continues after a member that cannot join, and notes the reason in the result.
func (r *recoverer) addMembers(ctx context.Context, group ids.Object, name string) error {
	if len(r.rejoining) == 0 {
		return nil
	}
	var mu sync.Mutex // guards r.result
	const relation = platform.ChildAssets
	return r.changeChildren(ctx, group, relation, slices.Sorted(maps.Keys(r.rejoining)), true, func(ctx context.Context, member ids.Object) error {
		err := r.changeParent(ctx, group, relation, member, true, func() error { return r.addChild(ctx, group, relation, member) })
		if !api.IsClientError(err) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		r.result.Members--
		return addRefusal(&r.result.Notes, fmt.Sprintf("The member %q did not rejoin the group %q.", r.rejoining[member], name), err)
	})
}
