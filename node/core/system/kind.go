package system

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"dormouse/actors/nodeenv"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Kind represents a type of definition that tenants store in the system group, such as decoders. T is
// the record type. Records are stored as JSON, so fields can be added to T later.
type Kind[T any] struct{ *kindRules }

// kindRules is the part of a Kind that does not depend on its record type.
type kindRules struct {
	name  string
	needs access.Permissions
	limit int
	check func(record json.RawMessage) error
	shown func(record json.RawMessage) any // returns the summary for the audit log; if nil, the whole record is logged

	earlyLimit int          // see Kind.LimitedBefore
	fullFrom   format.Level // the level from which limit applies

	record reflect.Type

	redact func(quoted string) string // see Kind.Sealing; may be nil
	// resealFields returns a record whose sealed fields have the current key, or nil if they had it already. It may be nil.
	resealFields func(s nodeenv.Sealer, tenant, name string, value []byte) (json.RawMessage, error)

	declaresRestore bool
	pause           Pause
	pauseStored     func(name string, stored []byte) ([]byte, error) // see Kind.PausedByRestore; may be nil
}

// MaxDefinition is the maximum size of a definition's JSON record, in bytes.
const MaxDefinition = 1 << 20

const maxDefinitionName = 255 // bytes

// kinds maps the name of each declared Kind to its rules. It is filled during package initialization.
var kinds = map[string]*kindRules{}

// NewKind declares a kind of definition that tenants can store, such as decoders. Assign the result to a
// package-level variable. The arguments are:
//
//   - name: the name of the kind. It must never change, because stored keys and audit entries contain it.
//   - needs: the permissions required to change a definition.
//   - most: the maximum number of definitions per tenant.
//   - check: a function that validates a record. It must have no side effects. It is nil if the service
//     validates its records before it stores them.
//
// Each kind must also declare what a restore does, with [Kind.PausedByRestore] or [Kind.KeptByRestore].
func NewKind[T any](name string, needs access.Permissions, most int, check func(*T) error) *Kind[T] {
	if kinds[name] != nil {
		panic("system: there are two kinds " + name)
	}
	k := &Kind[T]{&kindRules{name: name, needs: needs, limit: most, record: reflect.TypeFor[T](), check: func(record json.RawMessage) error {
		var t T
		err := json.Unmarshal(record, &t)
		if err == nil && check != nil {
			err = check(&t)
		}
		return err
	}}}
	kinds[name] = k.kindRules
	return k
}

// Name returns the name that stored keys and audit entries have.
func (k *kindRules) Name() string { return k.name }

// Needs returns the permissions required to change a definition.
func (k *kindRules) Needs() access.Permissions { return k.needs }

// Declaration says which life cycles a kind has declared, so that a test can find those that are missing.
type Declaration struct {
	Name            string
	Record          reflect.Type
	DeclaresRestore bool
	IsPaused        bool // by a restore
	HasSealedFields bool
}

// Declarations describes the kinds of all packages in the program, sorted by name.
func Declarations() (list []Declaration) {
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		k := kinds[name]
		list = append(list, Declaration{name, k.record, k.declaresRestore, k.pauseStored != nil, k.resealFields != nil})
	}
	return list
}

// LimitedBefore sets a lower limit for the definitions of a tenant, which applies below the given format level. It returns k.
func (k *Kind[T]) LimitedBefore(level format.Level, most int) *Kind[T] {
	k.fullFrom = level
	k.earlyLimit = most
	return k
}

// checkLevelFor returns an error if the format level does not allow a tenant to have the given number of definitions.
func (k *kindRules) checkLevelFor(count int, inForce format.Level) error {
	if k.earlyLimit == 0 || count <= k.earlyLimit {
		return nil
	}
	return format.Require(inForce, k.fullFrom, fmt.Sprintf("store more than %d items of the kind %q", k.earlyLimit, k.name))
}

// Showing configures the kind so that audit entries contain the summary returned by f instead of the
// whole record. It returns k.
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

