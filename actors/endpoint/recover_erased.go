package endpoint

import (
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// This file decides what an erasure keeps from returning with a device from a backup.

// ErasurePlan says how the erasures of an endpoint name limit what returns with its device.
type ErasurePlan struct {
	cutoff      history.Cutoff
	isInherited bool            // the cut-off is later than the one that the tenant has stored
	alarms      []*series.Alarm // the open alarms that return

	// WithheldAlarms counts the alarms that are open in the backup, but may have been cleared and erased since.
	WithheldAlarms int
}

// PlanErasure compares the device with the cut-offs in its shard. An erasure spares open alarms, so an alarm from before the
// cut-off returns if the backup was made after the last erasure, or if the alarm was still open when the device was deleted.
func (d *Returning) PlanErasure(s State, shard ids.Shard) (p ErasurePlan, err error) {
	err = p.readCutoff(s, shard, d)
	if err != nil {
		return p, err
	}
	p.alarms = d.alarms
	isErasedSince := p.cutoff.Until.After(d.cutoff.Until) || p.cutoff.Erased.After(d.cutoff.Erased)
	if !isErasedSince || len(d.alarms) == 0 {
		return p, nil
	}
	deletion, err := readDeletion(s, shard, d.id, d.registration.Tenant)
	p.alarms = slices.DeleteFunc(slices.Clone(d.alarms), func(a *series.Alarm) bool {
		return a.Time < p.cutoff.Until.UnixMilli() && !slices.Contains(deletion.OpenAlarms, alarmID(a))
	})
	p.WithheldAlarms = len(d.alarms) - len(p.alarms)
	return p, err
}

// readCutoff finds up to when a tenant's data of the device is erased. An erasure in a tenant to which the device moved after
// the backup counts too, and so does one in a tenant that has been removed since. These do not apply to a device that was
// created only after the name had left the tenant.
func (p *ErasurePlan) readCutoff(s State, shard ids.Shard, d *Returning) (err error) {
	tenant := d.registration.Tenant
	p.cutoff, err = history.ReadCutoff(s, shard, tenant, d.id.Object())
	if err != nil {
		return err
	}
	return eachTenantsRecord(s, shard, wire.ClassCutoff, d.id, func(_ string, record []byte) error {
		other, err := history.ParseCutoff(record)
		for _, former := range other.Former {
			isOfDevice := former.Tenant == tenant && !d.registration.Created.After(former.Left)
			if isOfDevice && former.Until.After(p.cutoff.Until) {
				p.cutoff.Until = former.Until
				p.cutoff.Erased = timing.Max(p.cutoff.Erased, other.Erased)
				p.isInherited = true
			}
		}
		return err
	})
}

// takeCutoff makes the plan for a device that has just been created, and stores a cut-off that the tenant inherits.
func (e *Endpoint) takeCutoff(d *Returning, fx *Effects) ErasurePlan {
	p, err := d.PlanErasure(e.shard.state(), e.shard.ID)
	fx.Fail(err)
	if p.isInherited {
		p.cutoff.Endpoint = d.Name()
		fx.Fail(e.shard.Data().PutCutoff(d.registration.Tenant, e.id.Object(), &p.cutoff, &fx.Batch))
	}
	return p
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
