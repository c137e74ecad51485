package system

import (
	"context"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
)

// Mark identifies a point in the history of the system group (the cluster-wide records), so that a node can
// tell whether it has replicated a change. It maps tenant names to the IDs of their newest audit entries at
// that point. A replica that contains these entries also contains every earlier change.
type Mark map[string]access.AuditID

// Mark returns the current point in the system group's history, for use after a user has made a change. It
// holds the newest audit entry ID of each tenant that the user's changes can affect. Pass it to [Group.Await]
// on another node to wait until that node has received the change.
func (g *Group) Mark(by *access.Principal) (Mark, error) {
	m := Mark{}
	for _, tenant := range []string{by.Tenant, by.Home, access.Management, access.SessionLog.Of(by.Home)} {
		last, _, err := g.Edge(tenant, true)
		if err != nil {
			return nil, err
		}
		if last.ID != 0 {
			m[tenant] = last.ID
		}
	}
	return m, nil
}

// These constants control how Group.Await waits for replication: it polls the local replica every
// awaitInterval, for at most awaitTimeout.
const (
	awaitTimeout  = time.Second
	awaitInterval = 2 * time.Millisecond
)

// Await waits until this node's replica contains the audit entries in m, so that users can read their
// own changes on this node. After one second it gives up without an error, because the change is
// committed in any case.
func (g *Group) Await(ctx context.Context, m Mark) {
	AwaitLocal(ctx, func() bool { return g.HasReached(m) })
}

// AwaitLocal waits for up to one second until a change has been replicated to this node. It polls the
// function arrived, which must report whether this node has the change. Unlike [Group.Await], it also works
// for changes that have no audit entry.
func AwaitLocal(ctx context.Context, arrived func() bool) {
	ctx, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	for !arrived() && timing.Sleep(ctx, awaitInterval) {
	}
}

// HasReached reports whether this node's replica contains all audit entries that m identifies.
func (g *Group) HasReached(m Mark) bool {
	for tenant, id := range m {
		if last, _, err := g.Edge(tenant, true); err != nil || last.ID < id {
			return false
		}
	}
	return true
}
