package subscriptions

import (
	"context"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/selections"
)

// narrowing is what a subscription would forward after a change. The change also applies to the messages that are waiting.
type narrowing struct {
	Kinds         changelog.Kinds    `json:"kinds"`
	Filter        string             `json:"filter,omitempty"`
	Choice        feed.Choice        `json:"choice"`
	Selections    search.Selections  `json:"selections,omitempty"`
	RemovedGroups search.BoundGroups `json:"removedGroups,omitempty"`
}

// mayNarrow reports whether r may leave out messages that the earlier record forwards.
func (r *record) mayNarrow(earlier *record, b *selections.Binder) bool {
	isSameSelection := slices.Contains([]string{earlier.Selection, b.Show(earlier.selection()), earlier.showSelection(b)}, r.Selection)
	selectsFewer := r.Selection != "" && (!isSameSelection || earlier.IncludeUnknown && !r.IncludeUnknown)
	return selectsFewer || earlier.Kinds&^r.Kinds != 0 || r.Filter != "" && r.Filter != earlier.Filter
}

// PlanUpdate counts the waiting messages that the named subscription would no longer send after a change.
func (s *Service) PlanUpdate(ctx context.Context, by *access.Principal, name string, c Change) (api.Plan, error) {
	old, err := s.findFor(by, name)
	if err != nil {
		return api.Plan{}, err
	}
	binder := s.use.In(ctx, old.tenant)
	changed := old
	_, err = s.applyChange(binder, by, &changed, &c)
	if err != nil {
		return api.Plan{}, err
	}
	r := &changed.Record
	var n unsent
	if r.mayNarrow(&old.Record, binder) {
		n = s.countUnsent(ctx, &old, unsentScope{Unless: &narrowing{r.Kinds, r.Filter, r.Choice, r.Selections, r.RemovedGroups}})
		n.DeadLetters = 0 // they stay
	}
	return old.planDiscarding(n, "This change of the subscription "+name+" also applies to its backlog, so it discards %s. "+
		"To keep the backlog, let it be delivered first."), nil
}

// leftOut returns those of a subscription's messages that it would no longer send after the narrowing.
func (s *Service) leftOut(ctx context.Context, n *narrowing, messages []feed.Message) ([]feed.Message, error) {
	filter, err := feed.ParseFilter(n.Filter)
	if err != nil {
		return nil, err
	}
	selector := feed.NewSelector(n.Choice, n.Selections, n.RemovedGroups)
	ofOtherKind := func(m feed.Message) bool { return m.Kind&n.Kinds == 0 }
	kept, err := s.o.Log.Select(ctx, s.tenant, &selector, filter, slices.DeleteFunc(slices.Clone(messages), ofOtherKind))
	isKept := map[changelog.Cursor]bool{}
	for _, m := range kept {
		isKept[m.Cursor] = m.Type != feed.TypeGap
	}
	return slices.DeleteFunc(messages, func(m feed.Message) bool { return m.Type == feed.TypeGap || isKept[m.Cursor] }), err
}
