package endpoint

import (
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/firmwarework"
	"dormouse/actors/firmware/installed"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
)

// firmwareHost gives the firmware update logic access to one device's state and lets it send requests. It implements
// firmwarework.Host, and is unrelated to the exported FirmwareHost.
type firmwareHost struct{ hostBase }

func (h firmwareHost) work() firmwarework.Work { return firmwarework.New(h, &h.e.own.firmware) }

func (e *Endpoint) firmware() firmwarework.Work { return firmwareHost{hostBase{e}}.work() }

// resumedJobHost lets a firmware update continue right after the device registers, with a higher priority than the
// update normally has.
type resumedJobHost struct{ e *Endpoint }

func (h resumedJobHost) work() firmwarework.Resumption {
	return firmwarework.Resumption{Work: h.e.firmware(), ObservationsAreDue: h.e.at.Restore}
}

func (h firmwareHost) Operations() firmwarework.Operations { return jobOperations{queueView{h.e}} }
func (h firmwareHost) Campaigns() firmwarework.Campaigns   { return jobCampaigns{h.e} }
func (h firmwareHost) Installed() installed.Tracker        { return h.e.installed() }

func (h firmwareHost) HasJob() bool { return h.e.at.Updating }
func (h firmwareHost) SetHasJob(has bool) {
	h.e.at.Updating = has
	h.e.saveContact = true
}

func (h firmwareHost) Facts() firmwarework.Facts {
	r := h.e.reg()
	env := h.e.shard.Env
	gap, _ := h.e.at.Beats.Usual()
	return firmwarework.Facts{
		Tenant: r.Tenant, RegisteredAt: r.Since, Objects: r.Objects, UsualGap: gap,
		LogsStages: r.Settings.Log == provision.LogFirmware || r.Settings.Log == provision.LogVerbose,
		Settings:   firmwarework.SettingsKey{Fragments: r.Settings.Fragments, Defaults: h.e.defaults()},
		Probation:  env.Settings().FirmwareProbation, Random: env.Random,
		IsEncrypted: h.e.at.Secured, HasDownloadCertificate: env.HasDownloadCertificate,
	}
}

func (h firmwareHost) Settings() firmware.Settings {
	return firmware.ReadSettings(h.e.defaults().fill(&h.e.reg().Settings))
}

func (h firmwareHost) RecordEvent(now time.Time, event devicetype.MappedEvent, fx *Effects) {
	err := h.e.record(now, &devicetype.MappingResult{Events: []devicetype.MappedEvent{event}}, fx)
	if err != nil {
		fx.AddNotice(ReportFailed, h.e.name(), err.Error())
	}
}

func (h firmwareHost) ReplanObservations(now time.Time, fx *Effects) { h.e.replan(now, fx) }

func (h firmwareHost) ForgetRejectedObservations(now time.Time, fx *Effects) {
	h.e.observer().ForgetRefusals(now, fx)
}

func (h firmwareHost) AddInstance(now time.Time, instance lwm2m.Path, fx *Effects) {
	h.e.changeInstances(now, command.InstanceChange{Present: []lwm2m.Path{instance}}, fx)
}

func (h firmwareHost) RestartLifetime(now time.Time) { h.e.at.LastUpdate = now }

// jobOperations lets a firmware update read the device's operations and record their status and results. It implements
// firmwarework.Operations.
type jobOperations struct{ queueView }

func (q jobOperations) History() ([]ids.Operation, error) { return q.e.allOperations() }

func (q jobOperations) SetStatus(now time.Time, op *operations.Operation, s operations.Status, fx *Effects) {
	q.e.setStatus(now, op, s, fx)
}

func (q jobOperations) AnswerLine(
	now time.Time, op *operations.Operation, l command.Line, r command.Result, fx *Effects,
) {
	q.e.answerLine(now, &lineTask{op: op, line: l}, r, fx)
}

// slept returns how long the device was asleep or de-registered before its current Register request. It returns 0 for
// an always-on device that had not de-registered. It must be called before the request updates the device's contact
// times.
func (e *Endpoint) slept(now time.Time) time.Duration {
	switch {
	case e.at.awakeFor(e.shard.Env.Settings()) > 0:
		return now.Sub(e.at.LastUpdate)
	case e.at.SignedOff:
		return now.Sub(e.at.LastContact)
	}
	return 0
}

// jobCampaigns lets a firmware update ask the device's rollout campaigns for permission and report progress to them. It
// implements firmwarework.Campaigns. It holds a single pointer, so that storing it in an interface does not allocate.
type jobCampaigns struct{ e *Endpoint }

func (c jobCampaigns) Terms(op ids.Operation) *campaign.Terms   { return c.e.campaigns().Terms(op) }
func (c jobCampaigns) JobStarts(now time.Time, j *firmware.Job) { c.e.campaigns().JobStarts(now, j) }
func (c jobCampaigns) JobYieldsTo(op *operations.Operation) bool {
	return c.e.campaigns().JobYieldsTo(op)
}

func (c jobCampaigns) TakeJobPermit(now time.Time, j *firmware.Job, s firmware.Step) bool {
	return c.e.campaigns().TakeJobPermit(now, j, s)
}

func (c jobCampaigns) HoldsPush(now time.Time, j *firmware.Job) bool {
	return c.e.campaigns().HoldsPush(now, j)
}

func (c jobCampaigns) JobChanged(now time.Time, j *firmware.Job, before firmware.Stage) {
	c.e.campaigns().JobChanged(now, j, before)
}
