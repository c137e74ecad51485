package endpoint

import (
	"bytes"
	"cmp"
	"fmt"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/codec/wire"
)

// A device has at most one firmware job (actors/firmware). Contact.Updating says that
// there is one, so other devices read nothing for it.

// FirmwareHost is what the node does for firmware jobs. Its methods are called
// concurrently and must not block. A request may be dropped: the endpoint asks again.
type FirmwareHost interface {
	// ResolveImage posts an *ImageResolved to the endpoint.
	ResolveImage(firmware.ImageRequest)
	// ReadImage posts the chunk to the endpoint, with its Bytes filled or with an error.
	ReadImage(*ImageChunk)
	// ReleaseImage says that a job needs its image no more.
	ReleaseImage(firmware.Holder, firmware.Image)
	// DownloadURL is firmware.Images.URL.
	DownloadURL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string
}

// firmwareWork connects the job to the endpoint.
type firmwareWork struct{ adapter }

func (e *Endpoint) firmware() firmwareWork { return firmwareWork{adapter{e}} }

func (e firmwareWork) Due() agenda.Due { return agenda.Awaited.If(e.at.Updating && !e.job().Dormant()) }

func (e firmwareWork) Registered(now time.Time, ev firmware.Registered, fx *Effects) {
	e.tellJob(now, ev, fx)
}
func (e firmwareWork) Updated(now time.Time, fx *Effects)    { e.tellJob(now, firmware.Updated{}, fx) }
func (e firmwareWork) TimerFired(now time.Time, fx *Effects) { e.tellJob(now, firmware.Tick{}, fx) }

// firmwareRun is the job of a device while its endpoint is in memory.
type firmwareRun struct {
	job    *firmware.Job
	stored []byte // the record as it was last written

	device    firmware.Device
	fragments string    // that device.Settings were read from
	defaults  *Defaults // likewise

	chunk *ImageChunk // the part of the image that is being pushed
	asked time.Time   // when the node was asked for what has not come, else zero
}

// firmwareWatchdog is how soon a job that waits for an answer or for the node is looked
// at again. So it goes on where the endpoint's memory is lost and the device says nothing.
const firmwareWatchdog = 15 * time.Second

// job is the device's firmware job, nil for none. It aborts the event if the record
// cannot be read.
func (e firmwareWork) job() *firmware.Job {
	if !e.at.Updating {
		return nil
	}
	if e.own.firmware == nil {
		j, err := firmware.Load(e.shard.state(), e.shard.Env.Shards, e.id)
		if err != nil || j == nil {
			effects.Abort(fmt.Errorf("endpoint %016x: cannot read the stored firmware update: %w", uint64(e.id), cmp.Or(err, ErrRecord)))
		}
		e.own.firmware = &firmwareRun{job: j, stored: j.Append(nil)}
	}
	return e.own.firmware.job
}

// firmwareDevice is what the job must know of the device.
func (e firmwareWork) firmwareDevice() *firmware.Device {
	run, fragments, defaults := e.own.firmware, e.reg().Settings.Fragments, e.defaults()
	if run.device.URL == nil || run.fragments != fragments || run.defaults != defaults {
		run.device = firmware.Device{Settings: firmware.ReadSettings(defaults.fill(&e.reg().Settings)), URL: e.downloadURL, NewToken: e.newDownloadToken, Runs: e.runsSoftware}
		run.device.WasInterrupted, run.fragments, run.defaults = e.wasInterrupted, fragments, defaults
	}
	run.device.HasObject, run.device.Probation = e.lists(firmwareObject), e.shard.Env.Settings().FirmwareProbation
	if e.shard.Env.level() >= format.Fourth {
		run.device.HasComponents, run.device.HasPackages = e.lists(firmware.ComponentObject), e.lists(firmware.PackageObject)
		run.device.ListedComponents, run.device.ListedPackages = e.countListed(firmware.ComponentObject), e.countListed(firmware.PackageObject)
	}
	run.device.AtFifthLevel = e.shard.Env.level() >= format.Fifth
	if e.shard.Env.level() >= format.Third { // the job stores it
		run.device.UsualGap, _ = e.at.Beats.Usual()
	}
	run.device.InCampaign, run.device.InstallWithin = false, 0
	if p := e.campaigns().partOf(run.job.Operation); p != nil {
		run.device.InCampaign, run.device.InstallWithin = true, p.Terms.FailAfter
	}
	return &run.device
}

const firmwareObject = firmware.FirmwareObject

func (e firmwareWork) newDownloadToken() firmware.Token {
	return firmware.NewToken(e.id, e.shard.Env.Random)
}

// slept is firmware.Registered.Slept, before a Register changes the contact. A device that is
// otherwise always online sleeps while it is signed off.
func (e *Endpoint) slept(now time.Time) time.Duration {
	switch {
	case e.at.awakeFor(e.shard.Env.Settings()) > 0:
		return now.Sub(e.at.LastUpdate)
	case e.at.SignedOff:
		return now.Sub(e.at.LastContact)
	}
	return 0
}

