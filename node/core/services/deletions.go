package services

import (
	"context"
	"sync"
)

// maxNamedDeletions keeps an audit entry small.
const maxNamedDeletions = 20

// Deletions describes the devices that one request has deleted together with their group or gateway.
type Deletions struct {
	Count int      `json:"count"`
	First []string `json:"first"` // endpoint names
}

// deletionsTarget lets several goroutines add to one Deletions.
type deletionsTarget struct {
	mu sync.Mutex
	*Deletions
}

type deletionsKey struct{}

// WithDeletions returns a context in which NoteDeletion adds to d. The caller may read d when the deletions have ended.
func WithDeletions(ctx context.Context, d *Deletions) context.Context {
	return context.WithValue(ctx, deletionsKey{}, &deletionsTarget{Deletions: d})
}

// NoteDeletion counts a deleted device, if the context asks for that.
func NoteDeletion(ctx context.Context, endpoint string) {
	d, _ := ctx.Value(deletionsKey{}).(*deletionsTarget)
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.Count++
	if len(d.First) < maxNamedDeletions {
		d.First = append(d.First, endpoint)
	}
}
