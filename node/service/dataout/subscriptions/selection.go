package subscriptions

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// maxRemovedGroups limits the removed groups that a subscription remembers for each value of its selection.
const maxRemovedGroups = 16

func (s *Service) declareSelections() *selections.Use {
	return s.o.Selections.Declare(selections.Use{
		Kind: api.ConfigSubscriptions, Noun: "subscription", Needs: access.TenantAdmin, List: s.listSelections,
		Plan: func(it api.ConfigItem) selections.Item {
			return selections.Item{Selections: search.Selections{{Text: it.Selection, Mode: search.Act}}, Condition: it.Selector}
		},
	})
}

func (s *Service) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	list, err := s.definitionsOf(tenant)
	for _, d := range list {
		items = append(items, selections.Item{
			Name: d.Name, Selections: search.Selections{d.Record.selection()}, Condition: d.Record.Filter,
			Store: func(ctx context.Context, b selections.Binding) error {
				d.Record.Selections = b.Selections
				revision, err := kind.Put(ctx, s.o.Group, system.NodeIn(tenant), d.Name, d.Record, d.Revision)
				if err != nil {
					return err
				}
				return s.syncShards(ctx, tenant, revision) // no sender may judge a renamed group by the earlier binding
			},
		})
	}
	return items, err
}

func (r *record) selection() search.Selection { return r.Selections.Of(r.Selection, search.Act) }

func (r *record) selector() feed.Selector {
	s := feed.NewSelector(r.Choice, r.Selections, r.RemovedGroups)
	s.Stops = r.Stops
	return s
}

// showSelection returns the selection with the current names of its groups. A group that it has by its ID is shown by its
// path, unless that is ambiguous.
func (r *record) showSelection(b *selections.Binder) string {
	tree, _ := b.TreeFor(r.selection()) // without the groups, the IDs stay
	return search.EditGroups(b.Show(r.selection()), func(values []search.Value) []search.Value {
		for i, v := range values {
			path := search.Value{Text: tree.Path(v.GroupID())}
			if tree.Has(v.GroupID()) && slices.Equal(tree.Match(&path), []ids.Object{v.GroupID()}) {
				values[i] = path
			}
		}
		return values
	})
}

// readPermissions returns the permissions that a user needs for what the subscription forwards.
func (r *record) readPermissions() access.Permissions {
	return feed.ReadPermissions(r.Kinds) | r.Choice.ReadPermissions()
}

// applyChoice writes the selection and the attributes of a change to a subscription's record. A selection is bound again even if
// its text is the same, which restarts a subscription whose group has been removed and created again. If b is nil,
// the selection is only validated.
func (s *shared) applyChoice(b *selections.Binder, by *access.Principal, r *record, c *Change) error {
	earlier := r.selection()
	switch {
	case c.Selection == nil:
	case strings.TrimSpace(*c.Selection) == "":
		return api.RefuseField(api.ErrUnprocessable, "selection", "must not be empty. To send the changes of all devices, specify * or null.")
	case strings.TrimSpace(*c.Selection) == platform.AllDevices:
		r.Selection = ""
	default:
		r.Selection = *c.Selection
	}
	if c.IncludeUnknown != nil {
		r.IncludeUnknown = *c.IncludeUnknown
	}
	if c.Attributes != nil {
		r.Attributes = *c.Attributes
	}
	if err := by.Must(r.readPermissions()); err != nil {
		return err
	}
	if err := r.Choice.Check(s.env.FormatLevel()); err != nil || c.Selection == nil || b == nil {
		return err
	}
	binding, err := b.Bind(search.Selections{earlier}, search.Selection{Text: r.Selection, Mode: search.Act})
	if errors.Is(err, api.ErrUnprocessable) {
		_, sentence := api.Judge(err)
		return api.RefuseField(api.ErrUnprocessable, "selection", "%s", sentence)
	}
	if err != nil {
		return err
	}
	r.Selections = binding.Selections
	tree, err := b.TreeFor(r.selection())
	r.RemovedGroups = r.findRemovedGroups(earlier, tree)
	return err
}

// findRemovedGroups returns the removed groups whose place the groups of the selection have taken. The backlog of the
// subscription may have changes from their time.
func (r *record) findRemovedGroups(earlier search.Selection, tree groups.Tree) search.BoundGroups {
	removed := search.BoundGroups{}
	for name, current := range r.selection().Groups {
		refs := slices.Clone(r.RemovedGroups[name])
		for earlierName, bound := range earlier.Groups {
			for _, ref := range bound {
				hasName := name == earlierName || name == (&search.Value{Text: ref.Name}).Name()
				hasID := slices.ContainsFunc(current, func(other search.GroupRef) bool { return other.ID == ref.ID })
				if (hasName || hasID) && !tree.Exists(ref) && !slices.Contains(refs, ref) {
					refs = append(refs, ref)
				}
			}
		}
		if len(refs) > 0 {
			removed[name] = refs[max(0, len(refs)-maxRemovedGroups):]
		}
	}
	return removed
}

// noteStops records for how long the groups were missing that a change has replaced. The argument known has the record's
// removed groups before that change.
func (s *shared) noteStops(ctx context.Context, d *definition, known search.BoundGroups) error {
	r := &d.Record
	if len(r.RemovedGroups) == 0 {
		r.Stops = nil
	}
	now := changelog.NumberAt(time.Now())
	stop := feed.Stop{From: now, To: now}
	for name, refs := range r.RemovedGroups {
		for _, ref := range refs {
			if slices.Contains(known[name], ref) {
				continue
			}
			removal, err := s.o.Log.FindRemoval(ctx, d.tenant, ref)
			if err != nil {
				return err
			}
			stop.From = min(stop.From, removal)
		}
	}
	if stop.From < stop.To {
		r.Stops = append(r.Stops[max(0, len(r.Stops)+1-maxRemovedGroups):], stop)
	}
	return nil
}

// findStop returns the reason why a removed group has stopped a subscription. It returns nil if the groups cannot be read.
func findStop(b *selections.Binder, r *record) *Problem {
	tree, err := b.TreeFor(r.selection())
	if err != nil {
		return nil
	}
	err = new(r.selector()).CheckIn(tree)
	if err == nil {
		return nil
	}
	_, sentence := api.Judge(err)
	return &Problem{
		Time: time.Now().UTC().Truncate(time.Millisecond),
		Message: sentence + " The subscription has stopped, and its changes wait in the log until you save its selection again. " +
			"What devices report while they are not in the group cannot be delivered, and will count as a gap.",
	}
}
