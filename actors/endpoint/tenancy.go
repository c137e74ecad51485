package endpoint

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrTenant says that an endpoint belongs to another tenant: names of endpoints are
// unique over all of them (platform 2).
var ErrTenant = errors.New("the endpoint name belongs to another tenant")

// A device belongs to the tenant of its registration record, "" for management, and
// so does all that it has. What others than management have is found by an index
// (wire.ClassOwned), so that a small tenant is not looked for among the devices of
// all; it is written in the batches of what it leads to.

// ForTenant is an event that a tenant may cause only for a device of its own. The caller has
// looked at what is committed, but the device may have been moved since.
type ForTenant struct {
	Tenant string // "" is management
	Event
}

func (ev *ForTenant) handle(e *Endpoint, now time.Time, fx *Effects) {
	if !e.BelongsTo(ev.Tenant) {
		replyError(ev.refuse, ErrNotFound, fx)
		return
	}
	ev.Event.handle(e, now, fx)
}

// BelongsTo reports that no other tenant has the device.
func (e *Endpoint) BelongsTo(tenant string) bool { return !e.known || e.reg().Tenant == tenant }

// tenant is whose the endpoint is, also where credentials alone are known of it. It
// is "" for one that nobody knows.
func (e *Endpoint) tenant() (string, error) {
	if e.known {
		return e.common().Tenant, nil
	}
	c, _, err := e.credentials()
	return c.Tenant, err
}

// owned adds or removes what leads to a record of the endpoint's tenant.
func (e *Endpoint) owned(tenant string, of wire.Class, id uint64, there bool, fx *Effects) {
	if tenant == "" {
		return
	}
	key := ids.Object(id).Append(wire.OwnedPrefix(tenant, of))
	if there {
		fx.Batch.Put(wire.ClassOwned, key, nil)
	} else {
		fx.Batch.Delete(wire.ClassOwned, key)
	}
}

// allOperations are those of the device, ended or not: stored ones, and those whose
// commit is under way.
func (e *Endpoint) allOperations() (list []ids.Operation, err error) {
	seen := map[ids.Operation]bool{}
	prefix := wire.EndpointKey(e.id)
	err = e.shard.state().Scan(e.shard.ID, wire.ClassByDevice, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if rest := key[len(prefix):]; len(rest) == 8 {
			id := ids.Operation(binary.BigEndian.Uint64(rest))
			list, seen[id] = append(list, id), true
		}
		return true
	})
	for _, op := range e.queue {
		if !seen[op.ID] {
			list = append(list, op.ID)
		}
	}
	return list, err
}
