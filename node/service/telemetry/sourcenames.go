package telemetry

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/listing"
)

// request returns a view of the service for one list, whose lookups of sources share their read barriers. Package
// listing can combine these lookups, given the view's State.
func (s *Service) request() *Service {
	sources, canShare := s.Sources.(interface{ SourcesIn(endpoint.State) Sources })
	if _, isRemote := s.State.(listing.Batcher); !isRemote || !canShare {
		return s
	}
	view := *s
	options := *s.Options
	options.State = listing.Request(s.State)
	options.Sources = sources.SourcesIn(options.State)
	view.Options = &options
	return &view
}

// addSourceNames sets the name of each measurement's source. It looks up each source once.
func (s *Service) addSourceNames(ctx context.Context, all []platform.Measurement) error {
	first := map[ids.Object]*platform.Measurement{}
	var unnamed []*platform.Measurement
	for i := range all {
		if m := &all[i]; first[m.Source] == nil {
			first[m.Source] = m
			unnamed = append(unnamed, m)
		}
	}
	view := s.request()
	err := listing.ReadAll(ctx, view.State, unnamed, func(m *platform.Measurement) (err error) {
		m.Name, _, _, err = view.Sources.Source(s.tenant, m.Source)
		return err
	})
	for i := range all {
		all[i].Name = first[all[i].Source].Name
	}
	return err
}
