package system

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// Edit describes one change to a tenant's definition, such as a decoder. The methods of Kind create
// edits, and Group.Define applies them.
type Edit struct {
	request editRequest
	err     error
}

// Storing returns an Edit that creates or replaces a definition. Applying the edit fails unless the
// stored definition has the given revision. A revision of 0 disables that check.
func (k *Kind[T]) Storing(name string, record T, revision uint64) Edit {
	raw, err := json.Marshal(record)
	if err != nil {
		err = fmt.Errorf("cannot encode the %s for storage: %w", k.name, err)
	}
	return Edit{editRequest{Kind: k.name, Name: name, Revision: revision, Record: raw}, err}
}

// Creating returns an Edit that stores a new definition, such as a decoder. Applying the edit fails with
// api.ErrConflict if a definition with that name already exists.
func (k *Kind[T]) Creating(name string, record T) Edit {
	e := k.Storing(name, record, 0)
	e.request.New = true
	return e
}

// Removing returns an Edit that removes a definition. Applying the edit fails unless the stored definition
// has the given revision. A revision of 0 disables that check.
func (k *Kind[T]) Removing(name string, revision uint64) Edit {
	return Edit{request: editRequest{Kind: k.name, Name: name, Revision: revision}}
}

// InheritedBy returns a copy of the edit that names the other tenants that inherit the edited definition.
// Applying the edit then adds an entry to the audit log of each of these tenants.
func (e Edit) InheritedBy(tenants []string) Edit {
	e.request.Inheritors = tenants
	return e
}

// WithDetails returns a copy of a removal whose audit entry also lists the JSON fields of details.
func (e Edit) WithDetails(details any) Edit {
	if e.err == nil {
		e.request.Details, e.err = json.Marshal(details)
	}
	return e
}

// addDetails returns the value of an audit entry with the fields of the JSON object details added to it.
func addDetails(value any, details json.RawMessage) any {
	var fields map[string]json.RawMessage
	if details == nil || json.Unmarshal(access.Shown(value), &fields) != nil || json.Unmarshal(details, &fields) != nil {
		return value
	}
	return fields
}

// After returns a copy of a tenant's definitions of this kind as they would be after the edits. It ignores
// edits of other kinds, checks no revision, and stores nothing.
func (k *Kind[T]) After(all map[string]Defined[T], edits []Edit) (map[string]Defined[T], error) {
	after := make(map[string]Defined[T], len(all))
	maps.Copy(after, all)
	for _, e := range edits {
		switch d := (Defined[T]{Name: e.request.Name}); {
		case e.err != nil:
			return nil, e.err
		case e.request.Kind != k.name:
		case e.request.Record == nil:
			delete(after, d.Name)
		default:
			if err := json.Unmarshal(e.request.Record, &d.Record); err != nil {
				return nil, fmt.Errorf("cannot decode the new %s %q: %w", k.name, d.Name, err)
			}
			after[d.Name] = d
		}
	}
	return after, nil
}

// Put stores a definition in the calling user's tenant, and returns its new revision. It fails unless the
// stored definition has the given revision. A revision of 0 disables that check.
func (k *Kind[T]) Put(ctx context.Context, g *Group, by *access.Principal, name string, record T, revision uint64) (uint64, error) {
	return g.Define(ctx, by, k.Storing(name, record, revision))
}

// Remove removes a definition from the calling user's tenant. It fails unless the stored definition has the
// given revision. A revision of 0 disables that check.
func (k *Kind[T]) Remove(ctx context.Context, g *Group, by *access.Principal, name string, revision uint64) error {
	_, err := g.Define(ctx, by, k.Removing(name, revision))
	return err
}

// Define atomically applies edits to the calling user's tenant's definitions, such as decoders or device
// types. It returns the new revision of the stored definitions. No two edits may refer to the same
// definition.
func (g *Group) Define(ctx context.Context, by *access.Principal, edits ...Edit) (revision uint64, err error) {
	want := make([]editRequest, len(edits))
	for i, e := range edits {
		if e.err != nil {
			return 0, e.err
		}
		want[i] = e.request
	}
	return defineMethod.Call(ctx, g, by, want)
}

// editRequest is the form in which an Edit is sent to the system group's leader. A request without a
// Record removes the definition.
type editRequest struct {
	Kind     string          `json:"kind"`
	Name     string          `json:"name"`
	Revision uint64          `json:"revision,omitempty"`
	Record   json.RawMessage `json:"record,omitempty"`
	New      bool            `json:"new,omitempty"` // fail if the name is already in use

	Inheritors []string        `json:"inheritors,omitempty"` // see Edit.InheritedBy
	Reminder   json.RawMessage `json:"reminder,omitempty"`   // see Edit.WithReminder
	Details    json.RawMessage `json:"details,omitempty"`    // see Edit.WithDetails
}

var defineMethod = NewMethod("define", owner.Once, (*Group).applyEdits)

