package definitions

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"strings"

	"dormouse/codec/format"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// Entry is a stored definition with the name of its tenant, as the API shows that name.
type Entry[R any] struct {
	system.Defined[R]
	Tenant string
}

// IsNew reports whether the definition has never been stored.
func (e *Entry[R]) IsNew() bool { return e.Revision == 0 }

// Rules holds what a feature does with the records of its kind. All functions are required, and none may store anything.
type Rules[R, C, V any] struct {
	// Edit applies a request to a new or stored definition, validates the result, and binds its selection.
	Edit func(ctx context.Context, by *access.Principal, e *Entry[R], change *C) (Review, error)
	// Check validates the complete definition in a configuration file, and returns it with its defaults. The groups that it
	// names need not exist yet.
	Check func(ctx context.Context, by *access.Principal, name string, change *C) (V, error)
	// Show returns some definitions of one tenant as the API shows them.
	Show func(ctx context.Context, tenant string, list []Entry[R]) ([]V, error)
}

// Review says what a change does to devices, so that the API can warn the user or ask for consent. It is zero if the change
// leaves the devices and what they get as they are.
type Review struct {
	// Selector is the new value of the field that selects devices. The user is warned if the definition loses devices.
	Selector *string
	// Operation is the prototype of the operation that the selected devices will get. A doubtful filter then needs consent.
	Operation json.RawMessage
	// IsResumed is set if the change only lets a stored Operation be sent again. That is shown, but needs no new consent.
	IsResumed bool

	Filter         string // the search filter, with the current names of its groups
	IncludeUnknown bool
	// Group is the ID of the group to which the operation is sent, if there is no Filter.
	Group string
}

// Draft is a valid change that has not been stored yet.
type Draft[V any] struct {
	Review
	Name     string
	Revision uint64 // of the definition that it replaces, or 0

	// Save stores the change unless somebody else has changed the definition since. The result begins its warnings with
	// the given ones.
	Save func(ctx context.Context, warnings []string) (V, error)
}

// Store is what the API needs of a Collection. A service that embeds its Collection can replace single methods.
type Store[C, V any] interface {
	List(ctx context.Context, tenant string) ([]V, error)
	Get(ctx context.Context, tenant, name string) (V, error)
	DraftNew(ctx context.Context, by *access.Principal, change C) (Draft[V], error)
	DraftChange(ctx context.Context, by *access.Principal, name string, change C) (Draft[V], error)
	Remove(ctx context.Context, by *access.Principal, name string) error
	CheckRoom(ctx context.Context, by *access.Principal, added int) error
	CheckSave(ctx context.Context, by *access.Principal, name string, change C) (api.ConfigResult, error)
}

// Collection holds the definitions of one kind for all tenants. Its methods are safe for concurrent use.
type Collection[R, C, V any] struct {
	kind  *Kind[R, C, V]
	rules Rules[R, C, V]
	group *system.Group
	use   *selections.Use // nil if the kind selects no devices
}

// Open returns a node's Collection of the kind. Call it while the node is being constructed.
func (k *Kind[R, C, V]) Open(group *system.Group, registry *selections.Registry, rules Rules[R, C, V]) *Collection[R, C, V] {
	c := &Collection[R, C, V]{kind: k, rules: rules, group: group}
	if k.Selects {
		c.use = registry.Declare(selections.Use{Kind: k.Name, Noun: k.Noun, Needs: k.Reads, List: c.listSelections, Plan: c.planSelection})
	}
	return c
}

// Find reads a definition from this node's replica of the system group.
func (c *Collection[R, C, V]) Find(tenant, name string) (Entry[R], error) {
	d, found, err := c.kind.Stored.Get(c.group, tenant, name)
	if err == nil && !found {
		err = c.missing(name)
	}
	return Entry[R]{d, tenant}, err
}

func (c *Collection[R, C, V]) missing(name string) error {
	return api.Refuse(api.ErrNotFound, "The %s %.80q does not exist.", c.kind.Noun, name)
}

// Entries reads a tenant's definitions, sorted by name.
func (c *Collection[R, C, V]) Entries(tenant string) (list []Entry[R], err error) {
	stored, err := c.kind.Stored.List(c.group, tenant, "", math.MaxInt)
	for _, d := range stored {
		list = append(list, Entry[R]{d, tenant})
	}
	return list, err
}

