package firmware

import (
	"cmp"
	"fmt"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/codec/coap"
	"dormouse/codec/platform"
)

// maxItems is the maximum number of installations and removals in one update job. It includes the automatic removals of
// packages that the request does not list.
const maxItems = platform.MaxSoftwareItems + maxInventory

// surveyPackages compares the requested software packages with those on the device. It skips the packages
// that are already as requested, and starts on the next package that needs a change.
func (m machine) surveyPackages(all readings) {
	l := m.list
	if l.only && !m.addRemovals(all) || !m.filesAreReady(all) {
		return
	}
	n := l.next(packageKind)
	for ; n >= 0 && l.items[n].isMetBy(all); n = l.next(packageKind) {
		i := &l.items[n]
		i.note = ""
		if m.beginActivation(n, all) {
			return
		}
		i.progress = unchanged
		l.madeWay = false
		if !i.remove && !slices.ContainsFunc(all, i.runsAt) {
			i.note = "The package is already installed, but it is not active. To install it again, specify its URL."
		}
	}
	switch {
	case n < 0:
		m.proceed()
	case l.cut && !l.madeWay:
		m.failList(campaign.Withdrawn, "Cancelled.")
	default:
		l.items[n].note = "" // see activatedNote
		m.beginPackage(n, all)
	}
}

// filesAreReady reports whether the files of all packages to install are available. It runs before any
// package is uninstalled. If it returns false, it has either failed the job or started to check the
// files.
func (m machine) filesAreReady(all readings) bool {
	isOpen := func(i *item) bool { return i.kind == packageKind && i.progress == open }
	left := slices.DeleteFunc(slices.Clone(all), func(r reading) bool {
		return slices.ContainsFunc(m.list.items, func(i item) bool { return isOpen(&i) && i.remove && i.isRemovableAt(r) })
	})
	needsFile := func(i *item) bool { return isOpen(i) && !i.remove && !i.isMetBy(left) }
	drops := len(left) < len(all)
	for n := range m.list.items {
		i := &m.list.items[n]
		if !needsFile(i) {
			continue
		}
		if i.URL == "" {
			m.failItem(i.Name, campaign.NoImage, "The package has no URL.")
			return false
		}
		old, _ := all.named(i.Name)
		drops = drops || old.installed
	}
	if drops && m.planChecks(needsFile) {
		m.proceed()
		return false
	}
	return true
}

// beginPackage starts installing or removing the software package at index n of the job's list. If the device has no
// suitable object instance for the package, it asks the device to create one first.
func (m machine) beginPackage(n int, all readings) {
	l := m.list
	r, found := l.findInstance(&l.items[n], all, !m.device.keepOlder)
	mayCreate := m.resets < m.maxTries(1)
	if !found && !mayCreate { // an interrupted update may have left another package in the last free instance
		r, found = all.find(func(r reading) bool { return !r.installed && r.state != stateIdle })
	}
	switch {
	case found:
		m.beginAt(n, packageKind, r)
	case !m.device.HasPackages:
		m.failItem(l.items[n].Name, campaign.Unfit, "The device does not support software packages: its registration does not list /9.")
	case mayCreate:
		for l.free = 0; slices.ContainsFunc(all, func(r reading) bool { return r.instance == l.free }); {
			l.free++
		}
		m.plan(Create, 0)
	case m.refusal == coap.Empty && m.now.Sub(m.lastRead) < resultPatience: // the device has created an instance but does not show it yet
		m.read(errorPauses[0])
	default:
		m.failItem(l.items[n].Name, campaign.NotReady, "The device has no empty instance of /9 for the package, and did not create a new instance.")
	}
}

