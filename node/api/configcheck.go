package api

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"dormouse/node/api/access"
)

// ConfigCheckPath is the API path of the check.
const ConfigCheckPath = "/service/lwm2m-agent/configuration/check"

// ConfigRequest describes a planned change. Every request checks that the caller may change items of the kind.
type ConfigRequest struct {
	Kind   string          `json:"kind"`
	Added  int             `json:"added,omitempty"` // the number of new items for which there must be room
	Name   string          `json:"name,omitempty"`
	Item   json.RawMessage `json:"item,omitempty"` // the complete definition of an item that is to be saved
	Remove bool            `json:"remove,omitempty"`
}

// ConfigResult describes the effect of a valid change.
type ConfigResult struct {
	Item          json.RawMessage   `json:"item,omitempty"` // as the API would show it afterwards
	SecretsDiffer bool              `json:"secretsDiffer,omitempty"`
	DataLoss      string            `json:"dataLoss,omitempty"`
	InUse         map[string]string `json:"inUse,omitempty"` // why items must stay, by name, or by ID for groups
}

// ConfigKind holds the checks for one kind of item. Save and Remove may be nil.
type ConfigKind struct {
	// Room checks the caller's permission and the tenant's limit.
	Room   func(ctx context.Context, by *access.Principal, added int) error
	Save   func(ctx context.Context, by *access.Principal, name string, item json.RawMessage) (ConfigResult, error)
	Remove func(ctx context.Context, by *access.Principal, name string) (ConfigResult, error)
}

// ConfigChecker answers requests.
type ConfigChecker struct {
	Kinds map[string]ConfigKind
}

// Check returns the effect of a change, or the error with which the change would be rejected.
func (c ConfigChecker) Check(ctx context.Context, by *access.Principal, r ConfigRequest) (none ConfigResult, err error) {
	k, known := c.Kinds[r.Kind]
	if !known {
		return none, RefuseField(ErrUnprocessable, "kind", "must be one of %s.",
			strings.Join(slices.Sorted(maps.Keys(c.Kinds)), ", "))
	}
	switch err := k.Room(ctx, by, max(r.Added, 0)); {
	case err != nil:
		return none, err
	case r.Item != nil && r.Remove:
		return none, RefuseField(ErrUnprocessable, "item", "must not be set together with remove.")
	case r.Item != nil && k.Save == nil:
		return none, RefuseField(ErrUnprocessable, "item", "this route does not validate %s.", r.Kind)
	case r.Item != nil:
		return k.Save(ctx, by, r.Name, r.Item)
	case r.Remove && k.Remove != nil:
		return k.Remove(ctx, by, r.Name)
	}
	return none, nil
}
