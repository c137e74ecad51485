package campaignwork

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

// State is what the work keeps while the endpoint is in memory. The zero value means that nothing has been read or
// written yet.
type State struct{ run *run }

type run struct {
	parts  []*Part // in the order in which the device has joined; nil if they have not been read
	stored []byte  // the encoding of parts that was last read or written; nil if there is none

	// The claims that have been written are also kept here, because they may not be committed yet.
	claims         map[campaign.Kind]Claim
	softwareClaims Claims // nil if none have been written

	withheld any // the Key of the request whose datagram waits for a permit, or nil
}

// Work is the campaigns of one device. It is a small value that the endpoint makes for each use.
type Work struct {
	agenda.Idle
	host  Host
	state *State
}

// New binds the work to an endpoint and to that endpoint's state.
func New(host Host, state *State) Work { return Work{host: host, state: state} }

// run returns the state in memory, without reading anything.
func (w Work) run() *run {
	if w.state.run == nil {
		w.state.run = new(run)
	}
	return w.state.run
}

// Parts returns the device's parts, which callers outside this package must not change. It aborts the event if their
// record cannot be read.
func (w Work) Parts() []*Part {
	if !w.host.HasParts() {
		return nil
	}
	run := w.run()
	if run.parts == nil {
		record, found, err := w.host.ReadRecord(wire.EndpointKey(w.host.ID()))
		if found && err == nil {
			run.parts, err = ParseParts(record)
		}
		if run.parts == nil || err != nil {
			agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the device's campaign records: %w",
				uint64(w.host.ID()), cmp.Or(err, agenda.ErrRecord)))
		}
		run.stored = AppendParts(nil, run.parts)
	}
	return run.parts
}

// findPart returns the oldest part that matches, or nil.
func (w Work) findPart(matches func(*Part) bool) *Part {
	for _, p := range w.Parts() {
		if matches(p) {
			return p
		}
	}
	return nil
}

// partIn returns the device's part in a campaign, or nil.
func (w Work) partIn(campaign int64) *Part {
	return w.findPart(func(p *Part) bool { return p.Terms.Campaign == campaign })
}

// partOf returns the open part to which an operation belongs, or nil.
func (w Work) partOf(op ids.Operation) *Part {
	return w.findPart(func(p *Part) bool { return p.Open() && p.Progress.Operation == op })
}

// Terms returns the terms of the campaign that waits for the outcome of an operation, or nil if no campaign does.
func (w Work) Terms(op ids.Operation) *campaign.Terms {
	if p := w.partOf(op); p != nil {
		return &p.Terms
	}
	return nil
}

// Follow brings the parts up to date. The endpoint calls it after each event, before it sends any request.
func (w Work) Follow(now time.Time, fx *agenda.Effects) {
	w.followAlarms()
	for _, p := range w.Parts() {
		switch {
		case p.RetryIsDue(now):
			w.retry(now, p, fx)
		case p.Open():
			w.followOperation(now, p, fx)
		case p.Watching():
			w.followMonitoring(now, p, fx)
		}
		d := w.deviceOf(now, p)
		p.Advance(now, &d)
	}
}

// Commit implements agenda.Work. It writes the progress reports and the record of the parts, and sets the timer.
func (w Work) Commit(now time.Time, fx *agenda.Effects) {
	if !w.host.HasParts() {
		return
	}
	for _, p := range w.Parts() {
		d := w.deviceOf(now, p)
		p.Advance(now, &d)
		w.reportProgress(now, p, fx)
		w.setTimer(now, p.Wake(now, &d), fx)
	}
	w.storeParts(fx)
}

// deviceOf returns what a part must know about the device.
func (w Work) deviceOf(now time.Time, p *Part) PartDevice {
	d := w.host.Availability(now)
	d.Asked = w.isAskingFor(p)
	if end := w.host.Contact(now).SleepsAt; d.Listens && !end.IsZero() {
		d.SleepsAt = end.Add(time.Millisecond)
	}
	if p.Open() && p.Progress.Has(campaign.Begun) {
		d.Cell = search.CellOf([]byte(w.host.Registration().Fragments))
	}
	if j := w.jobOf(p); j != nil {
		d.Job = new(j.Summary())
	}
	return d
}