// auditValue returns the value that represents a record in the audit log: the kind's summary if the
// kind defines one, and otherwise the record itself. It returns nil for a nil record.
func (k *kindRules) auditValue(record json.RawMessage) any {
	record, _ = k.redacted(record)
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

// definitionPrefix returns the key prefix of a tenant's definitions of one kind. If kind is empty, the
// prefix covers all of the tenant's definitions.
func definitionPrefix(tenant, kind string) []byte {
	if kind == "" {
		return []byte(tenant + "\x00")
	}
	return []byte(tenant + "\x00" + kind + "\x00")
}

// splitKey takes the key of a definition apart. The kind is nil for the other records of the class.
func splitKey(key string) (tenant string, k *kindRules, name string) {
	tenant, rest, _ := strings.Cut(key, "\x00")
	kind, name, _ := strings.Cut(rest, "\x00")
	return tenant, kinds[kind], name
}

const definitionVersion = 1

// parse decodes a stored definition: a version byte, the revision as a varint, and the JSON.
func (k *Kind[T]) parse(name string, value []byte) (d Defined[T], err error) {
	f := wire.NewFields(value)
	version := f.Byte()
	d.Name = name
	d.Revision = f.Uvarint()
	if f.CutOff() || version != definitionVersion {
		return d, fmt.Errorf("cannot decode the stored %s %q: %w", k.name, name, wire.ErrFields)
	}
	if err := json.Unmarshal(f.Rest(), &d.Record); err != nil {
		return d, fmt.Errorf("cannot decode the stored %s %q: %w", k.name, name, err)
	}
	return d, nil
}

// read decodes a stored definition with its secrets.
func (k *Kind[T]) read(g *Group, tenant, name string, stored []byte) (Defined[T], error) {
	value, _ := g.open(append(definitionPrefix(tenant, k.name), name...), stored) // see open
	return k.parse(name, value)
}

// Get reads one definition of a tenant from this node's replica of the system group. found is false if
// the definition does not exist.
func (k *Kind[T]) Get(g *Group, tenant, name string) (d Defined[T], found bool, err error) {
	value, found, err := g.Get(wire.ClassDefinition, append(definitionPrefix(tenant, k.name), name...))
	if err == nil && found {
		d, err = k.read(g, tenant, name, value)
	}
	return d, found && err == nil, err
}

// Find is like Get, but returns api.ErrNotFound if the definition does not exist. The message of that error is the
// format missing, applied to the name.
func (k *Kind[T]) Find(g *Group, tenant, name, missing string) (Defined[T], error) {
	d, found, err := k.Get(g, tenant, name)
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, missing, name)
	}
	return d, err
}

// All returns all of a tenant's definitions of this kind, keyed by name. The argument old is the result of an
// earlier call, whose entries are reused without decoding if their revision is unchanged. The result changed
// reports whether anything differs from that earlier result.
func (k *Kind[T]) All(g *Group, tenant string, old map[string]Defined[T]) (all map[string]Defined[T], changed bool, err error) {
	prefix := definitionPrefix(tenant, k.name)
	all = make(map[string]Defined[T], len(old))
	err = g.Scan(wire.ClassDefinition, prefix, nil, false, func(key, value []byte) (bool, error) {
		name := string(key[len(prefix):])
		revision, _ := cutRevision(value)
		d, known := old[name]
		if !known || d.Revision != revision {
			changed = true
			var err error
			d, err = k.read(g, tenant, name, value)
			if err != nil {
				return false, err
			}
		}
		all[name] = d
		return true, nil
	})
	return all, changed || len(all) != len(old), err
}

// List returns up to limit definitions of a tenant, sorted by name. The argument after is the last name of
// the previous page, or empty for the first page.
func (k *Kind[T]) List(g *Group, tenant, after string, limit int) (list []Defined[T], err error) {
	prefix := definitionPrefix(tenant, k.name)
	var from []byte
	if after != "" {
		from = append(definitionPrefix(tenant, k.name), after...)
	}
	err = g.Page(wire.ClassDefinition, prefix, from, limit, func(key, value []byte) error {
		d, err := k.read(g, tenant, string(key[len(prefix):]), value)
		list = append(list, d)
		return err
	})
	return list, err
}

// Records is like List, but returns the records without their names and revisions.
func (k *Kind[T]) Records(g *Group, tenant, after string, limit int) (records []T, err error) {
	list, err := k.List(g, tenant, after, limit)
	for _, d := range list {
		records = append(records, d.Record)
	}
	return records, err
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// CheckName returns an error for the field "name" unless a definition's name can be used without escaping in URLs, file
// names and commands.
func CheckName(name string) error {
	if !plainName.MatchString(name) {
		return api.RefuseField(api.ErrUnprocessable, "name", "%.80q must consist of 1 to 64 letters, digits, dots, hyphens or underscores, "+
			"and must begin with a letter or digit.", name)
	}
	return nil
}

// validate returns an error if an edit has an invalid name or record.
func (k *kindRules) validate(d *editRequest) error {
	switch {
	case d.Name == "" || len(d.Name) > maxDefinitionName || strings.ContainsRune(d.Name, 0):
		return api.Refuse(api.ErrUnprocessable, "The name of the %s must have 1 to %d bytes and must not contain a NUL character.", k.name, maxDefinitionName)
	case len(d.Record) > MaxDefinition:
		return api.Refuse(api.ErrTooLarge, "The %s exceeds the limit of %d bytes.", k.name, MaxDefinition)
	case d.Record == nil:
		return nil
	}
	if err := k.check(d.Record); err != nil {
		return api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	return nil
}

// CheckRoom returns an error unless the user may change the definitions of the named kind, and the user's tenant has
// room for the given number of additional ones.
func (g *Group) CheckRoom(by *access.Principal, kind string, added int) error {
	k := kinds[kind]
	if k == nil {
		return fmt.Errorf("there is no kind %q", kind)
	}
	if err := by.Must(k.needs); err != nil || added == 0 {
		return err
	}
	stored, err := g.Count(wire.ClassDefinition, definitionPrefix(by.Tenant, kind))
	if err == nil && added > k.limit-stored {
		err = api.Refuse(api.ErrUnprocessable, "The tenant has %d items of the kind %q, and %d more would exceed "+
			"its limit of %d. Remove some of them first.", stored, kind, added, k.limit)
	}
	if err != nil {
		return err
	}
	return k.checkLevelFor(stored+added, g.FormatLevel())
}
