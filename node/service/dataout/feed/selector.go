package feed

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// maxAttributes limits the attributes that a subscription or a stream adds to its messages.
const maxAttributes = 16

// Choice says whose messages a subscription or a stream receives, and what they tell about their device.
type Choice struct {
	Selection      string   `json:"selection,omitempty"` // a search filter; empty for all objects
	IncludeUnknown bool     `json:"includeUnknown,omitempty"`
	Attributes     []string `json:"attributes,omitempty"`
}

// IsEmpty reports whether the choice needs no facts about devices.
func (c *Choice) IsEmpty() bool { return c.Selection == "" && len(c.Attributes) == 0 }

// ReadPermissions returns the permissions that the choice needs, because it reveals facts about devices.
func (c *Choice) ReadPermissions() access.Permissions {
	if c.IsEmpty() {
		return 0
	}
	return access.InventoryRead
}

// Check validates a choice, and rejects one that the format level does not allow.
func (c *Choice) Check(inForce format.Level) error {
	_, err := search.ParseForMessages(c.Selection)
	if err != nil {
		return api.RefuseField(api.ErrUnprocessable, "selection", "%v.", err)
	}
	if len(c.Attributes) > maxAttributes {
		return api.RefuseField(api.ErrUnprocessable, "attributes", "must not list more than %d names.", maxAttributes)
	}
	for _, name := range c.Attributes {
		if !attributes.IsName(name) {
			return api.RefuseField(api.ErrUnprocessable, "attributes", "%.40q is not the name of an attribute, which has %s.", name, attributes.NameRule)
		}
	}
	if c.IsEmpty() && !c.IncludeUnknown {
		return nil
	}
	return format.Require(inForce, format.Ninth, "select devices or add attributes in a subscription or a stream")
}

// Selector applies a Choice to messages, by what each device was at the time of its Origin. The zero Selector passes all
// messages unchanged. A Selector is safe for concurrent use.
type Selector struct {
	choice Choice
	search search.Search
	needed []search.GroupRef

	// Stops has the times during which a group of the selection was missing.
	Stops []Stop
}

// Stop is the range of row numbers from the removal of a selected group until a new group took its place in the selection.
// Nobody can tell which devices were meant to be in the group during that time.
type Stop struct {
	From uint64 `json:"from,string"`
	To   uint64 `json:"to,string"`
}

// FindStop returns the stop during which a device's change was logged, or nil.
func (s *Selector) FindStop(m *Message) *Stop {
	for i, stop := range s.Stops {
		if m.hasOrigin() && stop.From < m.Cursor.Number && m.Cursor.Number <= stop.To {
			return &s.Stops[i]
		}
	}
	return nil
}

// NewSelector returns the Selector for a valid choice and the bindings of its selection. The argument removed has the groups
// for which its values stood until these were removed. They still count for the changes of their time.
func NewSelector(c Choice, bindings search.Selections, removed search.BoundGroups) Selector {
	s := Selector{choice: c, search: bindings.Of(c.Selection, search.Act).Search()}
	bound := search.BoundGroups{}
	for _, name := range slices.Sorted(maps.Keys(s.search.Bound)) {
		s.needed = append(s.needed, s.search.Bound[name]...)
		bound[name] = slices.Concat(s.search.Bound[name], removed[name])
	}
	s.search.Bound = bound
	return s
}

// NeedsOrigins reports whether Apply looks at its Origin.
func (s *Selector) NeedsOrigins() bool { return !s.choice.IsEmpty() }

// NeedsGroups reports whether Apply looks at the groups of its Origin.
func (s *Selector) NeedsGroups() bool { return s.search.Needs().Has(search.Group) }

// RequiredGroups returns groups such that each selected device is in or below one of them, or nil if none are known.
func (s *Selector) RequiredGroups() (required []ids.Object) {
	isByName := func(v search.Value) bool { return v.Open || len(s.search.Bound[v.Name()]) == 0 }
	for _, w := range s.search.GroupTerms() {
		if w.Not || slices.ContainsFunc(w.Values, isByName) {
			continue
		}
		for _, v := range w.Values {
			for _, ref := range s.search.Bound[v.Name()] {
				required = append(required, ref.ID)
			}
		}
		break
	}
	return required
}