// findInstance chooses the LwM2M Software Management instance to use for a package, or returns false if none is
// suitable. It prefers the instance that holds or held the package, and otherwise takes a free one. If mayClear is
// true, a free instance with an abandoned download is preferred to an empty one.
func (l *list) findInstance(i *item, all readings, mayClear bool) (reading, bool) {
	if i.remove {
		return all.find(i.isRemovableAt)
	}
	if r, found := all.named(i.Name); found {
		return r, true
	}
	if old := l.predecessor(i); old != nil {
		if r, found := all.of(old.instance); found && r.isFree() {
			return r, true
		}
	}
	// The job will clear an abandoned download, which may occupy the device's only download buffer. That instance is
	// also likely to be the one that held the package before.
	if r, found := all.find(func(r reading) bool { return r.isFree() && r.isEmpty() != mayClear }); found {
		return r, true
	}
	return all.find(reading.isFree)
}

// isFree reports whether this instance of object 9 (Software Management) is available for a new package, because it has
// no package name and nothing is installed in it. It may still hold a download.
func (r reading) isFree() bool { return r.name == "" && !r.installed }

// isEmpty reports whether this instance of object 9 (Software Management) has no package name, no installed package and
// no download.
func (r reading) isEmpty() bool { return r.isFree() && r.state == stateIdle }

// switchToEmptyInstance restarts a software installation in an empty object instance, and reports whether it did. It is
// the fallback when an old download cannot be cleared from the current instance.
func (m machine) switchToEmptyInstance(r reading) bool {
	empty, found := r.all.find(reading.isEmpty)
	if !found || m.kind != packageKind || !r.isFree() || m.Ended() || m.MadeWay() || m.list.losses >= maxRetries {
		return false
	}
	m.list.losses++
	m.beginAt(m.list.at, packageKind, empty)
	return true
}

// uninstallOldVersion tells the device to uninstall the old version of a package, once it is certain that the new
// version can be delivered. It fails the job if the device does not comply.
func (m machine) uninstallOldVersion(r reading) {
	switch l := m.list; {
	case l.madeWay && r.result == resultNotRemoved && r.result != m.resultBefore:
		l.madeWay = false
		m.result = r.result
		m.fail("%s The device still has %s.", m.resultText(r.result), cmp.Or(r.version, "the old version"))
	case l.madeWay && m.mayBeWorking(stepPatience):
		m.poll()
		m.waitFor("The device is uninstalling the old version.")
	case m.resets < m.maxTries(maxExecutes):
		if _, _, ready := m.prepareDelivery(r); ready {
			m.Stage = Reset
			m.resultBefore = r.result
			m.plan(MakeWay, 0)
		}
	case m.refusal != coap.Empty:
		l.madeWay = false
		m.fail("The device did not uninstall the previous version: it responded with %s to an Execute of %s. "+
			"The device still has %s.", m.refusal, m.path(m.layout().cancel), cmp.Or(r.version, "the old version"))
	default:
		m.fail("The device did not uninstall the previous version: it remains in state 4 (installed) after the Uninstall request.")
	}
}

// addRemovals extends the update to remove every installed software package that the request does not list. If there
// are too many, it fails the job and returns false.
func (m machine) addRemovals(all readings) bool {
	l := m.list
	for _, r := range all {
		named := func(i item) bool { return i.kind != firmwareKind && i.Name == r.name }
		if !r.installed || r.name == "" || slices.ContainsFunc(l.items, named) {
			continue
		}
		if len(l.items) == maxItems {
			m.failList(campaign.NotReady, fmt.Sprintf("More than %d packages would be removed.", maxInventory))
			return false
		}
		l.items = append(l.items, item{Package: Package{Name: r.name}, kind: packageKind, remove: true})
	}
	l.only = false
	return true
}

// isMetBy reports whether the device's software is already as the item requests, so that nothing needs to be installed
// or removed.
func (i *item) isMetBy(all readings) bool {
	if i.remove {
		return !slices.ContainsFunc(all, i.isRemovableAt)
	}
	return !i.force && slices.ContainsFunc(all, func(r reading) bool {
		// An inactive package does not satisfy an item that has a URL, and is reinstalled.
		r.inactive = r.inactive && i.URL != ""
		return i.runsAt(r)
	})
}

