package backend

import (
	"context"

	"dormouse/actors/access"
)

// TenantOptions are texts that clients keep in the tenant in which they act.
type TenantOptions interface {
	// List returns options in the order of their names, after the one called after.
	List(by *access.Principal, after string, limit int) ([]Option, error)
	// Get and Remove answer ErrNotFound if there is no option of that name.
	Get(by *access.Principal, name string) (Option, error)
	Remove(ctx context.Context, by *access.Principal, name string) error
	// Put creates or replaces an option.
	Put(ctx context.Context, by *access.Principal, o Option) error
}

// Option is one of them. Its JSON is what is stored.
type Option struct {
	Category string `json:"category"`
	Key      string `json:"key"`
	Value    string `json:"value"`
}

// Name is category/key.
func (o *Option) Name() string { return o.Category + "/" + o.Key }
