package coverage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// maxChanges limits each list of a plan.
const maxChanges = 20_000

// preview holds the state of one call of Preview.
type preview struct {
	counter
	plan  api.ConfigPlan
	after groups.Tree
}

// Preview returns what a plan would do. It changes nothing.
func (s *Service) Preview(ctx context.Context, by *access.Principal, plan api.ConfigPlan) (api.ConfigEffects, error) {
	if err := s.checkPlan(by, plan); err != nil {
		return api.ConfigEffects{}, err
	}
	r, err := s.newReview(ctx, by)
	if err != nil {
		return api.ConfigEffects{}, err
	}
	p := &preview{counter: counter{review: r}, plan: plan}
	p.planGroups()
	if plan.Show != nil {
		return api.ConfigEffects{Effects: r.effects, Shown: p.show(plan.Show)}, nil
	}
	for _, step := range []func() error{p.reviewStored, p.reviewSaved, p.reviewMembers, p.reviewData, p.reviewUndo} {
		err := step()
		if err != nil {
			return api.ConfigEffects{}, err
		}
	}
	return api.ConfigEffects{Effects: r.effects}, nil
}

// checkPlan validates a plan, and demands the permissions for its changes.
func (s *Service) checkPlan(by *access.Principal, plan api.ConfigPlan) error {
	if max(len(plan.Items), len(plan.Groups), len(plan.Links)) > maxChanges {
		return api.Refuse(api.ErrTooLarge, "A plan can have at most %d changes of each kind.", maxChanges)
	}
	needs := access.InventoryRead
	if len(plan.Groups)+len(plan.Links) > 0 || plan.Undo != 0 {
		needs |= access.InventoryWrite
	}
	items := plan.Items
	if plan.Show != nil {
		items = []api.ConfigItem{*plan.Show}
	}
	for _, it := range items {
		use := s.useOf(it.Kind)
		if use == nil || (use == retentionRules) != (it.Rule != nil) {
			return api.RefuseField(api.ErrUnprocessable, "items", "the kind must be %s or retention, and only the last has a rule.",
				strings.Join(s.plannedKinds(), ", "))
		}
		needs |= use.Needs
	}
	return by.Must(needs)
}

