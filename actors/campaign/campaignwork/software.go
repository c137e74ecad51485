package campaignwork

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/installed"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// A campaign that has installed components or packages has no single version to monitor. It reads several objects in
// turn, which updates the device's software list, and then compares a text with the versions of all its subjects.

// softwareObjects are those objects, in the order in which they are read. Of object 3, only the firmware version is read.
var softwareObjects = []uint16{deviceObject, firmware.ComponentObject, firmware.PackageObject}

const deviceObject = 3

// firstSoftwareObject returns the object at which the Reads for a part begin.
func (w Work) firstSoftwareObject(p *Part) lwm2m.Path {
	if p.Subjects.HasFirmware() && installed.FirmwareVersion(w.host.Registration().Fragments) != "" {
		return lwm2m.NewPath(deviceObject)
	}
	return w.softwareObjectAfter(deviceObject)
}

// softwareObjectAfter returns the next of softwareObjects that the device lists, or the zero path if there is none.
func (w Work) softwareObjectAfter(previous uint16) (next lwm2m.Path) {
	listed := w.host.Registration().Objects
	for _, object := range softwareObjects[slices.Index(softwareObjects, previous)+1:] {
		if slices.ContainsFunc(listed, func(o link.Object) bool { return o.Path.Object() == object }) {
			return lwm2m.NewPath(object)
		}
	}
	return next
}

// readNextSoftwareObject continues after the Read r. If no object is left to read, it gives the part the versions.
func (w Work) readNextSoftwareObject(now time.Time, r monitorRead, fx *agenda.Effects) {
	r.path = w.softwareObjectAfter(r.path.Object())
	if !r.path.IsRoot() {
		send := w.prepareRead(now, r)
		if send != nil {
			send(fx)
			return
		}
	}
	r.part.ReadAnswered(now, w.softwareVersions(r.part, r.firstObject))
}

// softwareVersions returns the text that must stay the same during the monitoring period of a part.
func (w Work) softwareVersions(p *Part, firstObject lwm2m.Path) string {
	fragments := w.host.Registration().Fragments
	versions := p.Subjects.Among(installed.Software(fragments))
	if firstObject == lwm2m.NewPath(deviceObject) {
		return "the firmware " + installed.FirmwareVersion(fragments) + " with " + versions
	}
	return versions
}
