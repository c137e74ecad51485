package system

import (
	"context"
	"time"

	"dormouse/actors/access"
	"dormouse/internal/timing"
)

// Mark holds the ID of the newest audit entry of some tenants. A node that has these entries also has
// every earlier change.
type Mark map[string]access.AuditID

// Mark returns the current Mark of all tenants whose audit log a change by this user can write to.
func (g *Group) Mark(by *access.Principal) (Mark, error) {
	m := Mark{}
	for _, tenant := range []string{by.Tenant, by.Home, access.Management} {
		last, _, err := g.Edge(tenant, true)
		if err != nil {
			return nil, err
		}
		m[tenant] = last.ID
	}
	return m, nil
}

// Await polls at this interval, until this timeout.
const (
	awaitTimeout  = time.Second
	awaitInterval = 2 * time.Millisecond
)

// Await waits until this node has reached a Mark, so that users see their own changes here. It gives up
// after a second without an error, because the change is committed anyway.
func (g *Group) Await(ctx context.Context, m Mark) {
	AwaitLocal(ctx, func() bool { return g.hasReached(m) })
}

// AwaitLocal is Await for a change that has no audit entry. arrived reports whether this node has it.
func AwaitLocal(ctx context.Context, arrived func() bool) {
	ctx, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	for !arrived() && timing.Sleep(ctx, awaitInterval) {
	}
}

func (g *Group) hasReached(m Mark) bool {
	for tenant, id := range m {
		if last, _, err := g.Edge(tenant, true); err != nil || last.ID < id {
			return false
		}
	}
	return true
}