// storedFragments reads a JSON object that was checked before it was stored, or "".
func storedFragments(text string) platform.Fragments {
	f, _ := platform.ParseFragments([]byte(text))
	return f
}

func (e firmwareWork) downloadURL(scheme string, t firmware.Token) string {
	if scheme == "coaps" && !e.at.Secured {
		return "" // it has no key
	}
	serverURI := ""
	if said, err := e.provisioned(); err == nil && said != nil {
		serverURI = said.Device.ServerURI
	}
	return e.shard.Env.Firmware.DownloadURL(scheme, e.at.Path, serverURI, t)
}

// tellJob gives an event to the job, if there is one.
func (e firmwareWork) tellJob(now time.Time, ev firmware.Event, fx *Effects) {
	if e.at.Updating {
		e.changeJob(now, fx, func(j *firmware.Job, d *firmware.Device) { j.Handle(now, d, ev) })
	}
}

// changeJob lets the endpoint follow what a change makes of the job: its request,
// its observations, its image and its operation.
func (e firmwareWork) changeJob(now time.Time, fx *Effects, change func(*firmware.Job, *firmware.Device)) {
	j := e.job()
	before := *j
	change(j, e.firmwareDevice())
	if e.at.Campaigns {
		e.campaigns().jobChanged(now, j, before.Stage)
	}
	if j.Stage != before.Stage || j.Verdict != before.Verdict {
		e.logJob(now, j, fx)
	}
	if j.Observes() != before.Observes() {
		e.replan(now, fx)
	}
	if before.NeedsImage() && !j.NeedsImage() {
		e.releaseImage(j, fx)
	} else if before.NeedsImage() && j.Image != before.Image && !before.Image.IsZero() { // a list goes on
		e.releaseImage(&before, fx)
	}
	nextItem := before.Stage == firmware.Probation && j.Stage == firmware.Check
	if _, asks := e.task.(*firmwareTask); asks && (j.Verdict != before.Verdict || nextItem) {
		e.stop(agenda.Withdrawn)
	}
	if done := j.InstalledFirmware(); done != nil && (done != j || j.Verdict != before.Verdict) {
		e.noteInstalled(now, done)
		e.observer().ForgetRefusals(now, fx)
	}
	if j.Verdict != before.Verdict {
		e.reportVerdict(now, j, fx)
	} else if j.Begun() && !before.Begun() {
		if op := e.active(j.Operation); op != nil {
			e.executing(now, op, fx)
			e.noteDeviceProfile(now, storedFragments(op.Extra), false)
		}
	}
	if j.Ended() && (j.Verdict != before.Verdict || j.Dormant() && !before.Dormant()) {
		e.raiseMissingPackage(now, j.UninstalledPackage(), fx)
	}
	if j.Over() {
		e.own.firmware, e.at.Updating, e.saveContact = nil, false, true
		fx.Batch.Delete(wire.ClassFirmware, wire.EndpointKey(e.id))
	}
}

// firmwareEvent is the type of the events that tell of each stage.
const firmwareEvent = "dormouse_FirmwareUpdate"

func (e firmwareWork) logJob(now time.Time, j *firmware.Job, fx *Effects) {
	if level := e.reg().Settings.Log; level != provision.LogFirmware && level != provision.LogVerbose {
		return
	}
	text := j.Status(now, nil).Text
	if !j.Uses(firmware.PackageObject) { // a list names its item itself
		text = fmt.Sprintf("%s %s: %s", j.Package.Name, j.Package.Version, text)
	}
	e.recordJobEvent(now, text, fx)
}

func (e firmwareWork) recordJobEvent(now time.Time, text string, fx *Effects) {
	event := mapping.Event{Time: mapping.Time{At: now}, Path: lwm2m.NewPath(firmwareObject, 0), Type: firmwareEvent, Text: text}
	if err := e.record(now, &mapping.Result{Events: []mapping.Event{event}}, fx); err != nil {
		fx.AddNotice(ReportFailed, e.name(), err.Error())
	}
}

// Commit asks for the image, arms the timer and writes the record.
func (e firmwareWork) Commit(now time.Time, fx *Effects) {
	j := e.job()
	if j == nil {
		return
	}
	run := e.own.firmware
	if r, wanted := j.WantsImage(now); wanted {
		e.askHost(now, fx, func(h FirmwareHost) { h.ResolveImage(r) })
	}
	if e.task != nil || now.Sub(run.asked) < firmwareWatchdog {
		e.armFor(now, now.Add(firmwareWatchdog), fx)
	}
	if at := j.Wake(now); !at.IsZero() {
		e.armFor(now, at.Add(time.Millisecond), fx) // timers round down
	}
	if e.at.Active > 1 && e.awaitsRestart() { // one operation is the job's own
		e.armFor(now, j.RestartsUntil().Add(time.Millisecond), fx)
	}
	record := j.Append(e.shard.scratch[:0])
	if !bytes.Equal(record, run.stored) {
		run.stored = append(run.stored[:0], record...)
		fx.Batch.Put(wire.ClassFirmware, wire.EndpointKey(e.id), record)
	}
	e.shard.scratch = record[:0]
}
