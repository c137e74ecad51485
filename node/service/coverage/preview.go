package coverage

import (
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// maxChanges limits each list of a plan, and maxReplaced the replaced devices that are examined for an item.
const (
	maxChanges  = 20_000
	maxReplaced = 200
)

// preview holds the state of one call of Preview.
type preview struct {
	counter
	plan  api.ConfigPlan
	after groups.Tree
	moved []ids.Object // the groups that get other parents, or are removed
}

// Preview returns what a plan would do. It changes nothing.
func (s *Service) Preview(ctx context.Context, by *access.Principal, plan api.ConfigPlan) (api.ConfigEffects, error) {
	if err := checkPlan(by, plan); err != nil {
		return api.ConfigEffects{}, err
	}
	r, err := s.newReview(ctx, by)
	if err != nil {
		return api.ConfigEffects{}, err
	}
	p := &preview{counter: counter{review: r}, plan: plan}
	p.planGroups()
	for _, step := range []func() error{p.reviewStored, p.reviewSaved, p.reviewMembers, p.reviewData, p.reviewUndo} {
		err := step()
		if err != nil {
			return api.ConfigEffects{}, err
		}
	}
	return api.ConfigEffects{Effects: r.effects}, nil
}

// checkPlan validates a plan, and demands the permissions for its changes.
func checkPlan(by *access.Principal, plan api.ConfigPlan) error {
	if max(len(plan.Items), len(plan.Groups), len(plan.Links)) > maxChanges {
		return api.Refuse(api.ErrTooLarge, "A plan can have at most %d changes of each kind.", maxChanges)
	}
	needs := access.InventoryRead
	if len(plan.Groups)+len(plan.Links) > 0 || plan.Undo != 0 {
		needs |= access.InventoryWrite
	}
	for _, it := range plan.Items {
		kind, isKnown := kinds[it.Kind]
		if !isKnown || (it.Kind == api.ConfigRetention) != (it.Rule != nil) {
			return api.RefuseField(api.ErrUnprocessable, "items", "the kind must be rules, reports, subscriptions or retention, and only the last has a rule.")
		}
		if it.Kind != api.ConfigRules && it.Kind != api.ConfigRetention { // everybody can read those two
			needs |= kind.needs
		}
	}
	return by.Must(needs)
}

func (p *preview) planGroups() {
	p.after = groups.Tree{}
	maps.Copy(p.after, p.tree)
	for _, g := range p.plan.Groups {
		if g.Removed {
			delete(p.after, g.ID)
			p.moved = append(p.moved, g.ID)
		} else if !p.after.Has(g.ID) {
			p.after[g.ID] = groups.Group{Name: g.Name}
		}
	}
	for _, l := range p.plan.Links {
		g, isGroup := p.after[l.Member]
		if isGroup {
			g.Parents = relink(g.Parents, l)
			p.after[l.Member] = g
		}
		if p.tree.Has(l.Member) {
			p.moved = append(p.moved, l.Member)
		}
	}
}

func relink(parents []ids.Object, l api.ConfigLink) []ids.Object {
	parents = slices.DeleteFunc(slices.Clone(parents), func(id ids.Object) bool { return id == l.Group })
	if l.Removed {
		return parents
	}
	return append(parents, l.Group)
}

// planned returns a stored item as it will be after the plan.
func (p *preview) planned(stored api.ConfigItem) api.ConfigItem {
	for _, it := range p.plan.Items {
		if it.Kind == stored.Kind && it.Name == stored.Name {
			return it
		}
	}
	if len(p.moved) == 0 {
		return stored
	}
	return withSearchFilter(stored, func(text string) string { return p.tree.KeepPaths(text, p.moved[0], p.after) })
}

// reviewStored finds the items that stay, but lose devices.
func (p *preview) reviewStored() error {
	for _, stored := range p.stored {
		next := p.planned(stored)
		before := selectionOf(stored, p.tree)
		after := selectionOf(next, p.after)
		if next.Removed || before.equals(after) || after.isEverything() {
			continue
		}
		had, lost, err := p.compare(before, after)
		switch {
		case errors.Is(err, errUncounted):
			p.warn(stored, 0, " may lose devices, but they could not be counted.")
		case err != nil:
			return err
		case lost > 0 && stored.Kind == api.ConfigRules:
			p.warn(stored, lost, " loses %d of its %s, and their open alarms of this rule are cleared.", lost, human.Count(had, "device"))
		case lost > 0:
			p.warn(stored, lost, " loses %d of its %s.", lost, human.Count(had, "device"))
		}
	}
	return nil
}

// reviewSaved finds the items with a new selector that select less, or exclude less, than they seem to.
func (p *preview) reviewSaved() error {
	for _, it := range p.plan.Items {
		s := selectionOf(it, p.after)
		if it.Removed || s.isEverything() || slices.Contains(p.stored, it) {
			continue
		}
		total, err := p.count()
		if err == nil && total > 0 { // a configuration is often applied before the first device is added
			err = p.reviewSelector(it, s)
		}
		if errors.Is(err, errUncounted) {
			p.warn(it, 0, " was not checked, because its devices could not be counted.")
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (p *preview) reviewSelector(it api.ConfigItem, s selection) error {
	ctx, cancel := context.WithTimeout(p.ctx, countTries*countPause)
	defer cancel()
	if !p.plan.SkipsExclusions {
		for _, warning := range CheckFilter(ctx, p.fleet.Find, searchFilter(it)).Warnings {
			p.warn(it, 0, ": %s", warning)
		}
	}
	n, err := p.count(s)
	if err != nil {
		return err
	}
	if n == 0 && s.source == 0 { // a source need not be a device
		p.warn(it, 0, " selects no device.")
		return nil
	}
	err = p.reviewNames(it, s)
	if err != nil {
		return err
	}
	return p.reviewSuccessors(it, s)
}

// reviewNames warns about each entry in a list of names that matches no device.
func (p *preview) reviewNames(it api.ConfigItem, s selection) error {
	for _, term := range s.terms {
		if !isNameTerm(term) || len(term.Values) == 1 {
			continue
		}
		for _, name := range term.Values {
			single := term
			single.Values = []search.Value{name}
			n, err := p.count(selection{terms: []search.Word{single}})
			if err != nil {
				return err
			}
			if n == 0 {
				p.warn(it, 0, " lists %q, which matches no device.", name.Text)
			}
		}
	}
	return nil
}

// reviewSuccessors warns if an item names a replaced device, but does not cover the device that has taken its place.
func (p *preview) reviewSuccessors(it api.ConfigItem, s selection) error {
	candidates, err := p.mayName(s)
	if err != nil {
		return err
	}
	for _, id := range candidates {
		old, err := p.fleet.DescribeDevice(id, false)
		if errors.Is(err, api.ErrNotFound) || err == nil && (old.Successor == 0 || !names(it, &old) || !s.covers(&old)) {
			continue
		}
		if err != nil {
			return err
		}
		successor, err := p.fleet.DescribeDevice(old.Successor, false)
		if err != nil {
			return err
		}
		if !s.treatsAlike(&old, &successor) && !hasRuleFor(slices.Concat(p.plan.Items, p.stored), it, successor.ID) {
			p.warn(it, 0, " names %s, but not %s, which has replaced it.", old.Endpoint, successor.Endpoint)
		}
	}
	return nil
}

func (p *preview) mayName(s selection) (list []ids.Object, err error) {
	if s.source != 0 {
		return []ids.Object{s.source}, nil
	}
	if s.condition != "" {
		for _, d := range p.listed {
			if mentions(s.condition, d.id, d.endpoint) && len(list) < maxReplaced {
				list = append(list, d.id)
			}
		}
		return list, nil
	}
	i := slices.IndexFunc(s.terms, isNameTerm)
	if i < 0 {
		return nil, nil
	}
	found, err := p.fleet.Find(p.ctx, search.Search{Words: s.terms[i : i+1], NamesOnly: true}, api.Page{Size: maxReplaced})
	for _, d := range found.Devices {
		id, _ := ids.ParseObject(d.ID)
		list = append(list, id)
	}
	return list, err
}

func (p *preview) reviewData() error {
	effects, err := p.Service.reviewData(p.ctx, p.by.Tenant, p.plan)
	p.effects = append(p.effects, effects...)
	return err
}

// reviewMembers finds the items that lose devices which join or leave groups.
func (p *preview) reviewMembers() error {
	before := map[ids.Object]Device{}
	after := map[ids.Object]Device{}
	for _, l := range p.plan.Links {
		if p.after.Has(l.Member) || p.tree.Has(l.Member) {
			continue
		}
		d, isKnown := after[l.Member]
		if !isKnown {
			var err error
			d, err = p.fleet.DescribeDevice(l.Member, false)
			if errors.Is(err, api.ErrNotFound) {
				continue
			}
			if err != nil {
				return err
			}
			before[d.ID] = d
		}
		d.Groups = relink(d.Groups, l)
		after[d.ID] = d
	}
	if len(before) == 0 {
		return nil
	}
	for _, it := range p.stored {
		s := selectionOf(p.planned(it), p.after)
		var lost int64
		for id, d := range before {
			if len(s.groups) > 0 && s.covers(&d) && !s.covers(new(after[id])) {
				lost++
			}
		}
		if lost > 0 {
			p.warn(it, lost, " loses %s.", human.Count(lost, "device"))
		}
	}
	return nil
}
