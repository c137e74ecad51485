package owner

import (
	"context"
	"slices"
	"sync"
)

// Resource is an object, such as a record's lock, that must stay held until the writes that depend on
// it have finished.
type Resource interface {
	// Retain keeps the resource held until release is called, which happens exactly once. Neither
	// Retain nor release may block.
	Retain() (release func())
}

// resourcesKey is the context key for the list of resources that pending writes must keep held.
type resourcesKey struct{}

// Retaining returns a context that ties a resource r, such as a lock, to the writes made with that context.
// [Here.Write] and [Here.Tell] then keep r held until the shard has finished the write, even if the context
// is cancelled earlier. Resources that were already attached to ctx stay attached.
func Retaining(ctx context.Context, r Resource) context.Context {
	outer, _ := ctx.Value(resourcesKey{}).([]Resource)
	return context.WithValue(ctx, resourcesKey{}, append(slices.Clip(outer), r))
}

// retainAll retains all resources attached to ctx, and returns a function that releases them. Only the
// first call of that function has an effect.
func retainAll(ctx context.Context) (release func()) {
	resources, _ := ctx.Value(resourcesKey{}).([]Resource)
	releases := make([]func(), len(resources))
	for i, r := range resources {
		releases[i] = r.Retain()
	}
	return sync.OnceFunc(func() {
		for _, release := range releases {
			release()
		}
	})
}
