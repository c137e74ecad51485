package devicetypes

import (
	"context"
	"maps"
	"reflect"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// AfterObservationsChange sets a function that is called when a tenant has changed the device types of objects that
// the server observes automatically, or has observed until then. It must be called before any such change.
func (s *Service) AfterObservationsChange(f func(ctx context.Context, tenant string, objects []uint16)) {
	s.observationsChanged = f
}

// announceObservations passes the objects whose automatic observations may differ between two sets to the function
// s.observationsChanged.
func (s *Service) announceObservations(ctx context.Context, tenant string, before, after *devicetype.Set) {
	old := mappingsByObject(before)
	current := mappingsByObject(after)
	objects := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(current))
	slices.Sort(objects)
	isUnchanged := func(object uint16) bool { return reflect.DeepEqual(old[object], current[object]) }
	objects = slices.DeleteFunc(slices.Compact(objects), isUnchanged)
	if len(objects) > 0 && s.observationsChanged != nil {
		s.observationsChanged(ctx, tenant, objects)
	}
}

// versionMappings holds the mappings of one version of an object, by the IDs of their resources.
type versionMappings struct {
	version  lwm2m.Version
	mappings map[uint16]*devicetype.Mapping
}

// mappingsByObject returns the mappings of all versions of the objects that the set observes automatically.
func mappingsByObject(set *devicetype.Set) map[uint16][]versionMappings {
	all := map[uint16][]versionMappings{}
	for _, p := range set.Protocols() {
		if !set.Observes(p.Object.ID) {
			continue
		}
		one := versionMappings{p.Object.Version, map[uint16]*devicetype.Mapping{}}
		for i := range p.Object.Resources {
			id := p.Object.Resources[i].ID
			one.mappings[id] = p.Resource(id).Mapping
		}
		all[p.Object.ID] = append(all[p.Object.ID], one)
	}
	return all
}
