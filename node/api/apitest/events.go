package apitest

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// Happen is something happening to a device.
func (b *Backend) Happen(e platform.Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.events = append(b.events, e)
}

// Events implements api.Events.
func (b *Backend) Events(ctx context.Context, f api.EventFilter, p api.Page) (list api.List[platform.Event], err error) {
	if err := b.begin(ctx); err != nil {
		return list, err
	}
	defer b.mu.Unlock()
	if f.Source != 0 && b.object(f.Source) < 0 {
		return list, api.ErrNotFound
	}
	matching := slices.DeleteFunc(slices.Clone(b.events), func(e platform.Event) bool {
		return f.Source != 0 && e.Source != f.Source || f.Type != "" && e.Type != f.Type || !f.From.IsZero() && e.Time.Before(f.From) || !f.To.IsZero() && !e.Time.Before(f.To)
	})
	if !f.Revert {
		slices.Reverse(matching)
	}
	return cut(matching, p)
}

// Event implements api.Events.
func (b *Backend) Event(ctx context.Context, id string) (platform.Event, error) {
	if err := b.begin(ctx); err != nil {
		return platform.Event{}, err
	}
	defer b.mu.Unlock()
	for _, e := range b.events {
		if e.ID == id {
			return e, nil
		}
	}
	return platform.Event{}, api.ErrNotFound
}

// ServerInstance implements api.Events: no device here has another server.
func (b *Backend) ServerInstance(ctx context.Context, device ids.Object) (uint16, error) {
	if err := b.begin(ctx); err != nil {
		return 0, err
	}
	defer b.mu.Unlock()
	if b.object(device) < 0 {
		return 0, api.ErrNotFound
	}
	return 0, nil
}
