package telemetry

import (
	"context"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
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
func (s *Service) sourcesIn(state endpoint.State) Sources {
	if sources, canShare := s.Sources.(interface{ SourcesIn(endpoint.State) Sources }); canShare {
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
