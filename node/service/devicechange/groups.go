package devicechange

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

var (
	groupParameter = Parameter{
		Name: "group", Type: Group, IsRequired: true, Label: "Name of the group", Example: "North/Harbour",
		Help: "The name or ID of the group, or a path such as North/Harbour.",
	}
	createParameter = Parameter{Name: "create", Type: Switch, IsPreset: true, Help: "Create the group if it does not exist."}
)

// Assign adds devices to a group.
var Assign = &Change{
	Name: "assign", Needs: access.InventoryWrite, Parameters: []Parameter{groupParameter, createParameter},
	Title: "Add to a group", Action: "Add $devices to the group $group", Outcome: "Added $devices to the group $group.",
	Effect:  "The devices also stay in their current groups.",
	prepare: prepareAssigning,
}

// Unassign takes devices out of a group.
var Unassign = &Change{
	Name: "unassign", Needs: access.InventoryWrite, Parameters: []Parameter{groupParameter}, IsQuotaFree: true,
	Title: "Remove from group", Action: "Remove $devices from the group $group", Outcome: "Removed $devices from the group $group.",
	Effect:  "The devices stay in their other groups. A device that is in a subgroup stays there, and still counts towards the group.",
	prepare: prepareUnassigning,
}

// regrouping changes the members of one group.
type regrouping struct {
	*Request
	tree  groups.Tree
	group ids.Object // 0 until a missing group has been created
}

// findGroup looks up the group of a request. If the group does not exist, the error is api.ErrNotFound, and the result has the tree.
func (r *Request) findGroup(ctx context.Context) (g *regrouping, err error) {
	g = &regrouping{Request: r}
	g.tree, err = r.Fleet.GroupTree(ctx)
	if err != nil {
		return nil, err
	}
	text := r.Arguments.text(groupParameter)
	g.group, err = g.tree.Find(text)
	if errors.Is(err, api.ErrNotFound) {
		return g, cmp.Or(r.Fleet.RejectDynamicGroups(ctx, search.Value{Text: text}), err)
	}
	if err == nil {
		r.Arguments[groupParameter.Name] = g.tree.Path(g.group)
	}
	return g, err
}

func prepareAssigning(ctx context.Context, r *Request) (*steps, error) {
	g, err := r.findGroup(ctx)
	if errors.Is(err, api.ErrNotFound) && r.Arguments.isOn(createParameter) {
		return g.prepareCreating(r.Arguments.text(groupParameter))
	}
	if err != nil {
		return nil, err
	}
	s := g.stepsFor(g.group, false, g.assign)
	s.skip = g.skipMembers
	return s, nil
}

func (g *regrouping) prepareCreating(path string) (*steps, error) {
	if strings.Contains(path, "*") {
		return nil, api.RefuseField(api.ErrUnprocessable, groupParameter.Name, "the name of a new group must not contain an asterisk (*).")
	}
	s := g.stepsFor(g.lowestAbove(path), false, g.assign) // the devices also join that group
	s.overall = func(int64) api.Plan {
		return api.Plan{Summary: fmt.Sprintf("The group %s does not exist yet, and will be created.", path)}
	}
	s.begin = func(ctx context.Context) error {
		made, err := g.Fleet.EnsureGroupBelow(ctx, 0, path)
		if err != nil {
			return err
		}
		g.Record(access.Record{Activity: "group.created", What: platform.ObjectsPath + "/" + made.ID, After: made})
		g.group, err = ids.ParseObject(made.ID)
		return err
	}
	return s, nil
}

// lowestAbove returns the last group on a path that exists, or 0.
func (g *regrouping) lowestAbove(path string) (lowest ids.Object) {
	for _, name := range provision.GroupNames(path) {
		next := ids.Object(0)
		for id, group := range g.tree {
			isBelow := slices.Contains(group.Parents, lowest) || lowest == 0 && len(group.Parents) == 0
			if isBelow && groups.NameKey(group.Name) == groups.NameKey(name) {
				next = max(next, id)
			}
		}
		if next == 0 {
			break
		}
		lowest = next
	}
	return lowest
}

func prepareUnassigning(ctx context.Context, r *Request) (*steps, error) {
	g, err := r.findGroup(ctx)
	if err != nil {
		return nil, err
	}
	s := g.stepsFor(g.group, true, g.unassign)
	below := g.tree.WithSubgroups([]ids.Object{g.group})
	s.skip = func(d Device) (string, error) {
		own, err := r.Fleet.DirectGroups(d.ID)
		switch {
		case err != nil, slices.Contains(own, g.group):
			return "", err
		case slices.ContainsFunc(own, func(id ids.Object) bool { return slices.Contains(below, id) }):
			return "the assignment is to a subgroup", nil
		}
		return "there is no assignment to the group", nil
	}
	return s, nil
}

// stepsFor returns the steps for devices that join or leave a group. The group is 0 for a new one at the top level.
func (g *regrouping) stepsFor(group ids.Object, leaves bool, apply Apply) *steps {
	if group == 0 {
		return &steps{plan: withoutEffects(apply)}
	}
	s := new(steps)
	s.overall = func(int64) api.Plan { return api.Plan{Versions: map[string]string{"group": group.String()}} }
	s.plan = func(devices []ids.Object) (api.Plan, Apply, error) {
		var changes api.ConfigPlan
		for _, id := range devices {
			changes.Links = append(changes.Links, api.ConfigLink{Group: group, Member: id, Removed: leaves})
		}
		plan, err := g.PlanRegrouping(changes)
		return plan, apply, err
	}
	return s
}

func (g *regrouping) skipMembers(d Device) (string, error) {
	own, err := g.Fleet.DirectGroups(d.ID)
	if slices.Contains(own, g.group) {
		return "the assignment already exists", nil
	}
	return "", err
}

func (g *regrouping) assign(ctx context.Context, id ids.Object, consent api.Consent) error {
	err := g.Inventory.AddChild(ctx, g.group, platform.ChildAssets, id, consent...)
	if err != nil {
		return err
	}
	device, _ := g.Inventory.Object(ctx, id) // the entry is needed even if it can only have the ID
	device.ID = id
	reference := platform.AppendReference(nil, g.group, platform.ChildAssets, &device, g.BaseURL())
	g.Record(access.Record{Activity: "child.added", What: platform.RelationAddress(g.group, platform.ChildAssets), After: json.RawMessage(reference)})
	return nil
}

func (g *regrouping) unassign(ctx context.Context, id ids.Object, consent api.Consent) error {
	removed, err := g.Inventory.RemoveChildren(ctx, g.group, platform.ChildAssets, []ids.Object{id}, consent...)
	if len(removed) > 0 {
		g.Record(access.Record{Activity: "child.removed", What: platform.RelationAddress(g.group, platform.ChildAssets) + "/" + id.String()})
	}
	return err
}
