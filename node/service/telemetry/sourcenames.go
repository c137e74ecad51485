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

// sourceNames returns the names of the given sources. It looks up each source once.
func (s *Service) sourceNames(ctx context.Context, sources []ids.Object) (map[ids.Object]string, error) {
	slices.Sort(sources)
	sources = slices.Compact(sources)
	names := make(map[ids.Object]string, len(sources))
	view := s.request()
	err := listing.ReadAll(ctx, view.State, sources, func(id ids.Object) error {
		name, _, _, err := view.Sources.Source(s.tenant, id)
		names[id] = name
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
		all[i].SourceName = names[all[i].Device]
	}
	return err
}
