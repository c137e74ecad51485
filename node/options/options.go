// Package options keeps the tenant options of the platform's API: texts that clients store
// under a category and a key. The server itself obeys none of them.
package options

import (
	"context"
	"fmt"
	"strings"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/system"
)

const (
	maxOptions = 1000     // of a tenant
	maxValue   = 16 << 10 // bytes
)

var kind = system.NewKind("tenant option", access.TenantAdmin, maxOptions, check)

func check(o *backend.Option) error {
	switch {
	case o.Category == "" || o.Key == "" || strings.Contains(o.Category+o.Key, "/"):
		return fmt.Errorf("an option needs a category and a key without slashes, not %q and %q", o.Category, o.Key)
	case strings.HasPrefix(o.Key, "credentials."): // a client expects these to be encrypted
		return fmt.Errorf("%s is not stored: every user of the tenant can read options, so they hold no credentials", o.Key)
	case len(o.Value) > maxValue:
		return fmt.Errorf("the value has %d bytes, at most %d", len(o.Value), maxValue)
	}
	return nil
}

// Store implements backend.TenantOptions. It may be used concurrently.
type Store struct{ group *system.Group }

// New keeps options in the system group.
func New(g *system.Group) Store { return Store{g} }

// List implements backend.TenantOptions.
func (s Store) List(by *access.Principal, after string, limit int) (list []backend.Option, err error) {
	found, err := kind.List(s.group, by.Tenant, after, limit)
	for _, d := range found {
		list = append(list, d.Record)
	}
	return list, err
}

// Get implements backend.TenantOptions.
func (s Store) Get(by *access.Principal, name string) (backend.Option, error) {
	d, found, err := kind.Get(s.group, by.Tenant, name)
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no option %q.", name)
	}
	return d.Record, err
}

// Put implements backend.TenantOptions.
func (s Store) Put(ctx context.Context, by *access.Principal, o backend.Option) error {
	_, err := kind.Put(ctx, s.group, by, o.Name(), o, 0)
	return err
}

// Remove implements backend.TenantOptions.
func (s Store) Remove(ctx context.Context, by *access.Principal, name string) error {
	return kind.Remove(ctx, s.group, by, name, 0)
}
