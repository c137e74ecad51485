package recovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet"
	"dormouse/node/service/groups"
)

// This file gives recovered devices their groups, relations and external IDs.

func (r *recoverer) connectDevices(ctx context.Context) error {
	g, err := r.recoverGroups(ctx, false)
	if err == nil {
		err = r.rejoinMembers(ctx, g)
	}
	if err != nil {
		return err
	}
	var recovered []ids.Object
	for _, d := range r.devices {
		if d.Status.IsRecovered() {
			recovered = append(recovered, d.id)
		}
	}
	return r.changeAll(ctx, recovered, func(id ids.Object) error { return r.connect(ctx, r.byID[id], g.present) })
}

// connect gets the present ID of each group of the backup. It leaves out a relation to any other object that does not exist,
// because that object makes the relation if it returns later.
func (r *recoverer) connect(ctx context.Context, d *returningDevice, present map[ids.Object]ids.Object) error {
	for _, l := range d.Links {
		link := groups.Link{Object: d.id, Relation: l.Relation, Other: l.Other}
		if present[l.Other] != 0 {
			link.Other = present[l.Other]
		}
		err := r.ensureLink(ctx, link)
		if errors.Is(err, api.ErrNotFound) {
			continue
		}
		err = addRefusal(&d.Notes, "A relation did not return.", err)
		if err != nil {
			return err
		}
	}
	for _, name := range d.ExternalIDs {
		err := r.inventory().EnsureExternalID(ctx, platform.ExternalID{Type: name.Type, ID: name.ID, Object: d.id})
		err = addRefusal(&d.Notes, fmt.Sprintf("The external ID %q did not return.", name.ID), err)
		if err != nil {
			return err
		}
	}
	return addRefusal(&d.Notes, "A replacement does not agree with the other device.", r.alignReplacements(ctx, d))
}

// addRefusal adds a refusal to notes, and returns any other error.
func addRefusal(notes *[]string, what string, err error) error {
	if !api.IsClientError(err) {
		return err
	}
	_, reason := api.Describe(err)
	*notes = append(*notes, what+" "+reason)
	return nil
}

// ensureLink makes a relation, which may be given from either end, unless it exists.
func (r *recoverer) ensureLink(ctx context.Context, l groups.Link) error {
	v := r.read()
	exists, err := v.Exists(l.Other)
	if err != nil || !exists {
		return err
	}
	if !l.Relation.Parents() {
		l = l.Reverse()
	}
	stamp, err := v.Graph().Stamp(l)
	if err != nil || stamp != 0 {
		return err
	}
	return r.inventory().AddChild(ctx, l.Other, l.Relation.Reverse(), l.Object, r.request.Consent...)
}

// groupRecoverer finds or creates the groups of one request.
type groupRecoverer struct {
	*recoverer
	isDryRun bool
	saved    map[ids.Object]*Group
	present  map[ids.Object]ids.Object // by the ID in the backup; 0 while the group's parents are being handled
	pending  map[ids.Object]bool       // by the ID in the backup; the groups that are missing or unfinished
	names    map[ids.Object]string     // by the ID in the backup
	links    []api.ConfigLink          // of the pending groups to their parents
}

// recoverGroups makes sure that the selected groups and the groups of the recovered devices exist. A dry run only lists
// the missing and the unfinished groups in the result, each after its parents.
func (r *recoverer) recoverGroups(ctx context.Context, isDryRun bool) (*groupRecoverer, error) {
	g := &groupRecoverer{
		recoverer: r, isDryRun: isDryRun,
		saved: map[ids.Object]*Group{}, present: map[ids.Object]ids.Object{}, pending: map[ids.Object]bool{},
		names: map[ids.Object]string{},
	}
	var wanted []ids.Object
	for i, group := range r.request.Groups {
		g.saved[group.ID] = &r.request.Groups[i]
		if group.IsSelected {
			wanted = append(wanted, group.ID)
		}
	}
	for _, d := range r.devices {
		for _, l := range d.Links {
			if d.Status.IsRecovered() && l.Relation == platform.AssetParents {
				wanted = append(wanted, l.Other)
			}
		}
	}
	for _, id := range wanted {
		_, err := g.ensure(ctx, id)
		if err != nil {
			return nil, err
		}
	}
	return g, nil
}

