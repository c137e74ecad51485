package firmware

import (
	"fmt"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/internal/participant"
)

// maxItems bounds a list with the removals that a whole wanted list adds.
const maxItems = platform.MaxSoftwareItems + maxInventory

// surveyPackages finds the instance for the next package: the one with its name, else an empty
// one, else a new one.
func (m machine) surveyPackages(all readings) {
	l := m.list
	if l.only && !m.addRemovals(all) {
		return
	}
	for n := range l.items { // before anything is removed
		if i := &l.items[n]; i.kind == packageKind && i.progress == open && !i.remove && i.URL == "" && !i.isMetBy(all) {
			m.failItem(i.Name, participant.NoImage, "The package has no URL.")
			return
		}
	}
	n := l.next(packageKind)
	for ; n >= 0 && l.items[n].isMetBy(all); n = l.next(packageKind) {
		i := &l.items[n]
		if i.progress = unchanged; !i.remove && !slices.ContainsFunc(all, i.runsAt) {
			i.note = "The device has it already, but it is not active. With a URL it is installed again."
		}
	}
	if n < 0 {
		m.proceed()
		return
	}
	r, found := all.named(l.items[n].Name)
	if l.items[n].remove {
		r, found = all.find(l.items[n].isRemovableAt)
	}
	if !found {
		r, found = all.find(func(r reading) bool { return r.name == "" && r.state == stateIdle && !r.installed })
	}
	switch {
	case found:
		m.beginAt(n, packageKind, r)
	case !m.device.HasPackages:
		m.failItem(l.items[n].Name, participant.Unfit, "The device takes no packages: its registration does not list /9.")
	case m.resets > 0:
		m.failItem(l.items[n].Name, participant.NotReady, "The device has no empty instance of /9, and does not create one.")
	default:
		for l.free = 0; slices.ContainsFunc(all, func(r reading) bool { return r.instance == l.free }); {
			l.free++
		}
		m.plan(Create, 0)
	}
}

// addRemovals has the installed packages removed that the list does not name.
func (m machine) addRemovals(all readings) bool {
	l := m.list
	for _, r := range all {
		named := func(i item) bool { return i.kind != firmwareKind && i.Name == r.name }
		if !r.installed || r.name == "" || slices.ContainsFunc(l.items, named) {
			continue
		}
		if len(l.items) == maxItems {
			m.failList(participant.NotReady, fmt.Sprintf("More than %d packages would be removed.", maxInventory))
			return false
		}
		l.items = append(l.items, item{Package: Package{Name: r.name}, kind: packageKind, remove: true})
	}
	l.only = false
	return true
}

// isMetBy reports that the device needs no change for a package. One that is not active is installed again,
// if there is a URL.
func (i *item) isMetBy(all readings) bool {
	if i.remove {
		return !slices.ContainsFunc(all, i.isRemovableAt)
	}
	return !i.force && slices.ContainsFunc(all, func(r reading) bool {
		r.inactive = r.inactive && i.URL != ""
		return i.runsAt(r)
	})
}

// isRemovableAt reports an instance with the item's name, and with its version if it names one.
func (i *item) isRemovableAt(r reading) bool {
	return r.name == i.Name && (r.state == stateDownloaded || r.installed && (i.Version == "" || r.version == i.Version))
}

func (i *item) runsAt(r reading) bool {
	return r.name == i.Name && r.version == i.Version && !r.inactive
}

// packageRuns reports that a package in state 4 has its version and is active. It activates one that is not.
func (m machine) packageRuns(r reading) bool {
	isUndone := func(i item) bool {
		return i.kind == packageKind && i.progress == changed && !i.remove && i.note == "" && !slices.ContainsFunc(r.all, i.runsAt)
	}
	switch undone := slices.IndexFunc(m.list.items, isUndone); {
	case !m.showsVersion():
	case !r.inactive && undone >= 0:
		m.current().progress, m.list.items[undone].progress, m.list.madeWay = changed, open, false
		m.failItem(m.list.items[undone].Name, participant.Rollback, "The device took it, and does not run it any more.")
	case !r.inactive:
		if i := m.current(); r.name != i.Name {
			i.note = fmt.Sprintf("Installed. The device calls it %q.", r.name)
		}
		return true
	case m.overdue || m.resets >= maxActivations:
		m.fail("The device has installed the package, but does not activate it.")
	default:
		m.plan(Activate, 0)
	}
	return false
}

const maxActivations = 3

// watchRemoval decides on a reading before and after Uninstall.
func (m machine) watchRemoval(r reading) {
	isGone := r.state == stateIdle && !m.current().isRemovableAt(r) || r.name != m.current().Name
	switch twin, hasTwin := r.all.find(m.current().isRemovableAt); {
	case m.Stage == Cancelled:
		m.plan(None, 0)
	case isGone && hasTwin && m.stopped:
		m.failFor(participant.Withdrawn, "Cancelled. The device has another package of that name.")
	case isGone && hasTwin && m.list.losses >= maxRetries:
		m.fail("The device shows the package again and again, in other instances.")
	case isGone && hasTwin:
		m.list.losses++
		m.beginAt(m.list.at, packageKind, twin)
	case isGone:
		m.enter(reportPhase)
		m.end(Done, "Removed.")
	case m.Stage < Install:
		m.execute(r)
	case r.result == resultNotRemoved && r.result != m.resultBefore:
		m.result = r.result
		m.fail("%s", m.resultText(r.result))
	case m.accepted && m.mayReboot(rebootWithin):
		m.awaitInstallation()
	case m.executes < maxExecutes && !m.stopped && !m.overdue:
		m.execute(r)
	case m.refusal != coap.Empty:
		m.fail("The device refuses to remove the package: %s to an Execute of %s.", m.refusal, m.path(m.layout().cancel))
	default:
		m.fail("The device does not remove the package.")
	}
}
