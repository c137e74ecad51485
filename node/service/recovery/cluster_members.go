package recovery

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
	"dormouse/node/service/inventory"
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
	v := r.read()
	plans, err := listing.Map(ctx, v.State, members.Objects, func(m Member) (memberPlan, error) { return r.planMember(v, group, m) })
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
	loss, err := r.inventory().FirstLoss(ctx, links...)
	r.result.Losses = api.Expiring(loss)
	return err
}

// memberPlan is the decision about one member from the backup.
type memberPlan struct {
	isMissing bool
	name      string
	obstacle  string // why a missing member stays out of its group
}

func (r *recoverer) planMember(v inventory.Reader, group ids.Object, member Member) (plan memberPlan, err error) {
	plan.isMissing, err = r.isMissing(v, group, member)
	if err != nil || !plan.isMissing {
		return plan, err
	}
	plan.name, err = nameOf(v, member.ID)
	if err != nil {
		return plan, err
	}
	plan.obstacle, err = r.findHandover(v, member)
	return plan, err
}

// nameOf returns the endpoint name of an LwM2M device, and the name or the ID of any other managed object.
func nameOf(v inventory.Reader, id ids.Object) (string, error) {
	device, found, err := v.Device(id.Endpoint())
	if err != nil {
		return "", err
	}
	if found {
		return device.Record.Name, nil
	}
	m, _, err := v.Object(id)
	return cmp.Or(m.Name, id.String()), err
}

// findHandover describes a sign that a member has passed to somebody else since the backup, or returns "". The users who can
// see its former group must not see the data of such a member.
func (r *recoverer) findHandover(v inventory.Reader, member Member) (string, error) {
	parents, err := v.Graph().Related(member.ID, platform.AssetParents)
	if err != nil {
		return "", err
	}
	for _, id := range parents {
		parent, found, err := v.Object(id)
		if err != nil {
			return "", err
		}
		isSaved := func(saved Parent) bool {
			isOlder := !parent.Created.After(r.request.Backup) // a newer group may only have the ID of a deleted one
			return saved.ID == id && (isOlder || isSameGroup(&parent, &platform.ManagedObject{Name: saved.Name}))
		}
		if found && parent.Has(GroupFragment) && !slices.ContainsFunc(member.Parents, isSaved) {
			return fmt.Sprintf("it has joined the group %q", parent.Name), nil
		}
	}
	cutoff, err := history.ReadCutoff(v.State, v.Env.Shards.OfObject(member.ID), v.Tenant, member.ID)
	if err != nil || !cutoff.Erased.After(member.Erased) {
		return "", err
	}
	return "its data has been erased", nil
}

// isMissing reports whether a member from the backup still exists in the tenant, and is missing in its group.
func (r *recoverer) isMissing(v inventory.Reader, group ids.Object, member Member) (bool, error) {
	stamp, err := v.Graph().Stamp(groups.Link{Object: member.ID, Relation: platform.AssetParents, Other: group})
	if err != nil || stamp != 0 {
		return false, err
	}
	switch {
	case member.Group != nil:
		saved, err := r.parseSavedObject(member.ID, member.Group, GroupFragment)
		if err != nil {
			return false, err
		}
		m, found, err := v.Object(member.ID)
		return found && (m.Created.Equal(saved.Created) || isSameGroup(&m, &saved)), err
	case member.IsInherited: // an undo of its replacement has taken the group away again
		device, found, err := v.Device(member.ID.Endpoint())
		return found && slices.Contains(device.Record.Replacement().Previous.Groups, r.request.Members.Group), err
	}
	return v.Exists(member.ID)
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
		err = r.inventory().EnsureExternalID(ctx, platform.ExternalID{Type: e.Type, ID: e.ID, Object: group})
		err = addRefusal(&r.result.Notes, fmt.Sprintf("The external ID %q of the group %q did not return.", e.ID, name), err)
		if err != nil {
			return err
		}
	}
	return r.FinishRecovery(ctx, group)
}

// addMembers continues after a member that cannot join, and notes the reason in the result.
func (r *recoverer) addMembers(ctx context.Context, group ids.Object, name string) error {
	if len(r.rejoining) == 0 {
		return nil
	}
	var mu sync.Mutex // guards r.result
	return r.inventory().AddMembers(ctx, group, slices.Sorted(maps.Keys(r.rejoining)), func(member ids.Object, err error) error {
		if !api.IsClientError(err) {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		r.result.Members--
		return addRefusal(&r.result.Notes, fmt.Sprintf("The member %q did not rejoin the group %q.", r.rejoining[member], name), err)
	}, r.request.Consent...)
}
