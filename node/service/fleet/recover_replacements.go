package fleet

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/recovery"
)

// This file makes the replacements of a recovered device agree with the other devices in them, which may have changed after
// the backup. The device is created as the backup has it, and then takes the ordinary steps before it gets its history.

// replacementPlan has the replacements that a device must have after its recovery.
type replacementPlan struct {
	previous, next replacement.Link // zero if there is none
	isSuspended    bool
	staysSuspended bool // after an undo of the replacement next
}

// findPartners returns the present devices that name one of the wanted devices as their predecessor or successor. No index
// leads to them, so it reads all registration records.
func (f *Fleet) findPartners(ctx context.Context, wanted []recovery.Reference) ([]recovery.Partner, error) {
	isWanted := map[ids.Object]bool{}
	for _, device := range wanted {
		isWanted[device.ID] = true
	}
	byShard, err := owner.AskShards(f.env.Shards, func(shard ids.Shard) (found []recovery.Partner, err error) {
		err = wire.Walk(f.request().state, shard, wire.ClassRegistration, nil, nil, false, func(key, record []byte) (bool, error) {
			links := f.replacementIn(record)
			id, err := ids.ParseEndpoint(key)
			for _, other := range []ids.Object{links.Previous.Device, links.Next.Device} {
				if other != 0 && isWanted[other] {
					found = append(found, recovery.Partner{ID: id.Object(), Of: other})
				}
			}
			return true, cmp.Or(err, ctx.Err())
		})
		return found, err
	})
	return slices.Concat(byShard...), err
}

// replacementIn returns the replacements in a registration record. Those of another tenant's device, and of a damaged one,
// are empty.
func (v view) replacementIn(record []byte) (links replacement.Record) {
	var g endpoint.Glimpse
	err := g.Parse(record)
	if err == nil && g.Replacement != nil && v.whose.has(string(g.Tenant)) {
		links, _ = replacement.Parse(g.Replacement)
	}
	return links
}

// planReplacements asks each device that was a partner in the backup, or that is one now. The record of a
// partner that exists takes precedence over the backup.
func (v view) planReplacements(d *returningDevice, keys *endpoint.KeyPlan) error {
	saved := d.records.Replacement()
	partners := []ids.Object{saved.Previous.Device, saved.Next.Device}
	for _, partner := range d.Partners {
		partners = append(partners, partner.ID)
	}
	if d.Status == recovery.Unfinished {
		device, err := v.requireDevice(d.id)
		if err != nil {
			return err
		}
		present := device.Record.Replacement()
		partners = append(partners, present.Previous.Device, present.Next.Device)
	}
	plan := replacementPlan{previous: saved.Previous.Link, next: saved.Next.Link}
	for _, id := range slices.DeleteFunc(partners, func(id ids.Object) bool { return id == 0 }) {
		partner, found, err := v.records(id.Endpoint())
		if err != nil {
			return err
		}
		if found {
			plan.previous = d.agreedLink(plan.previous, &partner, partner.Record.Replacement().Next.Link)
			plan.next = d.agreedLink(plan.next, &partner, partner.Record.Replacement().Previous.Link)
		}
	}
	plan.staysSuspended = keys.StaysSuspended
	plan.isSuspended = plan.next.At != 0 || keys.WasReplaced || keys.StaysSuspended
	if plan.previous != saved.Previous.Link {
		d.Links = slices.DeleteFunc(slices.Clone(d.Links), func(l recovery.Link) bool {
			return l.Relation == platform.AssetParents && slices.Contains(saved.Previous.Groups, l.Other)
		})
	}
	d.replacements = plan
	return nil
}

// agreedLink corrects one of the device's links by the opposite link of a partner. A partner that is being recovered itself
// cannot deny a replacement, because its own record is not final yet.
func (d *returningDevice) agreedLink(own replacement.Link, partner *records, opposite replacement.Link) replacement.Link {
	switch {
	case opposite.Device == d.id && opposite.Created == d.records.Created().UnixMilli():
		return devicePair{at: opposite.At}.linkTo(partner)
	case own == devicePair{at: own.At}.linkTo(partner) && !partner.Record.IsRecovering():
		return replacement.Link{}
	}
	return own
}

// alignReplacements carries out the plan of a device that has been created. It can be repeated.
func (f *Fleet) alignReplacements(ctx context.Context, d *returningDevice) error {
	if d.records == nil {
		return nil
	}
	device, err := f.request().requireDevice(d.id)
	if err != nil {
		return err
	}
	plan := d.replacements
	saved := d.records.Replacement()
	present := device.Record.Replacement()
	// Only a device in service can change its predecessor.
	isReinstated := present.IsReplaced() && (present.Next.Link != plan.next || present.Previous.Link != plan.previous)
	if isReinstated {
		err = f.applyStep(ctx, &device, replacement.BeginUndo, present.Next.Link)
	}
	if err == nil && isReinstated {
		step := replacement.Step{Action: replacement.Reinstate, Other: present.Next.Link, StaysSuspended: &plan.isSuspended}
		err = replacementStep.Do(ctx, f, replacementStepArgs{d.id, step})
	}
	if err == nil && present.IsReplacement() && present.Previous.Link != plan.previous {
		err = f.applyStep(ctx, &device, replacement.GiveBack, present.Previous.Link)
	}
	if err == nil && plan.previous.At != 0 && plan.previous != saved.Previous.Link {
		err = f.succeed(ctx, d.id, plan.previous)
	}
	isAsSaved := !isReinstated && present.Next.Link == saved.Next.Link && present.Next.State == saved.Next.State
	isAsPlanned := present.Next.Link == plan.next && present.Next.WasSuspended == plan.staysSuspended
	if err != nil || plan.next.At == 0 || isAsSaved && isAsPlanned {
		return err
	}
	err = f.applyStep(ctx, &device, replacement.Retire, plan.next)
	if err != nil {
		return err
	}
	step := replacement.Step{Action: replacement.Complete, Other: plan.next, StaysSuspended: &plan.staysSuspended}
	return replacementStep.Do(ctx, f, replacementStepArgs{d.id, step})
}

// succeed completes a replacement that the predecessor of a device has recorded.
func (f *Fleet) succeed(ctx context.Context, id ids.Object, predecessor replacement.Link) error {
	v := f.request()
	old, err := v.requireDevice(predecessor.Device)
	if err != nil {
		return err
	}
	device, err := v.requireDevice(id)
	p := devicePair{&old, &device, predecessor.At}
	if err == nil && p.isRetired() && p.state() == replacement.Unfinished {
		_, err = f.exchange(ctx, p)
	}
	return err
}
