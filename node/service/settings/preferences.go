package settings

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// Preferences reads and changes the preferences of the calling user. It is safe for concurrent use.
type Preferences struct {
	group *system.Group
	use   *selections.Use
}

// NewPreferences returns a store that keeps preferences in the system group g.
func NewPreferences(g *system.Group, registry *selections.Registry) *Preferences {
	s := &Preferences{group: g}
	s.use = s.declareSelections(registry)
	return s
}

// Door returns the router for calls to the node that applies changes. It implements owner.Service.
func (s *Preferences) Door() (*owner.Door, string) { return s.group.Door() }

// In implements owner.Service. It returns s itself, because all tenants share one store.
func (s *Preferences) In(string) *Preferences { return s }

// System returns the system group, the cluster-wide store that holds the preferences. It implements
// system.Service.
func (s *Preferences) System() *system.Group { return s.group }

const recordVersion = 1

// maxRecordBytes limits a user's record together with the bindings of its views.
const maxRecordBytes = 8 * preferences.MaxBytes

// userRecord is the stored form of a user's preferences.
type userRecord struct {
	preferences.Preferences
	Selections map[uint64]search.Selections `json:"selections,omitempty"` // by the ID of the view
}

// recordKey returns the key of a user's preferences record. The key has the same prefix as the tenant's other
// configuration records, so that deleting those records also deletes the preferences.
func recordKey(tenant, user string) []byte { return []byte(tenant + "\x00preferences\x00" + user) }

// read returns a user's preferences from this node's replica of the system group, or the defaults if
// there is no record. revision is the number of times that the record has been changed.
func (s *Preferences) read(by *access.Principal) (p userRecord, revision uint64, err error) {
	value, found, err := s.group.Get(wire.ClassDefinition, recordKey(by.Home, by.User))
	if err != nil {
		return p, 0, err
	}
	p.Preferences = preferences.Preferences{DeviceColumns: []string{}, Views: []preferences.View{}}
	if !found {
		return p, 0, nil
	}
	f := wire.NewFields(value)
	version := f.Byte()
	revision = f.Uvarint()
	if f.CutOff() || version != recordVersion || json.Unmarshal(f.Rest(), &p) != nil {
		return p, 0, fmt.Errorf("cannot decode the stored preferences of %s: %w", by.Actor(), wire.ErrFields)
	}
	return p, revision, nil
}

// Get returns the user's preferences, or the defaults if the user has chosen nothing.
func (s *Preferences) Get(ctx context.Context, by *access.Principal) (preferences.Preferences, error) {
	r, _, err := s.read(by)
	return r.shown(s.binder(ctx, by)), err
}

// Stored is like Get, but reads nothing besides the user's record. The filters of its views may have outdated names.
func (s *Preferences) Stored(by *access.Principal) (preferences.Preferences, error) {
	r, _, err := s.read(by)
	return r.Preferences, err
}

// Change applies a partial update to the calling user's preferences, and returns the updated
// preferences.
func (s *Preferences) Change(ctx context.Context, by *access.Principal, c preferences.Change) (preferences.Preferences, error) {
	got, err := s.call(ctx, by, edit{Change: &c})
	return got.Preferences.shown(s.binder(ctx, by)), err
}

// SaveView stores a view for the calling user, replacing any view with the same page and name, and
// returns the stored view.
func (s *Preferences) SaveView(ctx context.Context, by *access.Principal, n preferences.NewView) (preferences.View, error) {
	if err := search.CheckLevel(filterOf(n.Query), s.group.FormatLevel()); err != nil {
		return preferences.View{}, err
	}
	bound, err := s.bind(ctx, by, &n)
	if err != nil {
		return preferences.View{}, err
	}
	got, err := s.call(ctx, by, edit{Save: &n, Selections: bound})
	return got.Preferences.show(s.binder(ctx, by), got.View), err
}

// PinView sets whether one of the calling user's saved views is shown on the overview page, and returns
// the updated view.
func (s *Preferences) PinView(ctx context.Context, by *access.Principal, id uint64, pinned bool) (preferences.View, error) {
	got, err := s.call(ctx, by, edit{View: id, Pinned: &pinned})
	return got.Preferences.show(s.binder(ctx, by), got.View), err
}

// DeleteView deletes one of the calling user's saved views. It returns api.ErrNotFound if the user
// has no view with that ID.
func (s *Preferences) DeleteView(ctx context.Context, by *access.Principal, id uint64) error {
	_, err := s.call(ctx, by, edit{View: id})
	return err
}