// isAskingFor reports whether a request of a part's operation or firmware job has been sent, and has not ended.
func (w Work) isAskingFor(p *Part) bool {
	r := w.host.InProgress()
	op := p.Progress.Operation
	isOfPart := r.Job != nil && r.Job.Operation == op || r.IsLine && r.Operation.ID == op
	return isOfPart && !w.isWithheld(p)
}

// setTimer makes sure that the timer fires once the given time has passed. It does nothing for the zero time.
func (w Work) setTimer(now, at time.Time, fx *agenda.Effects) {
	if !at.IsZero() {
		w.host.SetTimer(now, at.Add(time.Millisecond), fx) // timers round down
	}
}

// reportProgress writes a report for the part's campaign if the progress has changed.
func (w Work) reportProgress(now time.Time, p *Part, fx *agenda.Effects) {
	number := p.Report(now)
	if number != 0 {
		tenant := w.host.Registration().Tenant
		campaign.Report(&fx.Batch, tenant, p.Terms.Campaign, w.host.ID().Object(), number, &p.Progress)
	}
}

// CorrectClock passes the times of the device's parts in campaigns to a function that corrects them.
func (w Work) CorrectClock(correct func(...*time.Time), fx *agenda.Effects) {
	for _, p := range w.Parts() {
		p.CorrectClock(correct)
	}
	if len(w.Parts()) > 0 {
		w.storeParts(fx)
	}
}

// storeParts drops the parts that have ended, and writes the record if it has changed.
func (w Work) storeParts(fx *agenda.Effects) {
	run := w.run()
	run.parts = slices.DeleteFunc(run.parts, (*Part).Ended)
	if len(run.parts) == 0 {
		if run.stored != nil {
			fx.Batch.Delete(wire.ClassCampaigns, wire.EndpointKey(w.host.ID()))
		}
		run.parts = nil
		run.stored = nil
		w.host.SetHasParts(false)
		return
	}
	scratch := w.host.Scratch()
	record := AppendParts((*scratch)[:0], run.parts)
	*scratch = record[:0]
	if !bytes.Equal(record, run.stored) {
		run.stored = append(run.stored[:0], record...)
		w.Save(fx)
	}
}

// Save writes the record of the parts even if it has not changed, which encrypts its URLs with the current seal key.
func (w Work) Save(fx *agenda.Effects) {
	if len(w.Parts()) > 0 && w.run().stored != nil {
		fx.Batch.Put(wire.ClassCampaigns, wire.EndpointKey(w.host.ID()), w.host.SealParts(w.run().stored))
	}
}

// Heard tells the parts about a message of the device. The endpoint calls it before it updates the time of the last
// contact.
func (w Work) Heard(now time.Time, deregisters bool) {
	for _, p := range w.Parts() {
		wokeUp := w.host.Contact(now).IsDormant && !w.isAskingFor(p)
		p.Heard(now, wokeUp, deregisters)
	}
}

// Registered implements agenda.Work.
func (w Work) Registered(now time.Time, ev firmware.Registered, fx *agenda.Effects) {
	for _, p := range w.Parts() {
		p.Registered(now, ev)
		if p.Open() && p.Terms.Kind != campaign.Firmware {
			queue := w.host.Operations()
			queue.CountRestart(queue.Find(p.Progress.Operation), fx)
		}
	}
	w.Updated(now, fx)
}

// Updated implements agenda.Work. It tells the parts that the device has checked in.
func (w Work) Updated(now time.Time, _ *agenda.Effects) {
	for _, p := range w.Parts() {
		p.CheckedIn()
		if !w.host.Contact(now).IsAlwaysOn { // the device may have slept, although its awake time had not ended
			p.AskSoon()
		}
	}
}
