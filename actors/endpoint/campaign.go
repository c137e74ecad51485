package endpoint

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/actors/internal/participation"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/participant"
	"dormouse/internal/domain/radiocell"
)

// A device has one part in each campaign that it has joined (actors/internal/participation).
// Contact.Campaigns says that there are any, so other devices read nothing for them.

// campaignWork connects the parts to the endpoint. Its own requests are the Reads of their watches.
type campaignWork struct{ adapter }

func (e *Endpoint) campaigns() campaignWork { return campaignWork{adapter{e}} }

func (e campaignWork) Due() agenda.Due {
	return agenda.Awaited.If(e.at.Campaigns && e.partToRead() != nil)
}

// campaignRun is the parts of a device while its endpoint is in memory.
type campaignRun struct {
	parts  []*participation.Part // in the order of joining
	stored []byte                // the record as it was last written; nil: it is not read

	claims   map[participant.Kind]participation.Claim // that were written, and may not be committed yet
	software participation.Claims                     // likewise; nil: none were written
	withheld task                                     // whose datagram waits for a permit; nil: none
}

// campaignState returns the run without reading anything.
func (e campaignWork) campaignState() *campaignRun {
	if e.own.campaign == nil {
		e.own.campaign = new(campaignRun)
	}
	return e.own.campaign
}

// parts are those of the device. It aborts the event if the record cannot be read.
func (e campaignWork) parts() []*participation.Part {
	if !e.at.Campaigns {
		return nil
	}
	run := e.campaignState()
	if run.parts == nil {
		var err error
		run.parts, err = loadParts(e.shard.state(), e.shard.ID, e.id)
		if run.parts == nil || err != nil {
			err = cmp.Or(err, ErrRecord)
			effects.Abort(fmt.Errorf("endpoint %016x: cannot read the device's campaign records: %w", uint64(e.id), err))
		}
		run.stored = participation.Append(nil, run.parts)
	}
	return run.parts
}

func loadParts(s State, shard ids.Shard, id ids.Endpoint) ([]*participation.Part, error) {
	raw, found, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return nil, err
	}
	return participation.Parse(raw)
}

func (e campaignWork) findPart(is func(*participation.Part) bool) *participation.Part {
	if i := slices.IndexFunc(e.parts(), is); i >= 0 {
		return e.parts()[i]
	}
	return nil
}

// partIn is the device's part in a campaign, nil for none.
func (e campaignWork) partIn(campaign int64) *participation.Part {
	return e.findPart(func(p *participation.Part) bool { return p.Terms.Campaign == campaign })
}

// partOf is the open part that an operation belongs to, nil for none.
func (e campaignWork) partOf(op ids.Operation) *participation.Part {
	return e.findPart(func(p *participation.Part) bool { return p.Open() && p.Progress.Operation == op })
}

// jobOf is the firmware job of a part while that may still send requests, else nil.
func (e campaignWork) jobOf(p *participation.Part) *firmware.Job {
	if p.Terms.Kind != participant.Firmware {
		return nil
	}
	if j := e.firmware().Job(); j != nil && j.Operation == p.Progress.Operation && !j.Dormant() {
		return j
	}
	return nil
}

// campaignDevice is what a part must know of the device.
func (e campaignWork) campaignDevice(now time.Time, p *participation.Part) *participation.Device {
	node, outages := e.shard.Env.Settings(), e.shard.Served.Outages
	rhythm := e.at.Rhythm(node, outages)
	rhythm.Silence = time.Duration(max(e.reg().RequiredMinutes(), 0)) * time.Minute
	d := &participation.Device{
		Listens: e.mayAsk(now), Asked: e.asksFor(p), AlwaysOn: e.at.online(node), Suspended: e.Suspended(), Registered: e.at.Registered,
		SignedOff: !e.at.Registered && e.at.SignedOff && e.at.awakeFor(node) == 0,
		LastHeard: e.at.LastContact, MissedAt: rhythm.MissedAt(), Defer: outages.Defer,
	}
	if end := e.sleepsAt(); d.Listens && !end.IsZero() {
		d.SleepsAt = end.Add(time.Millisecond)
	}
	if p.Open() && p.Progress.Has(participant.Begun) {
		d.Cell = radiocell.Of([]byte(e.reg().Settings.Fragments))
	}
	if j := e.jobOf(p); j != nil {
		d.Job = new(j.Summary())
	}
	return d
}

