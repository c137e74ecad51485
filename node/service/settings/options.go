package settings

import (
	"context"
	"fmt"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

const (
	maxOptions = 1000     // per tenant
	maxValue   = 16 << 10 // bytes
)

var optionKind = system.NewKind("tenant option", access.TenantAdmin, maxOptions, check).KeptByRestore()

func check(o *api.Option) error {
	switch {
	case o.Category == "" || o.Key == "" || strings.Contains(o.Category+o.Key, "/"):
		return fmt.Errorf("an option must have a category and a key, both without slashes, but they are %q and %q", o.Category, o.Key)
	case strings.HasPrefix(o.Key, "credentials."): // clients expect options with this prefix to be encrypted
		return fmt.Errorf("%s cannot be stored: options must not contain credentials, because every user of the tenant can read them", o.Key)
	case len(o.Value) > maxValue:
		return fmt.Errorf("the value has %d bytes, but the limit is %d", len(o.Value), maxValue)
	}
	return nil
}

// Options implements api.TenantOptions. It is safe for concurrent use.
type Options struct{ group *system.Group }

// NewOptions returns a store that keeps tenant options in the system group.
func NewOptions(g *system.Group) Options { return Options{g} }

// List returns up to limit options of the caller's tenant, sorted by name. The argument after is the last
// name of the previous page. List implements api.TenantOptions.
func (s Options) List(by *access.Principal, after string, limit int) ([]api.Option, error) {
	return optionKind.Records(s.group, by.Tenant, after, limit)
}

// Get returns the option of the caller's tenant with the given name, or api.ErrNotFound. It
// implements api.TenantOptions.
func (s Options) Get(by *access.Principal, name string) (api.Option, error) {
	d, err := optionKind.Find(s.group, by.Tenant, name, "There is no option %q.")
	return d.Record, err
}

// Put creates or replaces an option of the caller's tenant. It implements api.TenantOptions.
func (s Options) Put(ctx context.Context, by *access.Principal, o api.Option) error {
	_, err := optionKind.Put(ctx, s.group, by, o.Name(), o, 0)
	return err
}

// Remove deletes the option of the caller's tenant with the given name. It implements
// api.TenantOptions.
func (s Options) Remove(ctx context.Context, by *access.Principal, name string) error {
	return optionKind.Remove(ctx, s.group, by, name, 0)
}
