// Package configcheck defines the API route that tells what a change of a tenant's configuration would do, without
// making the change. The route covers only what a client cannot work out by itself, such as the node's settings,
// stored secrets and waiting data.
package configcheck

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Path is the API path of the check.
const Path = "/service/lwm2m-agent/configuration/check"

// Request describes a planned change. Every request checks that the caller may change items of the kind.
type Request struct {
	Kind   string          `json:"kind"`
	Added  int             `json:"added,omitempty"` // the number of new items for which there must be room
	Name   string          `json:"name,omitempty"`
	Item   json.RawMessage `json:"item,omitempty"` // the complete definition of an item that is to be saved
	Remove bool            `json:"remove,omitempty"`
}

// Result describes the effect of a valid change.
type Result struct {
	Item          json.RawMessage   `json:"item,omitempty"` // as the API would show it afterwards
	SecretsDiffer bool              `json:"secretsDiffer,omitempty"`
	DataLoss      string            `json:"dataLoss,omitempty"`
	InUse         map[string]string `json:"inUse,omitempty"` // why items must stay, by name, or by ID for groups
}

// Kind holds the checks for one kind of item. Save and Remove may be nil.
type Kind struct {
	// Room checks the caller's permission and the tenant's limit.
	Room   func(ctx context.Context, by *access.Principal, added int) error
	Save   func(ctx context.Context, by *access.Principal, name string, item json.RawMessage) (Result, error)
	Remove func(ctx context.Context, by *access.Principal, name string) (Result, error)
}

// Checker answers requests.
type Checker struct {
	Kinds map[string]Kind
}

// Check returns the effect of a change, or the error with which the change would be rejected.
func (c Checker) Check(ctx context.Context, by *access.Principal, r Request) (none Result, err error) {
	k, known := c.Kinds[r.Kind]
	if !known {
		return none, api.RefuseField(api.ErrUnprocessable, "kind", "must be one of %s.",
			strings.Join(slices.Sorted(maps.Keys(c.Kinds)), ", "))
	}
	switch err := k.Room(ctx, by, max(r.Added, 0)); {
	case err != nil:
		return none, err
	case r.Item != nil && r.Remove:
		return none, api.RefuseField(api.ErrUnprocessable, "item", "must not be set together with remove.")
	case r.Item != nil && k.Save == nil:
		return none, api.RefuseField(api.ErrUnprocessable, "item", "this route does not validate %s.", r.Kind)
	case r.Item != nil:
		return k.Save(ctx, by, r.Name, r.Item)
	case r.Remove && k.Remove != nil:
		return k.Remove(ctx, by, r.Name)
	}
	return none, nil
}