// asksFor reports that a request of a part's operation or firmware job has gone out, and has not ended.
func (e campaignWork) asksFor(p *participation.Part) bool {
	switch t := e.task.(type) {
	case *firmwareTask:
		return t.asked.Job.Operation == p.Progress.Operation && !e.isWithheld(p)
	case *lineTask:
		return t.op.ID == p.Progress.Operation && !e.isWithheld(p)
	}
	return false
}

// sleepsAt is the last moment in which the device listens, zero for one that does not sleep.
func (e campaignWork) sleepsAt() time.Time {
	if window := e.at.awakeFor(e.shard.Env.Settings()); window > 0 {
		return e.at.LastContact.Add(window)
	}
	return time.Time{}
}

// follow brings the parts up to date before anything is sent.
func (e campaignWork) follow(now time.Time, fx *Effects) {
	e.followAlarms()
	for _, p := range e.parts() {
		switch {
		case p.RetryIsDue(now):
			e.retry(now, p, fx)
		case p.Open():
			e.followOperation(now, p, fx)
		case p.Watching():
			e.followWatch(now, p, fx)
		}
		p.Advance(now, e.campaignDevice(now, p))
	}
}

// Commit writes the reports and the record of the parts, and arms the timer.
func (e campaignWork) Commit(now time.Time, fx *Effects) {
	if !e.at.Campaigns {
		return
	}
	for _, p := range e.parts() {
		d := e.campaignDevice(now, p)
		p.Advance(now, d)
		e.reportProgress(now, p, fx)
		e.armForPart(now, p.Wake(now, d), fx)
	}
	e.storeParts(fx)
}

func (e campaignWork) armForPart(now, at time.Time, fx *Effects) {
	if !at.IsZero() {
		e.armFor(now, at.Add(time.Millisecond), fx) // timers round down
	}
}

func (e campaignWork) reportProgress(now time.Time, p *participation.Part, fx *Effects) {
	if number := p.Report(now); number != 0 {
		participant.Report(&fx.Batch, e.reg().Tenant, p.Terms.Campaign, e.id.Object(), number, &p.Progress)
	}
}

// storeParts drops the parts that have ended, and writes the record if it has changed.
func (e campaignWork) storeParts(fx *Effects) {
	run := e.own.campaign
	if run.parts = slices.DeleteFunc(run.parts, (*participation.Part).Ended); len(run.parts) == 0 {
		if run.stored != nil {
			fx.Batch.Delete(wire.ClassCampaigns, wire.EndpointKey(e.id))
		}
		run.parts, run.stored, e.at.Campaigns, e.saveContact = nil, nil, false, true
		return
	}
	record := participation.Append(e.shard.scratch[:0], run.parts)
	if !bytes.Equal(record, run.stored) {
		run.stored = append(run.stored[:0], record...)
		fx.Batch.Put(wire.ClassCampaigns, wire.EndpointKey(e.id), record)
	}
	e.shard.scratch = record[:0]
}

// CampaignHold reads why a campaign holds an operation of a device with Contact.Campaigns. It
// returns "" if none does.
func CampaignHold(s State, shards ids.Shards, id ids.Endpoint, op ids.Operation) (why string, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op {
			why = p.Why
		}
	}
	return why, err
}

// CampaignAwaited reads the campaign whose permit an operation of such a device needs before it can go
// on. It returns 0 for none.
func CampaignAwaited(s State, shards ids.Shards, id ids.Endpoint, op ids.Operation) (campaign int64, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op && p.AwaitsPermit() {
			campaign = p.Terms.Campaign
		}
	}
	return campaign, err
}
