package protocols

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/node/backend"
	"dormouse/node/system"
)

const (
	// MappingsPath is the API path at which many mappings are changed at once.
	MappingsPath = "/service/lwm2m-agent/mappings"
	// MaxMappingChanges is the maximum number of mappings in one such request.
	MaxMappingChanges = 200
)

// MappingChange sets the mapping of one resource. The mapping null removes the tenant's own mapping.
type MappingChange struct {
	Object   uint16          `json:"objectId"`
	Version  string          `json:"version"`
	Resource *uint16         `json:"resourceId"`
	Mapping  json.RawMessage `json:"mapping"`
}

// MapMany is like Map for several resources, and makes all changes or none. Every node rebuilds all of the tenant's
// device types after a commit, so one call is much faster than a call of Map for each resource.
func (s *Service) MapMany(ctx context.Context, by *access.Principal, changes []MappingChange) error {
	if len(changes) == 0 || len(changes) > MaxMappingChanges {
		return backend.RefuseField(backend.ErrUnprocessable, "mappings", "must have 1 to %d entries.", MaxMappingChanges)
	}
	edits := make([]system.Edit, len(changes))
	seen := map[string]bool{}
	for i, c := range changes {
		field := fmt.Sprintf("mappings[%d]", i)
		v, err := lwm2m.ParseVersion(c.Version)
		if err != nil || c.Resource == nil || c.Mapping == nil {
			return backend.RefuseField(backend.ErrUnprocessable, field, "must have a version such as 1.0, a resourceId and a mapping.")
		}
		name := mappingName(protocol.Key{Object: c.Object, Version: v}, *c.Resource)
		if seen[name] {
			return backend.RefuseField(backend.ErrUnprocessable, field, "the resource %s is listed twice.", name)
		}
		seen[name] = true
		if string(c.Mapping) == "null" {
			c.Mapping = nil
		}
		_, edits[i], err = s.planMapping(ctx, by.Tenant, c.Object, cmp.Or(v, protocol.VersionZero), *c.Resource, c.Mapping)
		if errors.Is(err, backend.ErrUnprocessable) || errors.Is(err, backend.ErrNotFound) {
			_, message := backend.Judge(err)
			return backend.RefuseField(backend.ErrUnprocessable, field, "resource %s: %s", name, message)
		} else if err != nil {
			return err
		}
	}
	return s.define(ctx, by, edits...)
}
