package recovery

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
	"dormouse/node/core/present"
	"dormouse/node/service/inventory"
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
func (s *Service) findPartners(ctx context.Context, wanted []Reference) ([]Partner, error) {
	isWanted := map[ids.Object]bool{}
	for _, device := range wanted {
		isWanted[device.ID] = true
	}
	byShard, err := owner.AskShards(s.env.Shards, func(shard ids.Shard) (found []Partner, err error) {
		err = wire.Walk(s.read().State, shard, wire.ClassRegistration, nil, nil, false, func(key, record []byte) (bool, error) {
			links := s.replacementIn(record)
			id, err := ids.ParseEndpoint(key)
			for _, other := range []ids.Object{links.Previous.Device, links.Next.Device} {
				if other != 0 && isWanted[other] {
					found = append(found, Partner{ID: id.Object(), Of: other})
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
func (s *Service) replacementIn(record []byte) (links replacement.Record) {
	var g endpoint.Glimpse
	err := g.Parse(record)
	if err == nil && g.Replacement != nil && string(g.Tenant) == s.tenant {
		links, _ = replacement.Parse(g.Replacement)
	}
	return links
}

// planReplacements asks each device that was a partner in the backup, or that is one now. The record of a
// partner that exists takes precedence over the backup.
func planReplacements(v inventory.Reader, d *returningDevice, keys *endpoint.KeyPlan) error {
	saved := d.records.Replacement()
	partners := []ids.Object{saved.Previous.Device, saved.Next.Device}
	for _, partner := range d.Partners {
		partners = append(partners, partner.ID)
	}
	if d.Status == Unfinished {
		device, err := v.RequireDevice(d.id)
		if err != nil {
			return err
		}
		current := device.Record.Replacement()
		partners = append(partners, current.Previous.Device, current.Next.Device)
	}
	plan := replacementPlan{previous: saved.Previous.Link, next: saved.Next.Link}
	for _, id := range slices.DeleteFunc(partners, func(id ids.Object) bool { return id == 0 }) {
		partner, found, err := v.Device(id.Endpoint())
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
		d.Links = slices.DeleteFunc(slices.Clone(d.Links), func(l Link) bool {
			return l.Relation == platform.AssetParents && slices.Contains(saved.Previous.Groups, l.Other)
		})
	}
	d.replacements = plan
	return nil
}

// agreedLink corrects one of the device's links by the opposite link of a partner. A partner that is being recovered itself
// cannot deny a replacement, because its own record is not final yet.
func (d *returningDevice) agreedLink(own replacement.Link, partner *present.Device, opposite replacement.Link) replacement.Link {
	switch {
	case opposite.Device == d.id && opposite.Created == d.records.Created().UnixMilli():
		return linkTo(partner, opposite.At)
	case own == linkTo(partner, own.At) && !partner.Record.IsRecovering():
		return replacement.Link{}
	}
	return own
}

func linkTo(partner *present.Device, at int64) replacement.Link {
	return replacement.Link{Device: partner.ID.Object(), Created: partner.Record.Created.UnixMilli(), At: at}
}

// alignReplacements carries out the plan of a device that has been created. It can be repeated.
func (s *Service) alignReplacements(ctx context.Context, d *returningDevice) error {
	if d.records == nil {
		return nil
	}
	device, err := s.read().RequireDevice(d.id)
	if err != nil {
		return err
	}
	apply := func(step replacement.Step) error { return s.inventory().ApplyReplacementStep(ctx, d.id, step) }
	plan := d.replacements
	saved := d.records.Replacement()
	current := device.Record.Replacement()
	// Only a device in service can change its predecessor.
	isReinstated := current.IsReplaced() && (current.Next.Link != plan.next || current.Previous.Link != plan.previous)
	if isReinstated {
		err = apply(replacement.Step{Action: replacement.BeginUndo, Other: current.Next.Link})
	}
	if err == nil && isReinstated {
		step := replacement.Step{Action: replacement.Reinstate, Other: current.Next.Link, StaysSuspended: &plan.isSuspended}
		err = apply(step)
	}
	if err == nil && current.IsReplacement() && current.Previous.Link != plan.previous {
		err = apply(replacement.Step{Action: replacement.GiveBack, Other: current.Previous.Link})
	}
	if err == nil && plan.previous.At != 0 && plan.previous != saved.Previous.Link {
		err = s.inventory().CompleteReplacement(ctx, d.id, plan.previous)
	}
	isAsSaved := !isReinstated && current.Next.Link == saved.Next.Link && current.Next.State == saved.Next.State
	isAsPlanned := current.Next.Link == plan.next && current.Next.WasSuspended == plan.staysSuspended
	if err != nil || plan.next.At == 0 || isAsSaved && isAsPlanned {
		return err
	}
	err = apply(replacement.Step{Action: replacement.Retire, Other: plan.next})
	if err != nil {
		return err
	}
	step := replacement.Step{Action: replacement.Complete, Other: plan.next, StaysSuspended: &plan.staysSuspended}
	return apply(step)
}
