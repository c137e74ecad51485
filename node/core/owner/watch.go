package owner

import (
	"context"
	"sync/atomic"
)

// callsKey is the context key for the flag of WatchCalls.
type callsKey struct{}

// WatchCalls returns a context, and a function that reports whether a [Method] has been called with that context. Work
// that fails before its first call has changed nothing. A call counts even if it is rejected, because a method may have
// committed a part of its changes by then.
func WatchCalls(ctx context.Context) (watched context.Context, hasCalled func() bool) {
	called := new(atomic.Bool)
	return context.WithValue(ctx, callsKey{}, called), called.Load
}

// noteCall tells the watcher of a context, if there is one, that a method is being called.
func noteCall(ctx context.Context) {
	called, isWatched := ctx.Value(callsKey{}).(*atomic.Bool)
	if isWatched {
		called.Store(true)
	}
}
