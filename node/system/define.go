package system

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"

	"dormouse/actors/access"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// Edit is one step of a change of definitions, which Kind makes.
type Edit struct {
	shape definitionShape
	err   error
}

// Storing is the step that stores a definition. revision is the one that who asks saw, 0 for
// any.
func (k *Kind[T]) Storing(name string, record T, revision uint64) Edit {
	raw, err := json.Marshal(record)
	if err != nil {
		err = fmt.Errorf("system: a record of %s: %w", k.name, err)
	}
	return Edit{definitionShape{Kind: k.name, Name: name, Revision: revision, Record: raw}, err}
}

// Creating is the step that stores a definition unless its name is taken (backend.ErrConflict).
func (k *Kind[T]) Creating(name string, record T) Edit {
	e := k.Storing(name, record, 0)
	e.shape.New = true
	return e
}

// Removing is the step that removes one; revision as of Storing.
func (k *Kind[T]) Removing(name string, revision uint64) Edit {
	return Edit{shape: definitionShape{Kind: k.name, Name: name, Revision: revision}}
}

// Put stores one in the tenant that he acts in, and returns its revision when this node has
// it. revision is the one that he saw, 0 for any.
func (k *Kind[T]) Put(ctx context.Context, g *Group, by *access.Principal, name string, record T, revision uint64) (uint64, error) {
	return g.Define(ctx, by, k.Storing(name, record, revision))
}

// Remove removes one; revision as of Put.
func (k *Kind[T]) Remove(ctx context.Context, g *Group, by *access.Principal, name string, revision uint64) error {
	_, err := g.Define(ctx, by, k.Removing(name, revision))
	return err
}

// Define changes definitions of the tenant that he acts in, all or none, each once. It
// returns the revision that those which are stored have from then on.
func (g *Group) Define(ctx context.Context, by *access.Principal, edits ...Edit) (revision uint64, err error) {
	want := make([]definitionShape, len(edits))
	for i, e := range edits {
		if e.err != nil {
			return 0, e.err
		}
		want[i] = e.shape
	}
	return define.Call(ctx, g, by, want)
}

// definitionShape is a definition on its way to the leader; without a record it is removed.
type definitionShape struct {
	Kind     string          `json:"kind"`
	Name     string          `json:"name"`
	Revision uint64          `json:"revision,omitempty"`
	Record   json.RawMessage `json:"record,omitempty"`
	New      bool            `json:"new,omitempty"` // the name must be free
}

var define = NewMethod("define", owner.Once, (*Group).define)

func (g *Group) define(ctx context.Context, at owner.Here, by *access.Principal, want *[]definitionShape) (revision uint64, err error) {
	for i := range *want {
		d := &(*want)[i]
		k := kinds[d.Kind]
		if k == nil || by == nil {
			return 0, fmt.Errorf("system: a definition of the unknown kind %q", d.Kind)
		}
		if err := by.Must(k.needs); err != nil {
			return 0, err
		}
		if err := k.allows(g.level(), d); err != nil {
			return 0, err
		}
	}
	err = g.Turn(ctx, at, by, func(c *Change) error {
		if revision, err = c.Revision(by.Tenant); err != nil {
			return err
		}
		have := map[*rules]int{}
		for i := range *want {
			if err := c.define(&(*want)[i], revision, have); err != nil {
				return err
			}
		}
		c.markDefinitions(by.Tenant, revision)
		return nil
	})
	return revision, err
}

// define is one step of a turn. have is how many of a kind the tenant has, once counted.
func (c *Change) define(d *definitionShape, revision uint64, have map[*rules]int) error {
	k, tenant := kinds[d.Kind], c.By.Tenant
	key := append(definitionsOf(tenant, k.name), d.Name...)
	value, found, err := c.Get(wire.ClassDefinition, key)
	if err != nil {
		return err
	}
	if found && d.New {
		return backend.Refuse(backend.ErrConflict, "There is a %s %q already: choose another name, or replace it.", k.name, d.Name)
	}
	var before json.RawMessage
	if found {
		f := wire.NewFields(value)
		f.Byte()
		if err := Expect(f.Uvarint(), d.Revision); err != nil {
			return err
		}
		before = f.Rest()
	} else if d.Record == nil || d.Revision != 0 {
		return backend.Refuse(backend.ErrNotFound, "There is no %s %q.", k.name, d.Name)
	}
	if d.Record == nil {
		c.Batch.Delete(wire.ClassDefinition, key)
		return c.Note(tenant, k.name+".removed", k.name+"/"+d.Name, k.show(before), nil)
	}
	activity := ".changed"
	if !found {
		activity = ".created"
		if _, counted := have[k]; !counted {
			if have[k], err = c.Count(wire.ClassDefinition, definitionsOf(tenant, k.name)); err != nil {
				return err
			}
		}
		if have[k] >= k.most {
			return backend.Refuse(backend.ErrLimit, "The tenant has %d of kind %s, which is the most.", have[k], k.name)
		}
		have[k]++
	}
	c.Batch.Put(wire.ClassDefinition, key, append(binary.AppendUvarint([]byte{definitionVersion}, revision), d.Record...))
	return c.Note(tenant, k.name+activity, k.name+"/"+d.Name, k.show(before), k.show(d.Record))
}

// definitionsMark is the key of a record that is another one after each change of
// definitions; no tenant has an empty name.
var definitionsMark = []byte{0}

func (c *Change) markDefinitions(tenant string, revision uint64) {
	c.Batch.Put(wire.ClassDefinition, definitionsMark, append(binary.AppendUvarint([]byte{definitionVersion}, revision), tenant...))
}

// DefinitionsMark is as long the same as nobody changes definitions, of any tenant.
func (g *Group) DefinitionsMark() (string, error) {
	value, _, err := g.Get(wire.ClassDefinition, definitionsMark)
	return string(value), err
}

// DropDefinitions removes those of a tenant that goes. Where there are none it writes nothing:
// older nodes do not know the class.
func (c *Change) DropDefinitions(tenant string) error {
	prefix := definitionsOf(tenant, "")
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
