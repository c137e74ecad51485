package admin

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/quota"
)

// changeRouter implements devicechange.Router for one request.
type changeRouter struct {
	site    *site
	request *http.Request

	writing sync.Mutex // is held while a batch of entries is committed
	mu      sync.Mutex // guards the following fields
	next    *recordBatch

	unrecorded int64
	cause      error
}

func (c *changeRouter) RecordFirst(records []access.Record) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.request.Context()), c.site.Timeout)
	defer cancel()
	by := callerOf(c.request)
	err := c.site.Access.RecordFirst(ctx, by, records)
	if errors.Is(err, api.ErrFull) { // a full disk accepts only small commits
		for one := range slices.Chunk(records, 1) {
			err = c.site.Access.RecordFirst(ctx, by, one)
			if err != nil {
				break
			}
		}
	}
	if err == nil || errors.Is(err, api.ErrFull) {
		return err
	}
	c.site.Logger.Error("a change of many devices was stopped, because its audit record could not be written", "who", by.Actor(), "error", err)
	return api.Refuse(api.ErrBusy, "The audit log cannot be written.")
}

func (c *changeRouter) Record(record access.Record) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.request.Context()), c.site.Timeout)
	defer cancel()
	err := c.recordTogether(ctx, callerOf(c.request), []access.Record{record})
	if err == nil {
		return
	}
	c.site.logUnrecorded(c.request, record, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unrecorded++
	c.cause = err
}

func (c *changeRouter) Unrecorded() (entries int64, cause error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.unrecorded, c.cause
}

func (c *changeRouter) BaseURL() string { return baseOf(c.request) }

func (c *changeRouter) RoomIn(tenant string) (devicechange.Room, error) {
	room, err := c.site.roomIn(c.request, tenant)
	if errors.Is(err, api.ErrNotFound) {
		return room, api.RefuseField(api.ErrUnprocessable, "tenant", "there is no tenant %q.", tenant)
	}
	return room, err
}

// roomIn returns a tenant's quota of devices, and its use.
func (s *site) roomIn(r *http.Request, tenant string) (devicechange.Room, error) {
	t, err := s.Access.Tenant(callerOf(r), tenant)
	room := devicechange.Room{Tenant: tenant, Quota: t.Quotas.Devices}
	if err == nil && room.Quota > 0 {
		room.Used, err = quota.CountDevices(r.Context(), s.Backend(tenant))
	}
	return room, err
}

func (c *changeRouter) PlanRegrouping(changes api.ConfigPlan) (api.Plan, error) {
	return c.site.planRegrouping(c.request, changes)
}

func (c *changeRouter) PlanMove(devices []ids.Object, tenant string) (api.Plan, devicechange.Apply, error) {
	plan, move, err := c.site.planMove(c.request, devices, tenant)
	return plan, func(ctx context.Context, id ids.Object, _ api.Consent) error {
		err := move(ctx, id)
		if err == nil {
			c.Record(access.Record{Activity: "device.moved", What: platform.DeviceAddress(id.String(), "move"), After: platform.Move{Tenant: tenant}})
		}
		return err
	}, err
}

func (c *changeRouter) PlanDeletion(devices []ids.Object) (api.Plan, devicechange.Apply, error) {
	d, err := c.site.planDeletion(c.request, devices, api.Cascade{})
	if err != nil {
		return api.Plan{}, nil, err
	}
	plan := d.Plan
	d.Plan = api.Plan{} // the function below would keep its long lists in memory
	return plan, func(ctx context.Context, id ids.Object, consent api.Consent) error {
		err := c.deleteDevice(ctx, *d, id, consent)
		if errors.Is(err, api.ErrNotFound) { // somebody else has deleted it
			return nil
		}
		return err
	}, nil
}

func (c *changeRouter) deleteDevice(ctx context.Context, d deletion, id ids.Object, consent api.Consent) error {
	record, err := c.removalRecord(ctx, id)
	if err != nil {
		return err
	}
	d.record = func(cascade access.Record) {
		cascade.What = record.What // the entry about a gateway's end devices names the gateway
		c.Record(cascade)
	}
	err = d.apply(ctx, id, consent)
	if err == nil {
		c.Record(record)
	}
	return err
}

// removalRecord describes a device by its configuration, or else by its managed object.
func (c *changeRouter) removalRecord(ctx context.Context, id ids.Object) (access.Record, error) {
	inventory := c.site.in(c.request)
	registration, err := inventory.Registration(ctx, id)
	if !errors.Is(err, api.ErrNotFound) {
		before := appendRegistration(nil, &registration, "")
		return access.Record{Activity: "device.removed", What: platform.RegistrationAddress(id.String()), Before: identifyingMembers(before)}, err
	}
	m, err := inventory.Object(ctx, id)
	before := platform.AppendManagedObject(nil, &m, c.BaseURL())
	return access.Record{Activity: "object.removed", What: platform.ObjectsPath + "/" + id.String(), Before: identifyingMembers(before)}, err
}

func (c *changeRouter) RecordErasures(ctx context.Context, entries []api.ErasureEntry, erase func(context.Context) error) error {
	return c.site.erasureAuditorWith(c.request, c.recordTogether)(ctx, entries, erase)
}

// recordBatch has audit entries that share a commit.
type recordBatch struct {
	records   []access.Record
	isWritten bool
	err       error
}

// recordTogether is api.Access.RecordFirst for concurrent callers. Those that wait for one commit share the next.
func (c *changeRouter) recordTogether(ctx context.Context, by *access.Principal, records []access.Record) error {
	c.mu.Lock()
	if c.next == nil {
		c.next = new(recordBatch)
	}
	batch := c.next
	batch.records = append(batch.records, records...)
	c.mu.Unlock()

	c.writing.Lock()
	defer c.writing.Unlock()
	if !batch.isWritten {
		c.mu.Lock()
		c.next = nil
		c.mu.Unlock()
		batch.err = c.site.Access.RecordFirst(ctx, by, batch.records)
		batch.isWritten = true
	}
	return batch.err
}
