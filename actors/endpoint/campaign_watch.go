package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/installed"
	"dormouse/actors/internal/participation"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/alarmrule"
	"dormouse/internal/util/timing"
)

// followWatch shows the device's objects, drift and alarms to a part. At the end of the watch it lets the
// job finish its probation, as an Update would.
func (e campaignWork) followWatch(now time.Time, p *participation.Part, fx *Effects) {
	if e.jobOf(p) != nil && p.WatchIsOver(now) && e.mayAsk(now) {
		e.firmware().Tell(now, firmware.Updated{}, fx)
	}
	if check := p.Check(); check != nil {
		check.List(e.reg().Objects.Objects)
	}
	e.watchKeptProfile(now, p)
	for _, a := range openAlarms(e.Endpoint, fx) {
		if !tellsOfSilence(a) {
			p.SawAlarm(a)
		}
	}
}

// tellsOfSilence reports an alarm that makes the device count as silent, and not as failed.
func tellsOfSilence(a *series.Alarm) bool {
	return a.Type == UnavailabilityAlarm || alarmrule.IsSilence(a)
}

// followAlarms shows the parts the alarms that this event has opened, or made graver.
func (e campaignWork) followAlarms() {
	if e.recording == nil {
		return
	}
	for _, a := range e.recording.TakeOpened() {
		a.Created = timing.Min(a.Created, alarmrule.RaisedAt(&a)) // an upload may tell of the time before the change
		for _, p := range e.parts() {
			if !tellsOfSilence(&a) {
				p.SawAlarm(&a)
			}
		}
	}
	for _, a := range e.recording.TakeEscalations() {
		for _, p := range e.parts() {
			if !tellsOfSilence(a) {
				p.SawEscalation(a)
			}
		}
	}
}

// saw shows the newest value of a resource to the parts that watch it.
func (e campaignWork) saw(now time.Time, n *lwm2m.Node) {
	for _, p := range e.parts() {
		if p.WatchesVersion(n.Path) {
			p.SawVersion(now, firmware.VersionText(n.Value))
		}
	}
}

// partToRead is a part whose watch wants a Read, nil for none.
func (e campaignWork) partToRead() *participation.Part {
	return e.findPart(func(p *participation.Part) bool {
		now := e.shard.handling.now
		_, wanted := p.WantsRead(now)
		return wanted && (!p.ChecksProfile(now) || !e.awaitsWrite())
	})
}

// watchTask is a Read for a watch: of the version, of a profile's values, or of softwareObjects.
type watchTask struct {
	ownRead
	part          *participation.Part
	checksProfile bool
	software      lwm2m.Path // the first of those; zero for another Read
}

// Next sends that Read, if one is wanted.
func (e campaignWork) Next(now time.Time, fx *Effects) bool {
	p := e.partToRead()
	if p == nil {
		return false
	}
	t := &watchTask{part: p, checksProfile: p.ChecksProfile(now)}
	path, _ := p.WantsRead(now)
	if !t.checksProfile && path.Len() == 1 && p.WatchesVersion(path) {
		if t.software = path; path.Object() == deviceObject {
			path = firmwareVersionPath
		}
	}
	if !t.prepare(e.Endpoint, now, t.readAt(cmp.Or(path, firmwareVersionPath))) {
		t.end(e.Endpoint, now, false, nil) // no format is left to ask in
		return true
	}
	if t.checksProfile {
		p.ProfileReadSent()
	}
	e.ask(now, t, fx)
	return true
}

// readAt returns the Read of a path. That for a profile is never split: desired.Check stores for each setting
// whether it is still to be read alone, so a device that sleeps or restarts in between loses no progress.
func (t *watchTask) readAt(p lwm2m.Path) agenda.Read {
	r := agenda.Read{Path: p, Stores: true}
	if !t.checksProfile {
		r.Resources = firmware.StatusResources(p)
	}
	return r
}

func (t *watchTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	values, otherFormat := t.take(e, now, end, fx)
	readsSoftware := !t.software.IsRoot()
	ignored := end.Prompt && (readsSoftware || t.part.WatchesVersion(t.Path)) // it has just checked in, so it is not silent
	switch {
	case end.Unheard() && !ignored, otherFormat: // it is read at the next wake-up, or in the next format
	case readsSoftware && (end.Succeeded() || end.Is(coap.NotFound) && t.Path == firmwareVersionPath):
		next := e.campaigns().nextSoftwareObject(slices.Index(softwareObjects, t.Path.Object()) + 1)
		if !next.IsRoot() && t.prepare(e, now, t.readAt(next)) {
			e.ask(now, t, fx)
		} else {
			t.part.ReadAnswered(now, e.campaigns().versionsOf(t.part, t.software))
		}
	default:
		lwm2m.SortNodes(values)
		t.end(e, now, end.Is(coap.NotFound), values)
	}
}

func (t *watchTask) end(e *Endpoint, now time.Time, notFound bool, values []lwm2m.Node) {
	version := "" // saw misses a value that the endpoint does not keep
	for _, n := range values {
		if t.part.WatchesVersion(n.Path) {
			version = firmware.VersionText(n.Value)
		}
	}
	if t.part.ReadAnswered(now, version); !t.checksProfile {
		return
	}
	if t.part.ProfileReadAnswered(now, t.Path, notFound, values); notFound && e.profile().kept() != nil {
		e.profile().kept().Recheck(t.Path) // it must not stay "same"
	}
}

// softwareObjects are those that the watch of a list reads, in turn. Of object 3 it reads the firmware's version.
var softwareObjects = []uint16{deviceObject, firmware.ComponentObject, firmware.PackageObject}

const deviceObject = 3

// nextSoftwareObject is the first from an index on that the device lists, or the zero path.
func (e campaignWork) nextSoftwareObject(from int) (p lwm2m.Path) {
	if i := slices.IndexFunc(softwareObjects[from:], e.lists); i >= 0 {
		p = lwm2m.NewPath(softwareObjects[from+i])
	}
	return p
}

// softwareWatch returns the first object to read for a part, and what must stay as it is.
func (e campaignWork) softwareWatch(p *participation.Part) (first lwm2m.Path, versions string) {
	if first = e.nextSoftwareObject(1); p.Subjects.HasFirmware() && installed.FirmwareVersion(e.reg().Settings.Fragments) != "" {
		first = lwm2m.NewPath(deviceObject)
	}
	return first, e.versionsOf(p, first)
}

func (e campaignWork) versionsOf(p *participation.Part, first lwm2m.Path) string {
	fragments := e.reg().Settings.Fragments
	if first == lwm2m.NewPath(deviceObject) {
		return "the firmware " + installed.FirmwareVersion(fragments) + " with " + p.Subjects.Among(installed.Software(fragments))
	}
	return p.Subjects.Among(installed.Software(fragments))
}
