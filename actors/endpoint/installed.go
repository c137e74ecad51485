package endpoint

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/installed"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

const firmwareObject = firmware.FirmwareObject

var firmwareVersionPath = installed.FirmwareVersionPath

// installedHost gives a installed.Tracker, which tracks a device's software, access to the device's state. It
// implements installed.Host, where the methods are documented.
type installedHost struct{ hostBase }

func (e *Endpoint) installed() installed.Tracker {
	return installed.NewTracker(installedHost{hostBase{e}})
}

func (h installedHost) Device() installed.Device {
	r := h.e.reg()
	return installed.Device{
		Fragments: r.Settings.Fragments, Changed: r.Settings.Changed, Objects: r.Objects.Objects, Doubts: r.doubts(),
	}
}

func (h installedHost) ChangeFragments(changes []devicetype.MappedChange) {
	h.e.changeFragments(changes)
}

func (h installedHost) MarkChanged(now time.Time) {
	h.e.reg().Settings.Changed = now.Truncate(time.Millisecond)
	h.e.saveRegistration = true
}

func (h installedHost) SetDoubts(d installed.Doubts) {
	h.e.reg().learn().doubted = d
	h.e.saveRegistration = true
}

func (h installedHost) RecordAlarm(now time.Time, alarmType string, a devicetype.MappedAlarm, fx *Effects) {
	h.e.recordAlarm(now, alarmType, a, fx)
}

func (h installedHost) MayHaveAlarms() bool { return h.e.hasAlarms() || holdsAlarms(h.e) }

func (h installedHost) HasAlarm(typePrefix string, fx *Effects) bool {
	isHeld := func(a devicetype.MappedAlarm) bool { return strings.HasPrefix(a.Type, typePrefix) }
	isOpen := func(a *series.Alarm) bool { return strings.HasPrefix(a.Type, typePrefix) }
	return holdsAlarms(h.e) && slices.ContainsFunc(h.e.reg().learned.heldAlarms, isHeld) ||
		slices.ContainsFunc(openAlarms(h.e, fx), isOpen)
}

func (h installedHost) PlanPackagesRead() bool {
	b := h.e.basics()
	if !b.readsBasics() || !b.hasBasic(basics[packagesIndex]) {
		return false
	}
	b.planPackages()
	return true
}

func (h installedHost) IsListFromBackup() bool { return h.e.basics().isPlannedByRestore() }

func (h installedHost) MayHaveValues(instance lwm2m.Path) bool {
	if !h.e.readValues() {
		return true
	}
	for p := range h.e.values {
		if instance.Contains(p) {
			return true
		}
	}
	return false
}

func (h installedHost) HasJobUninstalled(instance lwm2m.Path) bool {
	j := h.e.firmware().Job()
	return j != nil && j.HasUninstalled(instance)
}

// noteSoftware updates the device's list of installed software from the values of a message. It does nothing if the
// message says nothing new about components or packages, or if a newer notification has already arrived.
func noteSoftware(e *Endpoint, arrival time.Time, nodes []lwm2m.Node, from *origin, fx *Effects) {
	m := installed.Message{Values: nodes, Requested: from.paths}
	for i := range nodes {
		n := &nodes[i]
		if firmware.IsSoftware(n.Path) && n.Path.Len() >= 3 && e.judge(arrival, n.Path, n.At, from).Kind != reading.Old {
			m.News = append(m.News, *n)
		}
	}
	m.IsComplete = from.source == changelog.ReadResponse && len(from.unreadable) == 0 &&
		slices.ContainsFunc(from.paths, firmware.IsSoftware)
	if (len(m.News) > 0 || m.IsComplete) && !from.overtaken {
		host := installedMessageHost{installedHost{hostBase{e}}, from.storedAt}
		installed.NewTracker(host).FollowMessage(arrival, &m, fx)
	}
}

// installedMessageHost is an installedHost that also carries the current time, which is needed to record alarms. It is
// used while a message is stored, because the software tracker then knows only the message's arrival time.
type installedMessageHost struct {
	installedHost
	now time.Time // the time of the event
}

func (h installedMessageHost) RecordAlarm(arrival time.Time, alarmType string, a devicetype.MappedAlarm, fx *Effects) {
	h.e.recordAlarmAt(h.now, arrival, alarmType, a, fx)
}

func (r *Registration) doubts() installed.Doubts {
	if r.learned == nil {
		return nil
	}
	return r.learned.doubted
}

// doubtPackages marks the installed packages that the given update commands would replace as possibly missing. It is
// used after a restore from a backup, when the server does not know how far those updates got.
func (r *Registration) doubtPackages(updates []string) {
	if d := r.doubts().With(r.Settings.Fragments, updates); len(d) > 0 {
		r.learn().doubted = d
	}
}
