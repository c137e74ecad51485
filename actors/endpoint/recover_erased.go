package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// This file decides what an erasure keeps from returning with a device from a backup.

// ErasurePlan says how the erasures of an endpoint name limit what returns with its device.
type ErasurePlan struct {
	cutoff        history.Cutoff
	isInherited   bool            // the cut-off is later than the one that the tenant has stored
	isErasedSince bool            // an erasure has begun after the backup
	alarms        []*series.Alarm // the open alarms that return

	// WithheldAlarms counts the alarms that are open in the backup, but may have been cleared and erased since.
	WithheldAlarms int
}

// PlanErasure compares the device with the cut-offs in its shard. An erasure spares open alarms, so an alarm from before the
// cut-off returns if the backup was made after the last erasure, or if the alarm was still open when the device was deleted.
func (d *Returning) PlanErasure(s wire.Reader, shard ids.Shard) (p ErasurePlan, err error) {
	p.cutoff, p.isInherited, err = d.Origin().readCutoff(s, shard)
	if err != nil {
		return p, err
	}
	p.alarms = d.alarms
	p.isErasedSince = p.cutoff.Until.After(d.cutoff.Until) || p.cutoff.Erased.After(d.cutoff.Erased)
	if !p.isErasedSince || len(d.alarms) == 0 {
		return p, nil
	}
	deletion, err := readDeletion(s, shard, d.id, d.registration.Tenant)
	p.alarms = slices.DeleteFunc(slices.Clone(d.alarms), func(a *series.Alarm) bool {
		return a.Time < p.cutoff.Until.UnixMilli() && !slices.Contains(deletion.OpenAlarms, alarmID(a))
	})
	p.WithheldAlarms = len(d.alarms) - len(p.alarms)
	return p, err
}

// Origin describes a device as a backup has it.
type Origin struct {
	Device   ids.Object             `json:"device"`
	Tenant   string                 `json:"tenant"`
	Endpoint string                 `json:"endpoint,omitempty"`
	Created  time.Time              `json:"created,omitzero"`
	Former   []history.FormerTenant `json:"former,omitempty"`
}

// Origin returns what the backup says about the device's past.
func (d *Returning) Origin() Origin {
	return Origin{d.id.Object(), d.registration.Tenant, d.Name(), d.registration.Created, d.cutoff.Former}
}

// readCutoff finds up to when a tenant's data of the device is erased. An erasure in a tenant to which the device moved after
// the backup counts too, and so does one in a tenant that has been removed since. These do not apply to a device that was
// created only after the name had left the tenant. The result isInherited says that one of them has raised the cut-off.
func (o Origin) readCutoff(s wire.Reader, shard ids.Shard) (c history.Cutoff, isInherited bool, err error) {
	c, err = history.ReadCutoff(s, shard, o.Tenant, o.Device)
	if err != nil {
		return c, false, err
	}
	c.Endpoint = o.Endpoint
	err = eachTenantsRecord(s, shard, wire.ClassCutoff, o.Device.Endpoint(), func(_ string, record []byte) error {
		other, err := history.ParseCutoff(record)
		for _, former := range other.Former {
			isOfDevice := former.Tenant == o.Tenant && !o.Created.After(former.Left)
			if isOfDevice && former.Until.After(c.Until) {
				c.Misdated = c.Misdated.With(other.Misdated.Between(time.Time{}, former.Until))
				c.Until = former.Until
				c.Erased = timing.Max(c.Erased, other.Erased)
				isInherited = true
			}
		}
		return err
	})
	return c, isInherited, err
}

// InheritPast is the event that prepares a tenant's cut-off for history from a backup. The device need not exist.
type InheritPast struct {
	Origin Origin
	// Left is a time at which the backup's tenant still had the device, if that tenant has been removed since. The recovery
	// then counts as a move to the present tenant, so that archives do not take the same readings again.
	Left  time.Time
	Reply func(error)
}

func (ev *InheritPast) refuse(err error) { ev.Reply(err) }

func (ev *InheritPast) handle(e *Endpoint, _ time.Time, fx *Effects) {
	replyError(ev.Reply, nil, fx)
	c, isInherited, err := ev.Origin.readCutoff(e.shard.state(), e.shard.ID)
	fx.Fail(err)
	isMove := !ev.Left.IsZero()
	if err != nil || !isInherited && !isMove {
		return
	}
	if isMove {
		for _, former := range ev.Origin.Former {
			c.AddFormer(former)
		}
		c.AddFormer(history.FormerTenant{Tenant: ev.Origin.Tenant, Left: ev.Left, Until: c.Until})
	}
	fx.Fail(e.shard.Data().PutCutoff(ev.Origin.Tenant, ev.Origin.Device, &c, &fx.Batch))
	e.recording = nil // it remembers the previous cut-off
}

// takeCutoff stores a cut-off that the tenant inherits with a returning device.
func (e *Endpoint) takeCutoff(x *returning, fx *Effects) error {
	if !x.erasure.isInherited {
		return nil
	}
	return e.shard.Data().PutCutoff(x.registration.Tenant, e.id.Object(), &x.erasure.cutoff, &fx.Batch)
}

// forgetOpenAlarms takes the alarms out of the record of a deletion, because the recovered device may clear them.
func (e *Endpoint) forgetOpenAlarms(fx *Effects) {
	tenant := e.reg().Tenant
	deletion, err := e.deletion(tenant)
	fx.Fail(err)
	if len(deletion.OpenAlarms) > 0 {
		deletion.OpenAlarms = nil
		e.storeDeletion(&storedDeletion{deletion, tenant}, fx)
	}
}

// alarmID identifies one of a device's alarms in keyring.Deletion.
func alarmID(a *series.Alarm) uint64 { return uint64(a.First.Time)<<16 | uint64(a.First.N) }

// openAlarmIDs leaves out what cannot be decoded, so that a damaged device can still be deleted.
func (e *Endpoint) openAlarmIDs() (list []uint64) {
	alarms, _ := readOpenAlarms(e.shard.state(), e.shard.ID, e.id, e.reg().Tenant) // a failed read fails the event
	for _, a := range alarms {
		list = append(list, alarmID(a))
	}
	return list
}
