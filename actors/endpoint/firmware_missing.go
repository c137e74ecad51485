package endpoint

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/codec/format"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// An update can fail after the device has uninstalled the old version of a package. An alarm then says
// that the package is missing, until the device reports any version of it.

// missingPackageAlarm is the beginning of that alarm's type. The name of the package follows.
const missingPackageAlarm = "dormouse_SoftwareMissing_"

// raiseMissingPackage raises the alarm for the named package, unless the name is empty or the device's
// software list has the package.
func (e firmwareWork) raiseMissingPackage(now time.Time, name string, fx *Effects) {
	if name == "" || hasPackage(e.installedSoftware(), name) {
		return
	}
	text := fmt.Sprintf("The package %s is missing: an update uninstalled the previous version, "+
		"and ended before the device reported the new version. Start the update again.", name)
	e.recordAlarm(now, missingPackageAlarm+name, mapping.Alarm{Severity: "MAJOR", Status: "ACTIVE", Text: text, Lasting: true}, fx)
}

// followMissingPackages raises and clears the alarms after a change of the device's software list. The argument
// before is the previous list.
//
// A package that has left the list normally needs no alarm, because the update that uninstalls it raises one if
// it fails. But if a restore has ended that update, only this change shows that it has run after the backup.
// The package may then run in another instance, so the alarm waits for a Read of the instances that the device lists.
func (e firmwareWork) followMissingPackages(now time.Time, before []platform.InstalledSoftware, fx *Effects) {
	after := e.installedSoftware()
	for _, s := range after {
		if s.Type == platform.SoftwareOfPackage && !hasPackage(before, s.Name) && (e.hasAlarms() || holdsAlarms(e.Endpoint)) {
			e.recordAlarm(now, missingPackageAlarm+s.Name, mapping.Alarm{Status: series.Cleared.String()}, fx)
		}
	}
	isGone := func(name string) bool { return !hasPackage(after, name) }
	switch {
	case !e.hasDoubts() || !slices.ContainsFunc(e.reg().learned.doubted, isGone):
	case e.basics().readsBasics() && e.basics().hasBasic(basics[packagesIndex]):
		e.basics().planPackages()
	default:
		e.reportDoubtedPackages(now, fx)
	}
}

// reportDoubtedPackages raises the alarm for each doubted package that has left the software list, and ends the
// doubt about it. The caller must know all instances of object 9, or be unable to learn more about them.
func (e firmwareWork) reportDoubtedPackages(now time.Time, fx *Effects) {
	e.endDoubts(func(name string) bool {
		isGone := !hasPackage(e.installedSoftware(), name)
		if isGone {
			e.raiseMissingPackage(now, name, fx)
		}
		return isGone
	})
}

// doubtedPackages are the names of installed packages whose update a restore has ended. The update may have
// uninstalled them after the backup, so they are in doubt until the server has read the device's packages again.
type doubtedPackages []string

func (d doubtedPackages) append(dst []byte) []byte {
	for _, name := range d {
		dst = wire.AppendText(dst, name)
	}
	return dst
}

func parseDoubtedPackages(f *wire.Fields) (d doubtedPackages) {
	for f.Len() > 0 {
		d = append(d, f.Text())
	}
	return d
}

// doubtPackages records the installed packages that the given update commands would have replaced.
func (r *Registration) doubtPackages(updates []string) {
	installed := platform.InstalledSoftwareOf(storedFragments(r.Settings.Fragments).Get(platform.SoftwareListFragment))
	for _, text := range updates {
		lines, _ := command.ParseBlanked(text) // an error gives no lines
		for _, l := range lines {
			if l.Software == nil {
				continue
			}
			for _, i := range l.Software.Items {
				if !i.Deletes() && hasPackage(installed, i.Name) && !slices.Contains(r.learn().doubted, i.Name) {
					r.learned.doubted = append(r.learned.doubted, i.Name)
				}
			}
		}
	}
}

// hasDoubts reports whether any package is in doubt.
func (e firmwareWork) hasDoubts() bool {
	l := e.reg().learned
	return l != nil && len(l.doubted) > 0
}

