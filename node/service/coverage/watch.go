package coverage

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

const (
	maxPendingEdits = 5000 // limits the memory of a Watch
	maxWarnings     = 20   // so that they fit into HTTP headers, or into the output of an import
)

// Watch counts the devices that stored items lose while devices are edited. It is safe for concurrent use.
type Watch struct {
	service *Service
	by      *access.Principal

	mu      sync.Mutex
	pending []edit
	lost    map[string]int64 // by the subject of the warning
	hasGaps bool

	mayHaveItems bool
	questions    int // the number of calls of hasItems
}

type edit struct {
	before, after Device
	isGone        bool // the device was deleted, or moved to another tenant
}

// Watch begins to watch the edits of a user.
func (s *Service) Watch(by *access.Principal) *Watch {
	return &Watch{service: s, by: by, lost: map[string]int64{}}
}

// Edit calls change, and notes what that has done to the device. A nil Watch only calls change.
func (w *Watch) Edit(ctx context.Context, id ids.Object, change func() error) error {
	if w == nil || !w.hasItems(ctx) {
		return change()
	}
	fleet := w.service.Fleet(w.by.Tenant)
	before, err := fleet.DescribeDevice(id, false)
	if err != nil { // either it is no device, or the change will fail as well
		return change()
	}
	result := change()
	after, err := fleet.DescribeDevice(id, false)

	w.mu.Lock()
	defer w.mu.Unlock()
	isGone := errors.Is(err, api.ErrNotFound)
	if err != nil && !isGone {
		w.hasGaps = true
	} else if !reflect.DeepEqual(before.Device, after.Device) {
		w.pending = append(w.pending, edit{Device{Device: before.Device}, Device{Device: after.Device}, isGone})
	}
	if len(w.pending) == maxPendingEdits {
		w.flush(ctx)
	}
	return result
}

// hasItems reports whether the tenant may have stored items that can lose devices. Without any, no device needs to be read.
func (w *Watch) hasItems(ctx context.Context) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.mayHaveItems && w.questions%maxPendingEdits == 0 {
		stored, err := w.service.storedItems(ctx, w.by, isWatched)
		w.mayHaveItems = err != nil || len(stored) > 0
	}
	w.questions++
	return w.mayHaveItems
}

// Remove is Edit for a change that deletes a device, together with its end devices.
func (w *Watch) Remove(ctx context.Context, id ids.Object, change func() error) error {
	if w == nil || !w.hasItems(ctx) {
		return change()
	}
	endDevices, _ := w.service.Fleet(w.by.Tenant).EndDeviceIDs(id) // after an error, the change will fail as well
	for _, member := range endDevices {
		inner := change
		change = func() error { return w.Edit(ctx, member, inner) }
	}
	return w.Edit(ctx, id, change)
}

// MayLoseBy reports whether a plan for groups can take devices away from a stored item. Unlike a preview, it does not read
// the groups.
func (w *Watch) MayLoseBy(ctx context.Context, plan api.ConfigPlan) bool {
	if w == nil || len(plan.Links)+len(plan.Groups) == 0 {
		return false
	}
	removes := len(plan.Groups) > 0 || slices.ContainsFunc(plan.Links, func(l api.ConfigLink) bool { return l.Removed })
	mayLose := func(term search.Word) bool { return removes || term.Not }
	stored, err := w.service.storedItems(ctx, w.by, func(u *selections.Use) bool { return isWatched(u) || isReviewed(u) && len(plan.Groups) > 0 })
	return err != nil || slices.ContainsFunc(stored, func(it item) bool {
		return slices.ContainsFunc(it.Selections, func(s search.Selection) bool { return slices.ContainsFunc(s.GroupTerms(), mayLose) })
	})
}

// PreviewRemoval returns the warnings that the deletion or the move of devices would cause. The list must include their end
// devices. The Watch must not be used for anything else.
func (w *Watch) PreviewRemoval(ctx context.Context, devices []ids.Object) []string {
	if w == nil || len(devices) == 0 {
		return nil
	}
	stored, err := w.service.storedItems(ctx, w.by, isWatched)
	if err == nil && len(stored) == 0 {
		return nil
	}
	fleet := w.service.Fleet(w.by.Tenant)
	for _, id := range devices {
		before, err := fleet.DescribeDevice(id, false)
		if err == nil {
			w.pending = append(w.pending, edit{before: Device{Device: before.Device}, isGone: true})
		} else if !errors.Is(err, api.ErrNotFound) {
			w.hasGaps = true
		}
		if len(w.pending) == maxPendingEdits {
			w.flush(ctx)
		}
	}
	return w.Warnings(ctx)
}

// Warnings returns a sentence for each item that has lost devices.
func (w *Watch) Warnings(ctx context.Context) (warnings []string) {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flush(ctx)
	if w.hasGaps {
		warnings = append(warnings, "The effects on rules and reports could not be checked for all devices.")
	}
	for _, item := range slices.Sorted(maps.Keys(w.lost)) {
		warnings = append(warnings, item+" loses "+human.Count(w.lost[item], "device")+".")
	}
	if len(warnings) > maxWarnings {
		rest := int64(len(warnings) - maxWarnings)
		warnings = append(warnings[:maxWarnings], "Devices have also left "+human.Count(rest, "more item")+".")
	}
	return warnings
}

func (w *Watch) flush(ctx context.Context) {
	if len(w.pending) == 0 {
		return
	}
	err := w.countPending(ctx)
	w.hasGaps = w.hasGaps || err != nil
	w.pending = nil
}

func (w *Watch) countPending(ctx context.Context) error {
	stored, err := w.service.storedItems(ctx, w.by, isWatched)
	if err != nil {
		return err
	}
	// Reading all groups takes long, and most edits do not need them.
	loadTree := sync.OnceValues(func() (groups.Tree, error) { return w.service.Fleet(w.by.Tenant).GroupTree(ctx) })
	for _, it := range stored {
		withoutTree := it.meanings(nil)
		concerns := func(e edit) bool {
			if e.isGone { // it goes without saying that the device also leaves the other items
				return slices.ContainsFunc(withoutTree, selection.includesNames) || it.names(&e.before)
			}
			return slices.ContainsFunc(withoutTree, func(s selection) bool { return s.mayLose(e) })
		}
		if !slices.ContainsFunc(w.pending, concerns) {
			continue
		}
		tree, err := loadTree()
		if err != nil {
			return err
		}
		meanings := it.meanings(tree)
		for i := range w.pending {
			e := &w.pending[i]
			loses := func(s selection) bool { return s.covers(&e.before) && (e.isGone || !s.covers(&e.after)) }
			if slices.ContainsFunc(meanings, loses) {
				w.lost[it.subject()]++
			}
		}
	}
	return nil
}

func isWatched(u *selections.Use) bool { return isReviewed(u) && !u.IsJob }

func (s selection) includesNames() bool { return slices.ContainsFunc(s.terms, isNameTerm) }

func isNameTerm(w search.Word) bool { return w.Key.IsName() && !w.Not }

// mayLose reports whether an edit can take its device away from the selection in any tree of groups.
func (s selection) mayLose(e edit) bool {
	if s.condition != "" {
		return e.before.Name != e.after.Name
	}
	return slices.ContainsFunc(s.terms, func(term search.Word) bool {
		if term.Key == search.Group {
			return !slices.Equal(e.before.Groups, e.after.Groups)
		}
		return s.matches(&e.before.Device, term) && !s.matches(&e.after.Device, term)
	})
}
