package telemetry

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
)

// request returns a view of the service for one list, whose lookups of sources share their read barriers. Package
// listing can combine these lookups, given the view's State.
func (s *Service) request() *Service {
	if _, isRemote := s.State.(listing.Batcher); !isRemote {
		return s
	}
	view := *s
	options := *s.Options
	options.State = listing.Request(s.State)
	options.Sources = s.sourcesIn(options.State)
	view.Options = &options
	return &view
}

// sourcesIn returns the service's sources, read from the given state if they support that.
func (s *Service) sourcesIn(state wire.Reader) Sources {
	if sources, canShare := s.Sources.(interface{ SourcesIn(wire.Reader) Sources }); canShare {
		return sources.SourcesIn(state)
	}
	return s.Sources
}

// EndpointNamer is implemented by Sources that have LwM2M devices.
type EndpointNamer interface {
	// SourceNames returns the name of a tenant's managed object, and its endpoint name if it is an LwM2M device.
	SourceNames(tenant string, id ids.Object) (name, endpoint string, err error)
}

// namesOf returns the name and the endpoint name of a source. Both are empty if the tenant does not have the source.
func namesOf(sources Sources, tenant string, id ids.Object) (name, endpoint string, err error) {
	namer, hasEndpoints := sources.(EndpointNamer)
	if hasEndpoints {
		return namer.SourceNames(tenant, id)
	}
	name, _, _, err = sources.Source(tenant, id)
	return name, "", err
}

// MemoryNamer is implemented by Sources that have the names of devices in memory.
type MemoryNamer interface {
	// NamesInMemory returns a function that finds the name of a tenant's device in a shard that this node leads. That
	// function returns "" if the name must be read from the store.
	NamesInMemory(ctx context.Context, tenant string, shard ids.Shard) func(ids.Object) string
}

// minNamesFromMemory is the number of a shard's items from which on it is worth loading that shard's names.
const minNamesFromMemory = 3 * spareReports

// addNamesFromMemory sets the source names of a long list of items, as far as that takes no reads. In a large fleet,
// these reads would be half of the cost of a list.
func (s *Service) addNamesFromMemory(ctx context.Context, shard ids.Shard, items []report) {
	namer, hasNames := s.Sources.(MemoryNamer)
	if !hasNames || len(items) < minNamesFromMemory {
		return
	}
	nameOf := namer.NamesInMemory(ctx, s.tenant, shard)
	for i := range items {
		items[i].Source = nameOf(items[i].position().Device)
	}
}

// sourceName holds the results of namesOf.
type sourceName struct{ name, endpoint string }

// sourceNames returns the names of the given sources. It looks up each source once.
func (s *Service) sourceNames(ctx context.Context, sources []ids.Object) (map[ids.Object]sourceName, error) {
	slices.Sort(sources)
	sources = slices.Compact(sources)
	names := make(map[ids.Object]sourceName, len(sources))
	view := s.request()
	err := listing.ReadAll(ctx, view.State, sources, func(id ids.Object) error {
		name, endpoint, err := namesOf(view.Sources, s.tenant, id)
		names[id] = sourceName{name, endpoint}
		return err
	})
	return names, err
}

// addSourceNames sets the name of each measurement's source.
func (s *Service) addSourceNames(ctx context.Context, all []api.StoredMeasurement) error {
	sources := make([]ids.Object, len(all))
	for i := range all {
		sources[i] = all[i].Device
	}
	names, err := s.sourceNames(ctx, sources)
	for i := range all {
		found := names[all[i].Device]
		all[i].SourceName = found.name
		all[i].Endpoint = found.endpoint
	}
	return err
}
