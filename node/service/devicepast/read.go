package devicepast

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// DefaultRange is the length of a timeline whose beginning is not given.
const DefaultRange = 30 * 24 * time.Hour

// Viewer is the user who reads a timeline, with the stores as that user may see them.
type Viewer struct {
	User       *access.Principal
	Inventory  api.Inventory
	Operations api.Control
	Telemetry  api.Telemetry
	Audit      api.Access
}

// Query selects the entries of a device that lie at least partly at or after From, and before To.
type Query struct {
	Device   ids.Object
	From, To time.Time
}

// records are what a device's shard has stored about its past.
type records struct {
	name    string
	created time.Time
	erased  time.Time // the device's cut-off, or zero
	contact endpoint.Contact
	device  diary.Device
	shard   diary.Shard
	rings   []lifecycle.Event // including the events that retention rules hide
}

// Timeline returns the timeline of one of the tenant's devices. The caller must have checked that the device is in the
// viewer's scope.
func (s *Service) Timeline(ctx context.Context, v Viewer, q Query) (platform.DeviceTimeline, error) {
	now := s.door.Env.RecordTime(time.Now())
	r, err := s.read(q.Device.Endpoint(), now)
	if err != nil {
		return platform.DeviceTimeline{}, err
	}
	kept, err := s.retention.CompleteSince(s.tenant, q.Device, s.door.Env.MaintenanceTime(now))
	if err != nil {
		return platform.DeviceTimeline{}, err
	}
	b := &builder{Query: q, now: now}
	if r.erased.After(r.created) {
		b.addGap(span{r.created, r.erased}, platform.GapNotRecorded, "What the device has reported and done in this time has been erased.")
		r.created = r.erased
		b.From = timing.Min(timing.Max(q.From, r.erased), q.To)
	}
	if kept.After(r.created) {
		b.addGap(span{r.created, kept}, platform.GapNotRecorded, "Retention rules may have removed alarms, events or commands of this time.")
	}
	var events []lifecycle.Event
	if b.permits(v.User, access.DataRead, "Alarms and the details of registrations and bootstraps") {
		b.addRingGaps(&r)
		events, err = b.readLifecycle(ctx, v.Telemetry)
		err = errors.Join(err, b.addAlarms(ctx, v.Telemetry))
	}
	b.addDiaries(&r, events)
	if err == nil && b.permits(v.User, access.OperationRead, "Commands and firmware updates") {
		err = b.addOperations(ctx, v.Operations, s.originNames(v.User))
	}
	if err == nil && b.permits(v.User, access.AuditRead, "Users' changes") {
		err = b.addChanges(v, r.name, objectNames(ctx, v.Inventory))
	}
	b.Query = q
	return b.timeline(), err
}

func (s *Service) read(id ids.Endpoint, now time.Time) (r records, err error) {
	shard := s.door.Env.Shards.Of(id)
	err = s.readDevice(shard, id, &r)
	if err != nil {
		return r, err
	}
	cutoff, err := history.ReadCutoff(s.state, shard, s.tenant, id.Object())
	if err != nil {
		return r, err
	}
	r.erased = cutoff.Until
	// The contact record was read first, so an hour that it has lost since is in the diary.
	r.device, err = endpoint.ReadDiary(s.state, shard, id, now)
	if err != nil {
		return r, err
	}
	r.contact.AddHeardHours(&r.device)
	served, err := endpoint.ReadServed(s.state, shard)
	if err != nil {
		return r, err
	}
	r.shard, err = endpoint.ReadShardDiary(s.state, shard)
	if err != nil {
		return r, err
	}
	served.Note(now) // a new leader stores an outage with its first mark
	s.beginDiary(&r.shard, now)
	addOutages(&r.shard, served.Outages)
	err = wire.EachRecord(s.state, shard, wire.ClassEvent, wire.EndpointKey(id), func(_, value []byte) error {
		event, err := lifecycle.Parse(value)
		r.rings = append(r.rings, event)
		return err
	})
	return r, err
}

// readDevice reads a device's registration and contact record. It fails if the tenant has no such device.
func (s *Service) readDevice(shard ids.Shard, id ids.Endpoint, r *records) error {
	missing := api.Refuse(api.ErrNotFound, "There is no device with ID %s.", id.Object())
	key := wire.EndpointKey(id)
	contact, hasContact, contactErr := s.state.Get(shard, wire.ClassContact, key, nil)
	record, found, err := s.state.Get(shard, wire.ClassRegistration, key, nil)
	err = errors.Join(err, contactErr)
	if err != nil {
		return err
	}
	if !found || !hasContact {
		return missing
	}
	registration, err := endpoint.ParseRegistration(record)
	err = errors.Join(err, r.contact.Parse(contact))
	if err != nil {
		return fmt.Errorf("endpoint %016x: cannot decode the stored records: %w", uint64(id), err)
	}
	if registration.Tenant != s.tenant {
		return missing
	}
	r.name = registration.Name
	r.created = registration.Created
	return nil
}

// completeSince returns the time from which the diaries know everything that they record.
func (r *records) completeSince(now time.Time) time.Time {
	return timing.Max(now.Add(-diary.Retention), timing.Max(r.shard.Since, r.device.Since))
}