// ensure returns the present ID of a group. It returns 0 for an object that is no group, and for a group within a cycle.
func (g *groupRecoverer) ensure(ctx context.Context, id ids.Object) (ids.Object, error) {
	present, isKnown := g.present[id]
	if isKnown || g.saved[id] == nil {
		return present, nil
	}
	g.present[id] = 0
	saved, err := g.parseSavedObject(id, g.saved[id].Object, GroupFragment)
	if err != nil {
		return 0, err
	}
	g.names[id] = saved.Name
	isSettled, err := g.isSettled(&saved)
	if err != nil || isSettled {
		g.present[id] = id
		return id, err
	}
	var parents []ids.Object
	for _, l := range g.saved[id].Parents {
		parent, err := g.ensure(ctx, l.Other)
		if err != nil {
			return 0, err
		}
		if parent != 0 {
			parents = append(parents, parent)
		}
	}
	g.present[id], err = g.create(ctx, &saved, parents)
	return g.present[id], err
}

// isSettled reports whether a group exists under its former ID, and needs no parents or members from the backup.
func (g *groupRecoverer) isSettled(saved *platform.ManagedObject) (bool, error) {
	v := g.read()
	m, found, err := v.Object(saved.ID)
	if err != nil || !found || m.Created.Equal(saved.Created) {
		return found, err
	}
	parents, err := v.Graph().Related(saved.ID, platform.AssetParents)
	return isSameGroup(&m, saved) && len(parents) > 0 && !m.Has(recoveringFragment), err
}

// isSameGroup reports whether a newer object with the ID of a deleted group takes its place. The ID of a group can follow
// from its first path, so an unrelated group may have it.
func isSameGroup(m, saved *platform.ManagedObject) bool {
	return m.Has(GroupFragment) && provision.GroupName(m.Name) == provision.GroupName(saved.Name)
}

func (g *groupRecoverer) create(ctx context.Context, saved *platform.ManagedObject, parents []ids.Object) (ids.Object, error) {
	a := recoverGroupArgs{InShard: owner.In(g.inventory().CoordinatorShard()), Group: *saved, Backup: g.request.Backup, DryRun: g.isDryRun}
	if len(parents) > 0 {
		a.Parent = parents[0]
	}
	result, err := recoverGroup.Call(ctx, g.Service, a)
	if err != nil {
		return 0, err
	}
	g.pending[saved.ID] = result.IsNew
	if g.isDryRun && result.IsNew {
		g.result.Groups = append(g.result.Groups, ReturnedGroup{ID: saved.ID, Name: saved.Name})
		for _, parent := range parents {
			g.links = append(g.links, api.ConfigLink{Group: parent, Member: result.ID})
		}
	}
	isPlacedByUser := !result.IsNew && result.ID != saved.ID
	if g.isDryRun || isPlacedByUser {
		return result.ID, nil
	}
	for _, parent := range parents {
		err = g.ensureLink(ctx, groups.Link{Object: result.ID, Relation: platform.AssetParents, Other: parent})
		if err != nil {
			return 0, err
		}
	}
	return result.ID, nil
}

type recoverGroupArgs struct {
	owner.InShard                        // that of the group coordinator
	Group         platform.ManagedObject `json:"group"`
	Parent        ids.Object             `json:"parent,omitempty"`
	Backup        time.Time              `json:"backup"`
	DryRun        bool                   `json:"dryRun,omitempty"`
}

type recoveredGroup struct {
	ID    ids.Object `json:"id"`
	IsNew bool       `json:"new,omitempty"` // the group was missing, or is unfinished
}

var recoverGroup = owner.New("recoverGroup", owner.Again, (*Service).recoverGroup)

// recoverGroup creates a deleted group again, unless a user has created one in its place. The group gets its former ID if that
// is free, so that filters and rules apply to it again. It is newly created all the same, and that keeps it out of the scope
// of the users who were limited to the deleted group (see access.ScopeGroup).
func (s *Service) recoverGroup(ctx context.Context, _ owner.Here, a *recoverGroupArgs) (recoveredGroup, error) {
	m, isMissing, err := s.inventory().RecreateGroup(ctx, fleet.FormerGroup{
		ID: a.Group.ID, Parent: a.Parent, Content: changeThatCreates(a.Group), DryRun: a.DryRun,
		IsStandIn: func(m *platform.ManagedObject) bool {
			return isSameGroup(m, &a.Group) && m.Created.After(a.Group.Created) && (m.ID == a.Group.ID || m.Created.After(a.Backup))
		},
	})
	return recoveredGroup{ID: m.ID, IsNew: isMissing || m.Has(recoveringFragment)}, err
}
