package selections

import (
	"context"
	"fmt"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// Fleet gives access to the groups and devices of one tenant. Package node/service/fleet documents the methods.
type Fleet interface {
	GroupTree(context.Context) (groups.Tree, error)
	RejectDynamicGroups(ctx context.Context, missing ...search.Value) error
	Object(context.Context, ids.Object) (platform.ManagedObject, error)
	Find(context.Context, search.Search, api.Page) (api.Found, error)
	Successors(ctx context.Context, device string) (endpoints []string, err error)
	UnfollowedReplacement(ctx context.Context, device string) (old, successor string, err error)
}

// Options holds the dependencies of a Registry.
type Options struct {
	// Fleet returns a tenant's fleet as a user with the given limit sees it.
	Fleet       func(ctx context.Context, tenant string, limit access.DeviceScope) (Fleet, error)
	FormatLevel func() format.Level
}

// Registry holds the declared uses. It is safe for concurrent use once all of them have been declared.
type Registry struct {
	o    Options
	uses []*Use
}

// NewRegistry returns a registry without uses.
func NewRegistry(o Options) *Registry { return &Registry{o: o} }

// Use declares a feature that stores selections of devices.
type Use struct {
	// Kind is the name of the use in the API, such as "rules". Noun names one of its items, such as "alarm rule".
	Kind, Noun string
	// List returns the items of a tenant.
	List func(ctx context.Context, tenant string) ([]Item, error)

	// Plan returns the selections of an item that a configuration file describes. It is nil unless such files have the use.
	Plan func(api.ConfigItem) Item
	// Needs has the permissions that reading the items needs, besides access.InventoryRead.
	Needs access.Permissions

	// IsPerMessage is true if the use evaluates its selections for each message. Its items then store Item.Groups.
	IsPerMessage bool
	// IsPassive is true if the items belong to single users or clients. Nobody else learns their names or is warned about them,
	// and they do not prevent the change of a group.
	IsPassive bool
	// IsJob is true if the items end by themselves. Only a change that would stop them causes a warning.
	IsJob bool
	// IsNeverBound is true if no item has Item.Store. The items are then not listed when a group changes.
	IsNeverBound bool

	registry *Registry
}

// Item is one stored thing that selects devices, such as an alarm rule.
type Item struct {
	Name string
	Binding
	// Condition is a query in Cumulocity's language, which may limit the item to certain devices as well.
	Condition string
	// Limit has the groups to which the item's owner is limited. The item's names are looked up among those.
	Limit access.DeviceScope
	// Store writes another binding of the same texts. It returns api.ErrConflict if the item has changed since it was listed.
	// It is nil if the item's selections are never bound.
	Store func(context.Context, Binding) error

	Use *Use // set by the registry
}

// Binding is what an item stores about the names in its filters.
type Binding struct {
	// Selections has an entry for each text of the item when it is listed, and for each bound text when it is stored.
	Selections search.Selections
	// Groups has the groups and subgroups that the values select, so that a node needs no tree of groups for a message.
	Groups search.Groups
}

// Title names the item in a sentence, as in "the alarm rule battery".
func (it *Item) Title() string {
	if it.Use.IsPassive {
		return "a " + it.Use.Noun
	}
	return "the " + it.Use.Noun + " " + it.Name
}

// Declare adds a use. Call it while the node is being constructed.
func (r *Registry) Declare(u Use) *Use {
	u.registry = r
	r.uses = append(r.uses, &u)
	return &u
}

// Uses returns all declarations. The caller must not change them.
func (r *Registry) Uses() []*Use { return r.uses }

// AnyUse accepts every use.
func AnyUse(*Use) bool { return true }

func mayBeBound(u *Use) bool { return !u.IsNeverBound }

// Items returns a tenant's items of the wanted uses.
func (r *Registry) Items(ctx context.Context, tenant string, isWanted func(*Use) bool) (all []Item, err error) {
	for _, u := range r.uses {
		if !isWanted(u) {
			continue
		}
		items, err := u.List(ctx, tenant)
		if err != nil {
			return nil, fmt.Errorf("listing the %s that select devices: %w", u.Kind, err)
		}
		for _, it := range items {
			it.Use = u
			all = append(all, it)
		}
	}
	return all, nil
}

// StoresBindings reports whether the cluster's format level lets items store their bindings, and devices their lines.
func (r *Registry) StoresBindings() bool { return r.o.FormatLevel() >= format.Ninth }
