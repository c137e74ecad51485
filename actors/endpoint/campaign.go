package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/desired"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// campaignHost gives rollout campaigns access to one device's state and lets them send it requests. It implements
// campaignwork.Host.
type campaignHost struct{ hostBase }

func (h campaignHost) work() campaignwork.Work { return campaignwork.New(h, &h.e.own.campaign) }

func (e *Endpoint) campaigns() campaignwork.Work { return campaignHost{hostBase{e}}.work() }

func (h campaignHost) Operations() campaignwork.Operations { return campaignOperations{queueView{h.e}} }
func (h campaignHost) Firmware() campaignwork.Firmware     { return campaignFirmware{h.e} }
func (h campaignHost) Profiles() campaignwork.Profiles     { return campaignProfiles{h.e} }

func (h campaignHost) AskPermit(now time.Time, r campaign.PermitRequest, fx *Effects) {
	if ask := h.e.shard.Env.AskPermit; ask != nil {
		agenda.CallAfterCommit(ask, PermitAsk{Endpoint: h.e.id, Asked: now, PermitRequest: r}, fx)
	}
}

func (h campaignHost) HasParts() bool { return h.e.at.Campaigns }
func (h campaignHost) SetHasParts(has bool) {
	h.e.at.Campaigns = has
	h.e.saveContact = true
}

func (h campaignHost) ReadRecord(key []byte) ([]byte, bool, error) {
	value, found, err := h.e.shard.state().Get(h.e.shard.ID, wire.ClassCampaigns, key, nil)
	return h.openParts(value), found, err
}

func (h campaignHost) Registration() campaignwork.Registration {
	r := h.e.reg()
	return campaignwork.Registration{
		Tenant: r.Tenant, Count: r.Count, Objects: r.Objects.Objects, Fragments: r.Settings.Fragments,
	}
}

func (h campaignHost) Contact(now time.Time) campaignwork.Contact {
	e, node := h.e, h.e.shard.Env.Settings()
	c := campaignwork.Contact{
		LastHeard: e.at.LastContact, IsAlwaysOn: e.at.online(node),
		MissedRequest: e.at.Asleep, IsDormant: !e.awake(now) && !e.retrying,
	}
	if window := e.at.awakeFor(node); window > 0 {
		c.SleepsAt = e.at.LastContact.Add(window)
	}
	return c
}

func (h campaignHost) Availability(now time.Time) campaignwork.PartDevice {
	e, node, outages := h.e, h.e.shard.Env.Settings(), h.e.shard.Served.Outages
	rhythm := e.at.Rhythm(node, outages)
	rhythm.Silence = time.Duration(max(e.reg().RequiredMinutes(), 0)) * time.Minute
	return campaignwork.PartDevice{
		Listens: e.mayAsk(now), AlwaysOn: e.at.online(node), Suspended: e.Suspended(), Registered: e.at.Registered,
		SignedOff: !e.at.Registered && e.at.SignedOff && e.at.awakeFor(node) == 0,
		LastHeard: e.at.LastContact, MissedAt: rhythm.MissedAt(), Defer: outages.Defer,
	}
}

func (h campaignHost) OpenAlarms(fx *Effects) []*series.Alarm { return openAlarms(h.e, fx) }

func (h campaignHost) TakeAlarmChanges() (opened []series.Alarm, escalated []*series.Alarm) {
	if h.e.recording == nil {
		return nil, nil
	}
	return h.e.recording.TakeOpened(), h.e.recording.TakeEscalations()
}

// campaignOperations lets rollout campaigns create, extend and end the operations in a device's queue. It implements
// campaignwork.Operations.
type campaignOperations struct{ queueView }

func (q campaignOperations) Admit(now time.Time, text string) error {
	return q.e.admit(now, &Submit{Text: text})
}

func (q campaignOperations) Create(now time.Time, c campaignwork.PartCommand, fx *Effects) *operations.Operation {
	return q.e.newOperation(now, &Submit{Text: c.Text, Extra: c.Extra, Creator: c.Creator}, fx)
}

func (q campaignOperations) AppendLines(now time.Time, op *operations.Operation, text string) error {
	err := q.e.checkCommand(now, text)
	if err == nil {
		q.e.setCommand(op, q.e.commandOf(op)+"\n"+text)
		q.e.script = nil
	}
	return err
}

func (q campaignOperations) CountRestart(op *operations.Operation, fx *Effects) {
	q.e.countRestart(op, fx)
}

func (q campaignOperations) AwaitsWrite() bool { return q.e.awaitsWrite() }

func (q campaignOperations) End(now time.Time, op *operations.Operation, s operations.Status, why string, fx *Effects) {
	q.e.abandon(now, op)
	q.e.end(now, op, s, why, fx)
}

func (q campaignOperations) CouldStart(now time.Time, op *operations.Operation) bool {
	e := q.e
	if e.wasTried(op.ID) || e.keyDelivery().holds(op) || e.firmware().IsPushing(now) || e.firmware().AwaitsRestart(now) || e.untried(now) != nil {
		return false
	}
	return !op.Attempt.Delivered || e.at.MayRedeliver(e.shard.Env.Settings().MaxPending)
}

// campaignFirmware lets rollout campaigns inspect and control a device's firmware update. It implements
// campaignwork.Firmware.
type campaignFirmware struct{ e *Endpoint }

func (f campaignFirmware) Job() *firmware.Job { return f.e.firmware().Job() }

func (f campaignFirmware) PlanJob(now time.Time, op *operations.Operation, fx *Effects) {
	f.e.firmware().PlanJob(now, op, fx)
}

func (f campaignFirmware) Tell(now time.Time, ev firmware.Event, fx *Effects) {
	f.e.firmware().Tell(now, ev, fx)
}

// campaignProfiles lets rollout campaigns assign desired settings to a device and check whether the device deviates
// from them. It implements campaignwork.Profiles.
type campaignProfiles struct{ e *Endpoint }

func (p campaignProfiles) Revision(number int64) (desired.Revision, bool, error) {
	return p.e.shard.Env.Revision(p.e.reg().Tenant, number)
}

func (p campaignProfiles) Keep(now time.Time, k *desired.Kept, lastBefore ids.Operation, fx *Effects) {
	p.e.profile().bind(now, k, lastBefore, fx)
}

func (p campaignProfiles) Drift(now time.Time) string {
	profile := p.e.profile()
	isEvaluated := profile.isConcerned() && profile.judgeValues(now, profile.kept())
	if !isEvaluated {
		return ""
	}
	return profile.kept().Difference()
}

func (p campaignProfiles) Recheck(path lwm2m.Path) {
	if k := p.e.profile().kept(); k != nil {
		k.Recheck(path)
	}
}
