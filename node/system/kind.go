package system

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// Kind is a type of definition that tenants store, such as a decoder. T is its record. Records are
// stored as JSON, so T may gain fields later.
type Kind[T any] struct{ *kindRules }

// kindRules is the part of a Kind that does not depend on its record type.
type kindRules struct {
	name  string
	needs access.Permissions
	limit int
	check func(record json.RawMessage) error
	shown func(record json.RawMessage) any // what the audit log shows; nil for the whole record
}

// MaxDefinition bounds the JSON of a definition, in bytes.
const MaxDefinition = 1 << 20

const maxDefinitionName = 255 // bytes

// kinds holds every Kind by name. It is filled before main begins.
var kinds = map[string]*kindRules{}

// NewKind declares a kind; assign the result to a package variable. The name must never change, because
// keys and audit entries contain it. A user needs the permissions in needs to change a definition. A
// tenant may have up to most definitions. check validates a record, without side effects.
func NewKind[T any](name string, needs access.Permissions, most int, check func(*T) error) *Kind[T] {
	if kinds[name] != nil {
		panic("system: there are two kinds " + name)
	}
	k := &Kind[T]{&kindRules{name: name, needs: needs, limit: most, check: func(record json.RawMessage) error {
		var t T
		err := json.Unmarshal(record, &t)
		if err == nil {
			err = check(&t)
		}
		return err
	}}}
	kinds[name] = k.kindRules
	return k
}

// Showing makes the audit log show f's summary instead of the whole record.
func (k *Kind[T]) Showing(f func(*T) any) *Kind[T] {
	k.shown = func(record json.RawMessage) any {
		var t T
		if err := json.Unmarshal(record, &t); err != nil {
			return record
		}
		return f(&t)
	}
	return k
}

// auditValue returns what the audit log shows of a record, or nil if there is no record.
func (k *kindRules) auditValue(record json.RawMessage) any {
	switch {
	case record == nil:
		return nil
	case k.shown == nil:
		return record
	}
	return k.shown(record)
}

// Defined is a stored definition with its name and revision.
type Defined[T any] struct {
	Name     string
	Revision uint64 // the ID of the audit entry of the last change
	Record   T
}

// definitionPrefix returns the key prefix of a tenant's definitions of one kind, or of all kinds for
// "".
func definitionPrefix(tenant, kind string) []byte {
	if kind == "" {
		return []byte(tenant + "\x00")
	}
	return []byte(tenant + "\x00" + kind + "\x00")
}

const definitionVersion = 1

// parse decodes a stored definition: a version byte, the revision as a varint, and the JSON.
func (k *Kind[T]) parse(name string, value []byte) (d Defined[T], err error) {
	f := wire.NewFields(value)
	version := f.Byte()
	d.Name, d.Revision = name, f.Uvarint()
	if f.CutOff() || version != definitionVersion {
		return d, fmt.Errorf("system: record of %s %q: %w", k.name, name, wire.ErrFields)
	}
	if err := json.Unmarshal(f.Rest(), &d.Record); err != nil {
		return d, fmt.Errorf("system: record of %s %q: %w", k.name, name, err)
	}
	return d, nil
}

// Rewrite is for a restore, which changes records without a Group. It returns a record of
// wire.ClassDefinition after change has edited it, with the same revision. It returns nil if the
// record is of another kind, or if change returns false.
func (k *Kind[T]) Rewrite(key, value []byte, change func(*T) bool) ([]byte, error) {
	_, rest, _ := strings.Cut(string(key), "\x00")
	name, isOfKind := strings.CutPrefix(rest, k.name+"\x00")
	if !isOfKind {
		return nil, nil
	}
	d, err := k.parse(name, value)
	if err != nil || !change(&d.Record) {
		return nil, err
	}
	record, err := json.Marshal(d.Record)
	return append(binary.AppendUvarint([]byte{definitionVersion}, d.Revision), record...), err
}

// Get reads one definition of a tenant from this node's copy.
func (k *Kind[T]) Get(g *Group, tenant, name string) (d Defined[T], found bool, err error) {
	value, found, err := g.Get(wire.ClassDefinition, append(definitionPrefix(tenant, k.name), name...))
	if err == nil && found {
		d, err = k.parse(name, value)
	}
	return d, found && err == nil, err
}

// All returns all definitions of a tenant by name. It reuses the entries of old whose revision is
// unchanged. changed reports whether the result differs from old.
func (k *Kind[T]) All(g *Group, tenant string, old map[string]Defined[T]) (all map[string]Defined[T], changed bool, err error) {
	prefix := definitionPrefix(tenant, k.name)
	all = make(map[string]Defined[T], len(old))
	err = g.Scan(wire.ClassDefinition, prefix, nil, false, func(key, value []byte) (bool, error) {
		name := string(key[len(prefix):])
		f := wire.NewFields(value)
		f.Byte()
		d, known := old[name]
		if !known || d.Revision != f.Uvarint() {
			changed = true
			var err error
			if d, err = k.parse(name, value); err != nil {
				return false, err
			}
		}
		all[name] = d
		return true, nil
	})
	return all, changed || len(all) != len(old), err
}

// List returns up to limit definitions of a tenant, sorted by name. It starts after the given name.
func (k *Kind[T]) List(g *Group, tenant, after string, limit int) (list []Defined[T], err error) {
	prefix := definitionPrefix(tenant, k.name)
	var from []byte
	if after != "" {
		from = append(definitionPrefix(tenant, k.name), after...)
	}
	err = g.Page(wire.ClassDefinition, prefix, from, limit, func(key, value []byte) error {
		d, err := k.parse(string(key[len(prefix):]), value)
		list = append(list, d)
		return err
	})
	return list, err
}

// validate refuses an edit with an invalid name or record, or one that the cluster's format level
// cannot store yet.
func (k *kindRules) validate(level format.Level, d *editRequest) error {
	switch {
	case d.Name == "" || len(d.Name) > maxDefinitionName || strings.ContainsRune(d.Name, 0):
		return backend.Refuse(backend.ErrUnprocessable, "The name of a %s has 1 to %d bytes, none of them zero.", k.name, maxDefinitionName)
	case len(d.Record) > MaxDefinition:
		return backend.Refuse(backend.ErrTooLarge, "A %s has at most %d bytes.", k.name, MaxDefinition)
	case d.Record == nil:
		return nil
	}
	if err := format.Require(level, format.Second, "keep a "+k.name); err != nil {
		return err
	}
	if err := k.check(d.Record); err != nil {
		return backend.Refuse(backend.ErrUnprocessable, "%v", err)
	}
	return nil
}

func (g *Group) level() format.Level {
	if level := g.o.Door.Env.Level; level != nil {
		return level()
	}
	return format.First
}
