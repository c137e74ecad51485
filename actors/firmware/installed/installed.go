package installed

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// Host is what a Tracker needs of the device's endpoint.
type Host interface {
	// Device returns facts from the device's registration, which it reads if necessary.
	Device() Device
	// ChangeFragments sets fragments of the managed object.
	ChangeFragments([]devicetype.MappedChange)
	// MarkChanged sets TrackerDevice.Changed.
	MarkChanged(now time.Time)
	// SetDoubts replaces TrackerDevice.Doubts.
	SetDoubts(Doubts)

	// RecordAlarm raises or clears the alarm of the given type.
	RecordAlarm(now time.Time, alarmType string, a devicetype.MappedAlarm, fx *agenda.Effects)
	// MayHaveAlarms reports, without reading the alarms, whether any alarm may be open or held back by maintenance.
	MayHaveAlarms() bool
	// HasAlarm reports whether an alarm whose type has the given prefix is open or held back by maintenance.
	HasAlarm(typePrefix string, fx *agenda.Effects) bool

	// PlanPackagesRead plans a Read of object 9. It returns false if the server does not read that object.
	PlanPackagesRead() bool
	// IsListFromBackup reports whether the device has not registered since a restore, so that its object list may be
	// as old as the backup.
	IsListFromBackup() bool
	// MayHaveValues reports whether an instance has last known values. It also returns true if they cannot be read.
	MayHaveValues(instance lwm2m.Path) bool
	// HasJobUninstalled reports whether the device's firmware job has uninstalled the package of an instance.
	HasJobUninstalled(instance lwm2m.Path) bool
}

// Device holds facts from the device's registration. Its slices must not be modified.
type Device struct {
	Fragments string        // the fragments of the managed object, as one JSON object
	Changed   time.Time     // when a user or an update last changed the fragments
	Objects   []link.Object // the object list
	Doubts    Doubts
}

// lists reports whether the object list has exactly the given path.
func (d Device) lists(p lwm2m.Path) bool {
	return slices.ContainsFunc(d.Objects, func(o link.Object) bool { return o.Path == p })
}

// Tracker follows what is installed on one device. It is a small value that the endpoint makes for each use.
type Tracker struct{ host Host }

// NewTracker binds a Tracker to an endpoint.
func NewTracker(host Host) Tracker { return Tracker{host} }

// fragment returns one of the stored fragments, or nil if it does not exist.
func fragment(fragments, name string) []byte {
	all, _ := platform.ParseFragments([]byte(fragments)) // they were checked before they were stored
	return all.Get(name)
}