// applyEdits implements Define on the system group's leader. It checks the caller's permission and
// validates the record for every edit, and then applies all edits in one transaction.
func (g *Group) applyEdits(ctx context.Context, at owner.Here, by *access.Principal, want *[]editRequest) (revision uint64, err error) {
	for i := range *want {
		d := &(*want)[i]
		k := kinds[d.Kind]
		if k == nil || by == nil {
			return 0, fmt.Errorf("cannot change a definition of the unknown kind %q", d.Kind)
		}
		if err := by.Must(k.needs); err != nil {
			return 0, err
		}
		if err := k.validate(d); err != nil {
			return 0, err
		}
	}
	err = g.Turn(ctx, at, by, func(c *Change) error {
		if revision, err = c.Revision(by.Tenant); err != nil {
			return err
		}
		counts := map[*kindRules]int{}
		for i := range *want {
			if err := c.applyEdit(&(*want)[i], revision, counts); err != nil {
				return err
			}
			if content := (*want)[i].Reminder; content != nil {
				c.putReminder(revision, content)
			}
		}
		if err := c.noteForInheritors(*want); err != nil {
			return err
		}
		c.markDefinitions(by.Tenant, revision)
		return nil
	})
	return revision, err
}

// applyEdit adds one edit of a definition, and its audit entry, to the transaction's batch. The argument
// counts caches how many definitions of each kind the tenant has, for enforcing the limit on that number.
func (c *Change) applyEdit(d *editRequest, revision uint64, counts map[*kindRules]int) error {
	k := kinds[d.Kind]
	tenant := c.By.Tenant
	key := append(definitionPrefix(tenant, k.name), d.Name...)
	value, found, err := c.Get(wire.ClassDefinition, key)
	if err != nil {
		return err
	}
	if found && d.New {
		return api.Refuse(api.ErrConflict, "The %s %q already exists. Choose another name, or replace the existing one.", k.name, d.Name)
	}
	var before json.RawMessage
	if found {
		storedRevision, record := cutRevision(value)
		if err := Expect(storedRevision, d.Revision); err != nil {
			return err
		}
		before = record
	} else if d.Record == nil || d.Revision != 0 {
		return api.Refuse(api.ErrNotFound, "There is no %s %q.", k.name, d.Name)
	}
	if d.Record == nil {
		c.Batch.Delete(wire.ClassDefinition, key)
		return c.Note(tenant, k.name+".removed", k.name+"/"+d.Name, addDetails(k.auditValue(before), d.Details), nil)
	}
	activity := ".changed"
	if !found {
		activity = ".created"
		if _, counted := counts[k]; !counted {
			if counts[k], err = c.Count(wire.ClassDefinition, definitionPrefix(tenant, k.name)); err != nil {
				return err
			}
		}
		if counts[k] >= k.limit {
			return api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d items of the kind \"%s\".", counts[k], k.name)
		}
		counts[k]++
		if err := k.checkLevelFor(counts[k], c.Group.FormatLevel()); err != nil {
			return err
		}
	}
	c.Batch.Put(wire.ClassDefinition, key, c.Group.seal(k, key, revision, d.Record))
	return c.Note(tenant, k.name+activity, k.name+"/"+d.Name, k.auditValue(before), k.auditValue(d.Record))
}

// noteForInheritors records edits of shared definitions in the audit log of each tenant that inherits them.
// These entries omit the definition's content and the editor's user name, address and token, because that
// information belongs to the tenant that made the edit.
func (c *Change) noteForInheritors(edits []editRequest) error {
	by := c.By
	defer func() { c.By = by }()
	c.By = nil
	for _, d := range edits {
		for _, tenant := range d.Inheritors {
			if _, exists, err := c.Get(wire.ClassTenant, []byte(tenant)); err != nil {
				return err
			} else if !exists { // the tenant has been removed in the meantime
				continue
			}
			if err := c.Note(tenant, d.Kind+".changedByManagement", d.Kind+"/"+d.Name, nil, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// definitionsMark is the key of a marker record that is rewritten whenever any definition changes. It
// cannot collide with a tenant's keys, because no tenant has an empty name.
var definitionsMark = []byte{0}

func (c *Change) markDefinitions(tenant string, revision uint64) {
	c.Batch.Put(wire.ClassDefinition, definitionsMark, append(binary.AppendUvarint([]byte{definitionVersion}, revision), tenant...))
}

// DefinitionsMark returns a value that changes whenever a definition of any tenant changes.
func (g *Group) DefinitionsMark() (string, error) {
	value, _, err := g.Get(wire.ClassDefinition, definitionsMark)
	return string(value), err
}

// DropDefinitions removes all definitions of a tenant that is being deleted. If the tenant has no
// definitions, it writes nothing.
func (c *Change) DropDefinitions(tenant string) error {
	prefix := definitionPrefix(tenant, "")
	n, err := c.Count(wire.ClassDefinition, prefix)
	if err != nil || n == 0 {
		return err
	}
	revision, err := c.Revision(tenant)
	if err == nil {
		c.Batch.DeleteRange(wire.ClassDefinition, prefix, wire.PrefixEnd(prefix))
		c.markDefinitions(tenant, revision)
	}
	return err
}
