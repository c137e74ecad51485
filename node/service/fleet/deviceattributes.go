package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// AttributesOf returns the attributes of some devices of the tenant with the given stored name, as far as they can be read
// before ctx ends. It reads the devices concurrently, so that a shard without a leader
// does not withhold the attributes of the other devices.
func (f *Fleet) AttributesOf(ctx context.Context, tenant string, devices []ids.Object) map[ids.Object]attributes.Set {
	objects := make(chan platform.ManagedObject, len(devices))
	for _, id := range devices {
		go func() {
			m, _ := f.In(tenant).Object(ctx, id) // a device that cannot be read has no attributes
			objects <- m
		}()
	}
	found := map[ids.Object]attributes.Set{}
	for range devices {
		select {
		case m := <-objects:
			found[m.ID] = attributes.Read(m.Fragments.Get(attributes.Fragment))
		case <-ctx.Done():
			return found
		}
	}
	return found
}
