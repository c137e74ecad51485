package telemetry

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"dormouse/actors/dropped"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
)

// These are the types of the events and alarms that notify a tenant of a loss.
const (
	// DroppedEvent is the type of the event that tells a tenant that the server has dropped some of its work.
	// The details, a dropped.Note, are in the event's JSON field of the same name.
	DroppedEvent = "dormouse_WorkDropped"
	// DataLostAlarm is the type of the alarm that is raised when a tenant has lost device data without
	// having asked for its deletion (see dropped.Note.NeedsAlarm).
	DataLostAlarm = "dormouse_DataLost"
	// MappingRemovedAlarm is the prefix of an alarm type, to which the ID of an LwM2M object is appended. The
	// alarm tells a tenant that a mapping that it inherited from the management tenant has been removed.
	MappingRemovedAlarm = "dormouse_InheritedMappingRemoved_"
)

const (
	lookEvery = 10 * time.Second
	// notesPerPage is the number of records of dropped work (dropped.Note) that are read, and then deleted,
	// in one batch.
	notesPerPage = 100
	// unknownTenantFor is how long a record of dropped work is kept if this node does not know its tenant.
	// The tenant may be new and not yet replicated to this node.
	unknownTenantFor = time.Hour
)

// LossReports is the interface through which the service stores the events and alarms of one tenant.
type LossReports interface {
	CreateEvent(context.Context, platform.Event) (platform.Event, error)
	CreateAlarm(context.Context, platform.Alarm) (platform.Alarm, error)
}

// LossOptions holds the dependencies of Losses. All fields are required. The functions take tenant names
// in their stored form (see access.Stored).
type LossOptions struct {
	Door    *owner.Door
	Reports func(tenant string) LossReports
	// Created returns the time at which a tenant was created, or an error if the tenant does not exist.
	Created func(tenant string) (time.Time, error)
}

// Losses reports dropped work and lost data to tenants, for the shards that this node leads. Its
// methods are safe for concurrent use.
type Losses struct {
	o      LossOptions
	runner *owner.Runner
}

// NewLosses returns the service that reports losses to tenants. Call Run to start it.
func NewLosses(o LossOptions) *Losses {
	s := &Losses{o: o}
	s.runner = o.Door.NewRunner("cannot yet notify tenants of dropped data", s.reportShard)
	return s
}

// Run notifies tenants of the work that the server has dropped, until ctx is done.
func (s *Losses) Run(ctx context.Context) { s.runner.Run(ctx) }

// Door returns the router for calls to shard leaders, and an empty tenant name. It implements
// owner.Service.
func (s *Losses) Door() (*owner.Door, string) { return s.o.Door, "" }

// In returns s, because one instance serves all tenants. It implements owner.Service.
func (s *Losses) In(string) *Losses { return s }

// ChangeOwner commits the removal of a device or its move to another tenant. It then wakes the background job
// of the device's shard, so that any work that the change has dropped is reported immediately. The method is
// a services.Hook.
func (s *Losses) ChangeOwner(_ context.Context, at owner.Here, _ services.Change, commit func(services.Write) error) error {
	defer s.runner.Wake(at.Shard())
	return commit(nil)
}

// reportShard notifies tenants of their dropped work, based on the records (dropped.Note) stored in one
// shard, and deletes the records that it has reported. A record that cannot be reported is kept for the next
// run, and does not block the others. reportShard returns the time at which to check the shard again.
func (s *Losses) reportShard(ctx context.Context, at owner.Here) (next time.Time, failed error) {
	from := []byte(dropped.Prefix)
	for end := wire.PrefixEnd(from); ctx.Err() == nil; {
		var keys, records [][]byte
		err := s.o.Door.Env.State.Scan(at.Shard(), wire.ClassMeta, from, end, false, func(key, record []byte) bool {
			keys = append(keys, slices.Clone(key))
			records = append(records, slices.Clone(record))
			return len(keys) < notesPerPage
		})
		if err != nil || len(keys) == 0 {
			return time.Now().Add(lookEvery), errors.Join(failed, err)
		}
		var reported wire.Batch
		for i, key := range keys {
			if done, err := s.report(ctx, records[i]); done {
				reported.Delete(wire.ClassMeta, key)
			} else if err != nil {
				failed = err
			}
		}
		if err := at.Commit(ctx, &reported); err != nil {
			return time.Now().Add(lookEvery), err
		}
		from = append(keys[len(keys)-1], 0)
	}
	return time.Now(), ctx.Err()
}

// report notifies a tenant of dropped work. The argument record is a stored dropped.Note, for which report
// creates an event and, if the note requires it, an alarm. The result done is true if the record may be
// deleted, because it was reported or because its tenant no longer exists.
func (s *Losses) report(ctx context.Context, record []byte) (done bool, err error) {
	note, err := dropped.Parse(record)
	if err != nil {
		return false, err
	}
	tenant := note.Tenant
	switch created, err := s.o.Created(tenant); {
	case err != nil:
		return s.o.Door.Env.MaintenanceTime(time.Now()).Sub(note.Time) > unknownTenantFor, nil
	case created.After(note.Time) && tenant != access.Stored(access.Management): // the note belongs to an earlier, removed tenant with the same name
		return true, nil
	}
	note.Tenant = ""
	details, _ := json.Marshal(&note) // cannot fail, because the note was decoded from JSON
	_, err = s.o.Reports(tenant).CreateEvent(ctx, platform.Event{
		Source: s.o.Door.Env.Key.Connector(tenant), Type: DroppedEvent, Text: note.Text(), Time: time.Now(),
		Other: platform.Fragments{{Name: DroppedEvent, Raw: details}},
	})
	if err == nil && note.NeedsAlarm() {
		err = s.raise(ctx, tenant, DataLostAlarm, note.Text()+" This loss and any later losses are listed in the events of the connector device.")
	}
	return err == nil, err
}

// raise raises a major alarm on a tenant's connector device. If an alarm of that type is already open,
// its count is incremented instead.
func (s *Losses) raise(ctx context.Context, tenant, alarmType, text string) error {
	_, err := s.o.Reports(tenant).CreateAlarm(ctx, platform.Alarm{
		Source: s.o.Door.Env.Key.Connector(tenant), Type: alarmType, Text: text, Severity: series.Major, Status: series.Active, Time: time.Now(),
	})
	return err
}
