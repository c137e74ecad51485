package api

import (
	"context"

	"dormouse/node/api/access"
)

// TenantOptions stores key-value strings for API clients. The options belong to the tenant in which the
// caller acts.
type TenantOptions interface {
	// List returns up to limit options ordered by name, starting after the name given in after.
	List(by *access.Principal, after string, limit int) ([]Option, error)
	// Get returns the named option, and Remove deletes it. Both return ErrNotFound if the option does
	// not exist.
	Get(by *access.Principal, name string) (Option, error)
	Remove(ctx context.Context, by *access.Principal, name string) error
	// Put creates or replaces an option.
	Put(ctx context.Context, by *access.Principal, o Option) error
}

// Option is a tenant option: a string value identified by a category and a key. Its JSON encoding is
// also its storage format.
type Option struct {
	Category string `json:"category"`
	Key      string `json:"key"`
	Value    string `json:"value"`
}

// Name returns the option's full name in the form "category/key".
func (o *Option) Name() string { return o.Category + "/" + o.Key }
