package services

import "context"

// maxNamedDeletions keeps an audit entry small.
const maxNamedDeletions = 20

// Deletions describes the devices that one request has deleted together with their group or gateway.
type Deletions struct {
	Count int      `json:"count"`
	First []string `json:"first"` // endpoint names
}

type deletionsKey struct{}

// WithDeletions returns a context in which NoteDeletion adds to d. It must be used by one goroutine at a time.
func WithDeletions(ctx context.Context, d *Deletions) context.Context {
	return context.WithValue(ctx, deletionsKey{}, d)
}

// NoteDeletion counts a deleted device, if the context asks for that.
func NoteDeletion(ctx context.Context, endpoint string) {
	d, _ := ctx.Value(deletionsKey{}).(*Deletions)
	if d == nil {
		return
	}
	d.Count++
	if len(d.First) < maxNamedDeletions {
		d.First = append(d.First, endpoint)
	}
}