// Apply returns a change with the chosen attributes, and reports whether it is selected and passes the condition.
func (s *Selector) Apply(m *Message, o *Origin, condition Filter) (Message, bool) {
	if s.choice.Selection != "" && !s.selects(o) {
		return Message{}, false
	}
	isEarlier := s.choice.Selection != "" && o.atChange != nil
	if isEarlier && m.Action == changelog.Created { // the present name may be another customer's
		m = m.withSourceName(cmp.Or(o.device.Name, m.Endpoint))
	}
	if !condition.Passes(m) {
		return Message{}, false
	}
	if isEarlier && m.Action != changelog.Created && !s.selects(o.atChange) {
		m = m.forFormerReader()
	}
	// A device that passes to another customer may join the new group while it still has the former customer's attributes.
	isRelation := m.Type == typeRelationAdded || m.Type == typeRelationRemoved
	selected := *m
	if o.device == nil || isRelation || !s.NeedsOrigins() {
		return selected, true
	}
	selected.Attributes = &o.device.Attributes
	if len(s.choice.Attributes) == 0 {
		return selected, true
	}
	chosen := map[string]string{}
	for name, value := range o.device.Attributes.All() {
		if slices.Contains(s.choice.Attributes, name) {
			chosen[name] = value
		}
	}
	return selected.withAttributes(chosen), true
}

func (s *Selector) selects(o *Origin) bool {
	if o.device == nil || o.lacksGroups && s.NeedsGroups() {
		return false
	}
	var resolved search.Groups
	if len(o.Groups) > 0 && s.NeedsGroups() {
		resolved = o.Groups.Selected(&s.search)
	}
	if s.choice.IncludeUnknown {
		return s.search.Match(o.device, resolved, time.Time{})
	}
	return s.search.Judge(o.device, resolved, time.Time{}) == filter.Yes
}

// Select returns those messages of one page that s selects and that pass the condition, together with the page's gaps.
// Changes from before format level 9 cannot be selected, and become a gap, as do the unselected changes during a Stop. Select
// returns the error of CheckGroups if s has stopped. It does not modify its argument.
func (l *Log) Select(ctx context.Context, tenant string, s *Selector, condition Filter, messages []Message) (selected []Message, err error) {
	if len(messages) == 0 {
		return nil, nil
	}
	origins := make([]Origin, len(messages))
	if s.NeedsOrigins() {
		origins, err = l.FindOrigins(ctx, tenant, messages, s.NeedsGroups())
	}
	if err == nil {
		err = l.CheckGroups(ctx, tenant, s, messages[len(messages)-1].Cursor)
	}
	if err != nil {
		return nil, err
	}
	var undated changelog.Gap
	gapOfStop := map[*Stop]int{} // the index in selected
	var kindsInStops changelog.Kinds
	for i := range messages {
		switch m := &messages[i]; {
		case m.Kind == 0:
			selected = append(selected, *m)
		case m.IsUndated && s.choice.Selection != "":
			if undated.Kinds == 0 {
				undated = changelog.Gap{Cause: changelog.Undated, Since: m.Cursor.Number}
			}
			undated.Kinds |= m.Kind
			if i+1 == len(messages) || !messages[i+1].IsUndated {
				selected = append(selected, l.gapAt(m, tenant, undated))
				undated = changelog.Gap{}
			}
		default:
			one, isSelected := s.Apply(m, &origins[i], condition)
			stop := s.FindStop(m)
			if isSelected {
				selected = append(selected, one)
			} else if stop != nil && condition.Passes(m) {
				if earlier, found := gapOfStop[stop]; found { // the later gap covers it
					selected = slices.Delete(selected, earlier, earlier+1)
				}
				kindsInStops |= m.Kind
				gapOfStop[stop] = len(selected)
				selected = append(selected, l.gapAt(m, tenant, changelog.Gap{Kinds: kindsInStops, Cause: changelog.Undated, Since: stop.From}))
			}
		}
	}
	return selected, nil
}

// gapAt returns a gap that takes the place of a message.
func (l *Log) gapAt(m *Message, tenant string, gap changelog.Gap) Message {
	replacement := Message{ID: m.ID, Shard: m.Shard, Cursor: m.Cursor}
	l.renderGap(&replacement, tenant, gap)
	return replacement
}

// CheckGroups returns api.ErrUnprocessable if a group to which s is bound has been removed. It notices every removal before the
// given position of a log, and a later one within some seconds.
func (l *Log) CheckGroups(ctx context.Context, tenant string, s *Selector, at changelog.Cursor) error {
	if len(s.needed) == 0 {
		return nil
	}
	p := pasts{tenant, at.Number, at.Number, map[ids.Object]past{}}
	var wanted []ids.Object
	for _, ref := range s.needed {
		wanted = append(wanted, ref.ID)
	}
	if err := l.addGroups(ctx, &p, wanted); err != nil {
		return err
	}
	present := groups.Tree{}
	for id, versions := range p.of {
		if g := &versions[len(versions)-1].parsed; g.form == ofGroup {
			present[id] = groups.Group{Created: g.created}
		}
	}
	return s.CheckIn(present)
}

// CheckIn is CheckGroups for a caller that has the tenant's groups.
func (s *Selector) CheckIn(tree groups.Tree) error {
	for _, ref := range s.needed {
		if !tree.Exists(ref) {
			return groups.Removed(ref)
		}
	}
	return nil
}