// DeletePreferences removes a user's preferences as part of the transaction c, which deletes the user.
func DeletePreferences(c *system.Change, tenant, user string) {
	c.Batch.Delete(wire.ClassDefinition, recordKey(tenant, user))
}

// edit is one change to a user's preferences. If only the field View is set, the edit deletes that saved
// view. Edits are sent to a single node, the leader of the system group, which applies them to the stored
// record. Concurrent changes from two browsers therefore do not overwrite each other.
type edit struct {
	Change *preferences.Change  `json:"change,omitempty"`
	Save   *preferences.NewView `json:"save,omitempty"`
	View   uint64               `json:"view,omitempty"`
	Pinned *bool                `json:"pinned,omitempty"`

	// Selections has the bindings for the view of Save or Rebind. Both fields are sent from format level 9 on.
	Selections search.Selections `json:"selections,omitempty"`
	Rebind     *preferences.View `json:"rebind,omitempty"` // as it must still be stored
}

// editResult holds a user's preferences and their revision after an edit, and the view that was saved
// or pinned.
type editResult struct {
	Preferences userRecord       `json:"preferences"`
	Revision    uint64           `json:"revision"`
	View        preferences.View `json:"view,omitzero"`
}

var editMethod = system.NewMethod("editPreferences", owner.Once, (*Preferences).applyEdit)

// call sends an edit of a user's preferences to the node that applies it, the leader of the system group. It
// then waits until the changed record has been replicated to this node.
func (s *Preferences) call(ctx context.Context, by *access.Principal, e edit) (editResult, error) {
	got, err := editMethod.Call(ctx, s, by, e)
	if err == nil {
		system.AwaitLocal(ctx, func() bool {
			_, revision, err := s.read(by)
			return err == nil && revision >= got.Revision
		})
	}
	return got, err
}

// applyEdit applies an edit to a user's stored preferences. It runs on the system group's leader, and
// writes nothing if the preferences stay the same.
func (s *Preferences) applyEdit(ctx context.Context, at owner.Here, by *access.Principal, e *edit) (got editResult, err error) {
	err = s.group.Turn(ctx, at, by, func(c *system.Change) (err error) {
		if _, found, err := c.Get(wire.ClassUser, access.UserKey(by.Home, by.User)); err != nil {
			return err
		} else if !found {
			return api.Refuse(api.ErrNotFound, "There is no user %q.", by.User)
		}
		if got.Preferences, got.Revision, err = s.read(by); err != nil {
			return err
		}
		before, _ := json.Marshal(got.Preferences) // cannot fail for these types
		if got.View, err = e.apply(&got.Preferences, got.Revision+1); err != nil {
			return err
		}
		after, _ := json.Marshal(got.Preferences)
		typed, _ := json.Marshal(got.Preferences.Preferences)
		isTooLarge := len(typed) > preferences.MaxBytes || len(after) > maxRecordBytes
		if isTooLarge && e.Rebind == nil && len(after) > len(before)+len("false") { // always allow unpinning, which adds a byte
			return api.Refuse(api.ErrLimit, "Your preferences and saved views would exceed the limit of %d bytes. Delete a view first.", preferences.MaxBytes)
		}
		if !bytes.Equal(before, after) {
			got.Revision++
			c.Batch.Put(wire.ClassDefinition, recordKey(by.Home, by.User), append(binary.AppendUvarint([]byte{recordVersion}, got.Revision), after...))
		}
		return nil
	})
	return got, err
}

// apply applies the edit to p, and returns the view that was saved or pinned, if any. A newly created
// view gets the ID newID.
func (e *edit) apply(p *userRecord, newID uint64) (preferences.View, error) {
	if e.Change != nil {
		return preferences.View{}, p.Apply(e.Change)
	}
	if e.Save != nil {
		view, err := p.SaveView(e.Save, newID)
		p.setSelections(view.ID, e.Selections)
		return view, err
	}
	if e.Rebind != nil {
		if !slices.Contains(p.Views, *e.Rebind) {
			return preferences.View{}, api.Refuse(api.ErrConflict, "The view has been changed.")
		}
		p.setSelections(e.Rebind.ID, e.Selections)
		return *e.Rebind, nil
	}
	i, err := p.FindView(e.View)
	if err != nil {
		return preferences.View{}, err
	}
	if e.Pinned == nil {
		p.Views = slices.Delete(p.Views, i, i+1)
		p.setSelections(e.View, nil)
		return preferences.View{}, nil
	}
	p.Views[i].Pinned = *e.Pinned
	return p.Views[i], nil
}
