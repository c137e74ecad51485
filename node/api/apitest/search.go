package apitest

import (
	"context"
	"time"

	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/search"
	"dormouse/internal/domain/triage"
	"dormouse/node/api"
)

// look returns the devices that match the search s. It treats every device as if it had never contacted
// the server.
func (b *Backend) look(ctx context.Context, s *search.Search) (list []api.FoundDevice, err error) {
	if err := b.begin(ctx); err != nil {
		return nil, err
	}
	defer b.mu.Unlock()
	for _, m := range b.objects {
		endpoint, err := m.Fragments.Text("lwm2mEndpoint")
		if err != nil || endpoint == "" {
			continue
		}
		d := search.Device{Name: m.Name, Endpoint: endpoint, Type: m.Type, Battery: -1}
		for i, state := range checkin.States {
			if state == checkin.NeverSeen {
				d.State = i
			}
		}
		if s.Match(&d, nil, b.Now()) {
			list = append(list, api.FoundDevice{ID: m.ID.String(), Name: m.Name, Endpoint: endpoint, Type: m.Type, State: string(checkin.NeverSeen), Since: m.Created})
		}
	}
	return list, nil
}

// Find implements api.Search. It returns the matching devices in the order of their creation.
func (b *Backend) Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error) {
	all, err := b.look(ctx, &s)
	page, wrong := cut(all, p)
	if err == nil {
		err = wrong
	}
	return api.Found{
		Devices: append([]api.FoundDevice{}, page.Items...), Cursor: page.Cursor, Count: api.FoundCount{Total: int64(len(all)), Exact: true},
		AsOf: b.now(), Unknown: s.Unknown,
	}, err
}

// Census implements api.Search.
func (b *Backend) Census(ctx context.Context, s search.Search) (api.Census, error) {
	all, err := b.look(ctx, &s)
	c := api.Census{Total: int64(len(all)), AsOf: b.now(), Unknown: s.Unknown, By: map[string]map[string]int64{}}
	if len(all) > 0 {
		c.By[search.State.String()] = map[string]int64{string(checkin.NeverSeen): c.Total}
	}
	return c, err
}

// Overview implements api.Search.
func (b *Backend) Overview(ctx context.Context) (api.Overview, error) {
	c, err := b.Census(ctx, search.Search{})
	return api.Overview{
		Total: c.Total, States: map[string]int64{string(checkin.NeverSeen): c.Total}, Problems: []api.Problem{},
		CheckIns: new(triage.CheckIns).Hours(c.AsOf), Operations: &api.OperationCounts{Open: map[string]int64{}},
	}, err
}

func (b *Backend) now() time.Time { return b.Now().UTC() }