// unclearInstances returns the instances of doubted packages for which a message shows neither that the package
// is there nor that it is gone. Such a package stays in the software list, and stays in doubt. values are the new
// values of the message, requested are the paths that were read, and isRead reports whether the message is the
// response to a Read of a whole instance.
func (e firmwareWork) unclearInstances(values []lwm2m.Node, requested []lwm2m.Path, isRead func(lwm2m.Path) bool,
) (unclear []lwm2m.Path) {
	if e.shard.Env.level() < format.Fifth || !e.hasDoubts() {
		return nil
	}
	for _, s := range e.installedSoftware() {
		instance, err := lwm2m.ParsePath(s.Path)
		if err != nil || s.Type != platform.SoftwareOfPackage || !slices.Contains(e.reg().learned.doubted, s.Name) {
			continue
		}
		if e.isUnclear(instance, values, requested, isRead(instance)) {
			unclear = append(unclear, instance)
		}
	}
	return unclear
}

// isUnclear reports whether a message refers to an instance of object 9, but does not show which package is installed
// there. isWhole is true if the whole instance was read. The other arguments are those of unclearInstances.
func (e firmwareWork) isUnclear(instance lwm2m.Path, values []lwm2m.Node, requested []lwm2m.Path, isWhole bool) bool {
	own := slices.DeleteFunc(slices.Clone(values), func(n lwm2m.Node) bool { return !instance.Contains(n.Path) })
	if len(own) == 0 { // if the instance was requested by itself, its part of a split Read got 4.04
		return slices.Contains(requested, instance) && !e.confirmsAbsence(instance)
	}
	return firmware.HidesPackage(own, isWhole)
}

// showsAllPackages reports whether the response to a Read shows the contents of every instance of object 9 that the
// device lists. The arguments are those of unclearInstances.
func (e firmwareWork) showsAllPackages(values []lwm2m.Node, requested []lwm2m.Path, isRead func(lwm2m.Path) bool) bool {
	packages := basics[packagesIndex]
	isUnknown := func(o link.Object) bool {
		return o.Path.IsInstance() && packages.Contains(o.Path) &&
			(!isRead(o.Path) || e.isUnclear(o.Path, values, requested, true))
	}
	isEmpty := !slices.ContainsFunc(values, func(n lwm2m.Node) bool { return packages.Contains(n.Path) })
	return !(isEmpty && slices.Contains(requested, packages)) && !slices.ContainsFunc(e.reg().Objects.Objects, isUnknown)
}

// confirmsAbsence reports whether a 4.04 response for an instance proves that the instance is gone. That is the case
// if the object list does not have the instance. If the list is as old as the backup, a second 4.04 is proof too. The
// first one has removed the instance's last known values.
func (e firmwareWork) confirmsAbsence(instance lwm2m.Path) bool {
	if !listed(&e.reg().Objects, instance) {
		return true
	}
	if !e.basics().isPlannedByRestore() || !e.readValues() {
		return false
	}
	for p := range e.values {
		if instance.Contains(p) {
			return false
		}
	}
	return true
}

// endDoubts forgets the doubted packages for which isSettled returns true.
func (e firmwareWork) endDoubts(isSettled func(name string) bool) {
	if l := e.reg().learned; l != nil && len(l.doubted) > 0 {
		l.doubted, e.saveRegistration = slices.DeleteFunc(slices.Clone(l.doubted), isSettled), true
	}
}

// confirmPackages ends the doubt about each package that is still in the software list after the response to a Read,
// if that response has values of the package's instance.
func (e firmwareWork) confirmPackages(values []lwm2m.Node) {
	e.endDoubts(func(name string) bool {
		return slices.ContainsFunc(e.installedSoftware(), func(s platform.InstalledSoftware) bool {
			return s.Name == name && slices.ContainsFunc(values, func(n lwm2m.Node) bool { return n.Path.Prefix(2).String() == s.Path })
		})
	})
}

// mayMissPackage reports whether a package is in doubt, or an alarm about a missing package is open or waits for the
// end of the device's maintenance.
func (e firmwareWork) mayMissPackage(fx *Effects) bool {
	if e.hasDoubts() {
		return true
	}
	isHeld := func(a mapping.Alarm) bool { return strings.HasPrefix(a.Type, missingPackageAlarm) }
	isOpen := func(a *series.Alarm) bool { return strings.HasPrefix(a.Type, missingPackageAlarm) }
	return holdsAlarms(e.Endpoint) && slices.ContainsFunc(e.reg().learned.heldAlarms, isHeld) ||
		slices.ContainsFunc(openAlarms(e.Endpoint, fx), isOpen)
}

// hasPackage reports whether the server has read a package with the given name from the device. Entries
// that an API client wrote into the list have no path, and do not count.
func hasPackage(list []platform.InstalledSoftware, name string) bool {
	return slices.ContainsFunc(list, func(s platform.InstalledSoftware) bool {
		return s.Type == platform.SoftwareOfPackage && s.Name == name && s.Path != ""
	})
}