// List returns a tenant's definitions as the API shows them, sorted by name.
func (c *Collection[R, C, V]) List(ctx context.Context, tenant string) ([]V, error) {
	list, err := c.Entries(tenant)
	if err != nil {
		return nil, err
	}
	return c.rules.Show(ctx, tenant, list)
}

// Get returns one definition as the API shows it.
func (c *Collection[R, C, V]) Get(ctx context.Context, tenant, name string) (none V, err error) {
	e, err := c.Find(tenant, name)
	if err != nil {
		return none, err
	}
	return c.show(ctx, e, nil)
}

func (c *Collection[R, C, V]) show(ctx context.Context, e Entry[R], warnings []string) (none V, err error) {
	list, err := c.rules.Show(ctx, e.Tenant, []Entry[R]{e})
	if err != nil {
		return none, err
	}
	own := warningsOf(&list[0])
	*own = append(warnings, *own...)
	return list[0], nil
}

// DraftNew validates a new definition for the caller's tenant.
func (c *Collection[R, C, V]) DraftNew(ctx context.Context, by *access.Principal, change C) (Draft[V], error) {
	e := Entry[R]{Name: NameOf(&change), Tenant: by.Tenant}
	if err := c.checkNew(e.Name); err != nil {
		return Draft[V]{}, err
	}
	return c.draft(ctx, by, e, &change)
}

func (c *Collection[R, C, V]) checkNew(name string) error {
	if err := system.CheckName(name); err != nil {
		return err
	}
	return format.Require(c.group.FormatLevel(), c.kind.Since, "store "+c.kind.Name)
}

// DraftChange validates a change of the named definition.
func (c *Collection[R, C, V]) DraftChange(ctx context.Context, by *access.Principal, name string, change C) (Draft[V], error) {
	newName := NameOf(&change)
	if newName != "" && newName != name {
		return Draft[V]{}, api.RefuseField(api.ErrUnprocessable, "name", "%s cannot be renamed. Create a new %s instead.",
			withArticle(c.kind.Noun), c.kind.Noun)
	}
	e, err := c.Find(by.Tenant, name)
	if err != nil {
		return Draft[V]{}, err
	}
	return c.draft(ctx, by, e, &change)
}

func withArticle(noun string) string {
	if strings.IndexAny(noun, "aeio") == 0 {
		return "an " + noun
	}
	return "a " + noun
}

func (c *Collection[R, C, V]) draft(ctx context.Context, by *access.Principal, e Entry[R], change *C) (Draft[V], error) {
	review, err := c.rules.Edit(ctx, by, &e, change)
	if err != nil {
		return Draft[V]{}, err
	}
	edit := c.kind.Stored.Storing(e.Name, e.Record, e.Revision)
	if e.IsNew() {
		edit = c.kind.Stored.Creating(e.Name, e.Record)
	}
	save := func(ctx context.Context, warnings []string) (none V, err error) {
		e.Revision, err = c.group.Define(ctx, by, edit)
		if err != nil {
			return none, err
		}
		return c.show(ctx, e, warnings)
	}
	return Draft[V]{review, e.Name, e.Revision, save}, nil
}

// Remove deletes the named definition.
func (c *Collection[R, C, V]) Remove(ctx context.Context, by *access.Principal, name string) error {
	err := c.kind.Stored.Remove(ctx, c.group, by, name, 0)
	if errors.Is(err, api.ErrNotFound) {
		return c.missing(name)
	}
	return err
}

// CheckRoom returns an error unless the caller may change the definitions, and the tenant has room for further ones.
func (c *Collection[R, C, V]) CheckRoom(_ context.Context, by *access.Principal, added int) error {
	return c.group.CheckRoom(by, c.kind.Stored.Name(), added)
}

// CheckSave validates the complete definition in a configuration file, and stores nothing.
func (c *Collection[R, C, V]) CheckSave(ctx context.Context, by *access.Principal, name string, change C) (result api.ConfigResult, err error) {
	if err := c.checkNew(name); err != nil {
		return result, err
	}
	item, err := c.rules.Check(ctx, by, name, &change)
	if err == nil {
		result.Item, err = json.Marshal(item)
	}
	return result, err
}