// isRemovableAt reports whether the object instance r holds the package that item i should remove. A
// downloaded package must have the item's name. An installed package must also have the item's version, if
// the item specifies one.
func (i *item) isRemovableAt(r reading) bool {
	return r.name == i.Name && (r.state == stateDownloaded || r.installed && (i.Version == "" || r.version == i.Version))
}

func (i *item) runsAt(r reading) bool {
	return r.name == i.Name && r.version == i.Version && !r.inactive
}

// packageRuns reports whether an installed software package is active and has the expected version. If not, it tries to
// activate the package or fails the job.
func (m machine) packageRuns(r reading) bool {
	isUndone := func(i item) bool {
		return i.kind == packageKind && i.progress == changed && !i.remove && i.note == "" && !slices.ContainsFunc(r.all, i.runsAt)
	}
	switch undone := slices.IndexFunc(m.list.items, isUndone); {
	case !m.isActivated(r):
		// Even a package with the wrong version is activated. The old version is already gone, so the device would
		// otherwise run neither.
		m.activate()
	case !m.showsVersion():
	case undone >= 0:
		m.current().progress = changed
		m.list.items[undone].progress = open
		m.list.madeWay = false
		m.failItem(m.list.items[undone].Name, campaign.Rollback, "The device installed the package, but no longer runs it.")
	default:
		if i := m.current(); r.name != i.Name {
			i.note = fmt.Sprintf("Installed. The device reports the package under the name %q.", r.name)
		}
		return true
	}
	return false
}

// isActivated reports whether the device has answered the Activate request for a software package and shows the package
// as active.
func (m machine) isActivated(r reading) bool {
	accepted := m.refusal == coap.Empty || slices.Contains(needsNoActivation, m.refusal)
	// Activation State (/9/x/12) alone is not trusted, because Zephyr leaves it true when the old version is
	// uninstalled.
	return m.resets > 0 && accepted && !r.inactive
}

// needsNoActivation lists the error responses to Activate that do not fail an update. Some devices activate a
// package automatically and do not implement the Activate resource, so they return one of these codes.
var needsNoActivation = []coap.Code{coap.NotFound, coap.MethodNotAllowed, coap.NotImplemented}

// activate schedules an Activate request for the installed software package. It waits instead if the device may still
// be working on the previous request. The job fails when no attempts are left.
func (m machine) activate() {
	switch {
	case m.mayBeWorking(stepPatience):
		m.poll()
		m.waitFor("The device is activating the package.")
	case m.resets < m.maxTries(maxActivations):
		m.plan(Activate, 0)
	case m.refusal != coap.Empty:
		m.fail("The device installed the package, but did not activate it: "+
			"it responded with %s to an Execute of %s.", m.refusal, m.path(activateResource))
	default:
		m.fail("The device installed the package, but did not activate it.")
	}
}

const maxActivations = 3

// watchRemoval advances the removal of a software package, given the status r that the device reported. The removal
// succeeds once the package is gone. Until then, the job sends Uninstall requests and waits, up to a limit.
func (m machine) watchRemoval(r reading) {
	isGone := r.state == stateIdle && !m.current().isRemovableAt(r) || r.name != m.current().Name
	switch twin, hasTwin := r.all.find(m.current().isRemovableAt); {
	case m.Stage == Cancelled:
		m.plan(None, 0)
	case isGone && hasTwin && m.stopped:
		m.failFor(campaign.Withdrawn, "Cancelled. The device still has another package with the same name.")
	case isGone && hasTwin && m.list.losses >= maxRetries:
		m.fail("The package keeps reappearing in other instances on the device after it is removed.")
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
	case m.mayBeExecuting(stepPatience):
		m.awaitInstallation()
	case m.executes < m.maxTries(maxExecutes) && !m.stopped && !m.overdue:
		m.execute(r)
	case m.refusal != coap.Empty:
		m.fail("The device rejected the removal of the package: it responded with %s to an Execute of %s.", m.refusal, m.path(m.layout().cancel))
	default:
		m.fail("The device did not remove the package.")
	}
}