func (p *preview) planGroups() {
	p.after = groups.Tree{}
	maps.Copy(p.after, p.tree)
	for _, g := range p.plan.Groups {
		if g.Cascades {
			p.after = p.after.After(groups.Change{Kind: groups.Removal, Group: g.ID, Cascades: true})
		} else if g.Removed {
			delete(p.after, g.ID)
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
	}
}

func relink(parents []ids.Object, l api.ConfigLink) []ids.Object {
	parents = slices.DeleteFunc(slices.Clone(parents), func(id ids.Object) bool { return id == l.Group })
	if l.Removed {
		return parents
	}
	return append(parents, l.Group)
}

// plannedKinds returns the kinds of the uses that a plan can have.
func (s *Service) plannedKinds() (kinds []string) {
	for _, u := range s.Selections.Uses() {
		if u.Plan != nil {
			kinds = append(kinds, u.Kind)
		}
	}
	return kinds
}

// useOf returns the use that a plan calls by the given kind, or nil.
func (s *Service) useOf(kind string) *selections.Use {
	if kind == retentionRules.Kind {
		return retentionRules
	}
	for _, u := range s.Selections.Uses() {
		if u.Kind == kind && u.Plan != nil {
			return u
		}
	}
	return nil
}

// saved returns an item of the plan as it will be stored, and the stored item that it replaces, if there is one.
func (p *preview) saved(planned api.ConfigItem) (next, stored item) {
	use := p.useOf(planned.Kind)
	i := slices.IndexFunc(p.stored, func(it item) bool { return it.Use == use && it.Name == planned.Name })
	if i >= 0 {
		stored = p.stored[i]
	}
	next.rule = planned.Rule
	if planned.Rule == nil {
		next.Item = use.Plan(planned)
	}
	next.Use = use
	next.Name = planned.Name
	for i, s := range next.Selections {
		next.Selections[i], _ = p.after.Bind(s, stored.Selections) // the item's own service rejects a missing group
		next.Selections[i].Devices = stored.Selections.Of(s.Text, s.Mode).Devices
	}
	return next, stored
}

// show returns a filter as a stored item would show it after saving it.
func (p *preview) show(planned *api.ConfigItem) string {
	_, stored := p.saved(*planned)
	if len(stored.Selections) == 0 {
		return planned.Selector
	}
	bound, err := p.after.Bind(stored.Selections[0].WithText(planned.Selector), stored.Selections)
	if err != nil {
		return planned.Selector
	}
	return selections.ShowIn(p.after, bound)
}

// planned returns a stored item as it will be after the plan. The result stays is false if the plan removes it.
func (p *preview) planned(stored item) (next item, stays bool) {
	for _, it := range p.plan.Items {
		if it.Kind == stored.Use.Kind && it.Name == stored.Name {
			next, _ = p.saved(it)
			return next, !it.Removed
		}
	}
	next = stored
	next.Selections = nil
	for _, s := range stored.Selections {
		next.Selections = append(next.Selections, p.tree.Keep(s, p.after))
	}
	return next, true
}

// reviewStored finds the items that stay, but lose devices or one of their groups.
func (p *preview) reviewStored() error {
	for _, stored := range p.stored {
		next, stays := p.planned(stored)
		if !stays || p.reviewStop(next) || stored.Use.IsJob {
			continue
		}
		warnings := len(p.effects)
		before := withoutAlike(stored.meanings(p.tree), next.meanings(p.after))
		after := withoutAlike(next.meanings(p.after), stored.meanings(p.tree))
		for i := range min(len(before), len(after)) {
			err := p.reviewLoss(stored, before[i], after[i])
			if err != nil {
				return err
			}
		}
		removed := p.removedGroups(next)
		if len(p.effects) == warnings && len(removed) > 0 {
			p.warn(stored, 0, " names the group %q, which will no longer exist.", p.tree[removed[0]].Name)
		}
	}
	return nil
}

// withoutAlike removes the selections that are also among the others, so that the order of an item's filters does not matter.
func withoutAlike(all, others []selection) []selection {
	return slices.DeleteFunc(all, func(s selection) bool { return slices.ContainsFunc(others, s.equals) })
}

// removedGroups returns the groups that an item names, and that the plan removes.
func (p *preview) removedGroups(it item) (removed []ids.Object) {
	for _, s := range it.Selections {
		for _, v := range new(s.Search()).GroupValues() {
			removed = append(removed, v.GroupID())
		}
		for _, refs := range s.Groups {
			for _, ref := range refs {
				removed = append(removed, ref.ID)
			}
		}
	}
	slices.Sort(removed)
	return slices.DeleteFunc(removed, func(id ids.Object) bool { return !p.tree.Has(id) || p.after.Has(id) })
}

// reviewStop warns about an item that the removal of a group stops, and reports whether it has done so.
func (p *preview) reviewStop(it item) bool {
	removed := p.removedGroups(it)
	acts := slices.ContainsFunc(it.Selections, func(s search.Selection) bool { return s.Mode != search.Watch })
	if acts && len(removed) > 0 {
		p.warn(it, 1, " names the group %q, so it stops until somebody has checked its devices.", p.tree[removed[0]].Name)
	}
	return acts && len(removed) > 0
}

func (p *preview) reviewLoss(it item, before, after selection) error {
	if after.isEverything() {
		return nil
	}
	had, lost, err := p.compare(before, after)
	switch {
	case errors.Is(err, errUncounted):
		p.warn(it, 0, " may lose devices, but they could not be counted.")
	case err != nil:
		return err
	case lost > 0 && it.Use.Kind == api.ConfigRules:
		p.warn(it, lost, " loses %d of its %s, and their open alarms of this rule are cleared.", lost, human.Count(had, "device"))
	case lost > 0:
		p.warn(it, lost, " loses %d of its %s.", lost, human.Count(had, "device"))
	}
	return nil
}

// reviewSaved finds the items with a new selector that select less, or exclude less, than they seem to.
func (p *preview) reviewSaved() error {
	for _, planned := range p.plan.Items {
		it, stored := p.saved(planned)
		for i, s := range it.meanings(p.after) {
			if planned.Removed || s.isEverything() || it.rule == nil && slices.ContainsFunc(stored.meanings(p.after), s.equals) {
				continue
			}
			total, err := p.count()
			if err == nil && total > 0 { // a configuration is often applied before the first device is added
				err = p.reviewSelector(it, i, s)
			}
			if errors.Is(err, errUncounted) {
				p.warn(it, 0, " was not checked, because its devices could not be counted.")
			} else if err != nil {
				return err
			}
		}
	}
	return nil
}

// reviewSelector examines s, which is the meaning of the item's filter with the given index.
func (p *preview) reviewSelector(it item, index int, s selection) error {
	ctx, cancel := context.WithTimeout(p.ctx, countTries*countPause)
	defer cancel()
	if !p.plan.SkipsExclusions && it.rule == nil {
		for _, warning := range CheckFilter(ctx, p.fleet.Find, it.Selections[index].Text).Warnings {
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
	return p.reviewNames(it, s)
}

// reviewNames warns about each entry in a list of names that matches no device.
func (p *preview) reviewNames(it item, s selection) error {
	for _, term := range s.terms {
		if !isNameTerm(term) || len(term.Values) == 1 {
			continue
		}
		for _, name := range term.Values {
			single := term
			single.Values = []search.Value{name}
			n, err := p.count(selection{terms: []search.Word{single}, Evaluation: s.Evaluation})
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

func (p *preview) reviewData() error {
	expiries, retentionErr := p.Retention.Review(p.ctx, p.by.Tenant, p.plan)
	histories, err := p.reviewHistories(p.ctx, p.by.Tenant, p.plan)
	p.effects = slices.Concat(p.effects, expiries, histories)
	return cmp.Or(retentionErr, err)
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
		if it.Use.IsJob {
			continue
		}
		next, _ := p.planned(it)
		meanings := next.meanings(p.after)
		var lost int64
		for id, d := range before {
			loses := func(s selection) bool { return len(s.groups) > 0 && s.covers(&d) && !s.covers(new(after[id])) }
			if slices.ContainsFunc(meanings, loses) {
				lost++
			}
		}
		if lost > 0 {
			p.warn(it, lost, " loses %s.", human.Count(lost, "device"))
		}
	}
	return nil
}
