package devicetypes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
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
		return api.RefuseField(api.ErrUnprocessable, "mappings", "must have 1 to %d entries.", MaxMappingChanges)
	}
	edits := make([]system.Edit, len(changes))
	seen := map[string]bool{}
	for i, c := range changes {
		field := fmt.Sprintf("mappings[%d]", i)
		v, err := lwm2m.ParseVersion(c.Version)
		if err != nil || c.Resource == nil || c.Mapping == nil {
			return api.RefuseField(api.ErrUnprocessable, field, "must have a version such as 1.0, a resourceId and a mapping.")
		}
		name := mappingName(devicetype.Key{Object: c.Object, Version: v}, *c.Resource)
		if seen[name] {
			return api.RefuseField(api.ErrUnprocessable, field, "the resource %s is listed twice.", name)
		}
		seen[name] = true
		if string(c.Mapping) == "null" {
			c.Mapping = nil
		}
		_, edits[i], err = s.planMapping(ctx, by.Tenant, c.Object, cmp.Or(v, devicetype.VersionZero), *c.Resource, c.Mapping)
		if errors.Is(err, api.ErrUnprocessable) || errors.Is(err, api.ErrNotFound) {
			_, message := api.Judge(err)
			return api.RefuseField(api.ErrUnprocessable, field, "resource %s: %s", name, message)
		} else if err != nil {
			return err
		}
	}
	return s.define(ctx, by, edits...)
}

// MappingChanges is the body of a request that changes many mappings.
type MappingChanges struct {
	Mappings []MappingChange `json:"mappings"`
}
