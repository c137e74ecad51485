package campaignwork

import (
	"cmp"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/installed"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// monitorRead is a Read of the monitoring period. It reads the firmware version, a setting of a profile, or one of
// softwareObjects.
type monitorRead struct {
	part          *Part
	path          lwm2m.Path
	checksProfile bool
	firstObject   lwm2m.Path // the first of softwareObjects that is read for the part; zero for any other Read
}

// Due implements agenda.Work.
func (w Work) Due(now time.Time) agenda.Due {
	return agenda.Awaited.If(w.host.HasParts() && w.partToRead(now) != nil)
}

// partToRead returns a part that wants a Read, or nil.
func (w Work) partToRead(now time.Time) *Part {
	return w.findPart(func(p *Part) bool {
		_, isWanted := p.WantsRead(now)
		return isWanted && (!p.ChecksProfile(now) || !w.host.Operations().AwaitsWrite())
	})
}

// Next implements agenda.Work. It sends the Read that a part wants.
func (w Work) Next(now time.Time, fx *agenda.Effects) bool {
	p := w.partToRead(now)
	if p == nil {
		return false
	}
	path, _ := p.WantsRead(now)
	r := monitorRead{part: p, path: cmp.Or(path, installed.FirmwareVersionPath), checksProfile: p.ChecksProfile(now)}
	if !r.checksProfile && path.Len() == 1 && p.WatchesVersion(path) {
		r.firstObject = path
		if path.Object() == deviceObject {
			r.path = installed.FirmwareVersionPath
		}
	}
	send := w.prepareRead(now, r)
	if send == nil { // no content format is left to ask in
		w.reportRead(now, r, false, nil)
		return true
	}
	if r.checksProfile {
		p.ProfileReadSent()
	}
	send(fx)
	return true
}

// prepareRead is Requests.PrepareRead for r. The Read for a profile is never split. Instead, desired.Check stores for each
// setting whether it must still be read alone, so a device that sleeps or restarts in between loses no progress.
func (w Work) prepareRead(now time.Time, r monitorRead) (send func(*agenda.Effects)) {
	read := agenda.Read{Path: r.path, Stores: true}
	if !r.checksProfile {
		read.Resources = firmware.StatusResources(r.path)
	}
	return w.host.PrepareRead(now, read, func(now time.Time, result ReadResult, fx *agenda.Effects) {
		w.readEnded(now, r, result, fx)
	})
}

func (w Work) readEnded(now time.Time, r monitorRead, result ReadResult, fx *agenda.Effects) {
	readsSoftware := !r.firstObject.IsRoot()
	isNotFound := result.Is(coap.NotFound)
	// A device that has just checked in is not silent. If it does not acknowledge the Read of a version, it ignores it.
	isIgnored := result.Prompt && (readsSoftware || r.part.WatchesVersion(r.path))
	switch {
	case result.Unheard() && !isIgnored, result.IsWrongFormat:
		// The Read is repeated at the next wake-up, or in the next format.
	case readsSoftware && (result.Succeeded() || isNotFound && r.path == installed.FirmwareVersionPath):
		w.readNextSoftwareObject(now, r, fx)
	default:
		lwm2m.SortNodes(result.Values)
		w.reportRead(now, r, isNotFound, result.Values)
	}
}

// reportRead gives the part the result of its Read.
func (w Work) reportRead(now time.Time, r monitorRead, isNotFound bool, values []lwm2m.Node) {
	version := "" // SawValue is not enough, because it misses a value that the endpoint does not keep
	for _, n := range values {
		if r.part.WatchesVersion(n.Path) {
			version = firmware.VersionText(n.Value)
		}
	}
	r.part.ReadAnswered(now, version)
	if !r.checksProfile {
		return
	}
	r.part.ProfileReadAnswered(now, r.path, isNotFound, values)
	if isNotFound {
		w.host.Profiles().Recheck(r.path) // the desired state must not go on showing the setting as equal
	}
}
