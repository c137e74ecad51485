package installed

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// An update can fail after the device has uninstalled the old version of a package. An alarm then says that the package
// is missing, until the device reports any version of it.

// missingPackageAlarm is the beginning of that alarm's type. The name of the package follows.
const missingPackageAlarm = "dormouse_SoftwareMissing_"

// RaiseMissingPackage raises the alarm for the named package, unless the name is empty or the device's software list
// has the package.
func (t Tracker) RaiseMissingPackage(now time.Time, name string, fx *agenda.Effects) {
	if name == "" || hasPackage(t.software(), name) {
		return
	}
	text := fmt.Sprintf("The package %s is missing: an update uninstalled the previous version, "+
		"and ended before the device reported the new version. Start the update again.", name)
	alarm := devicetype.MappedAlarm{Severity: "MAJOR", Status: "ACTIVE", Text: text, Lasting: true}
	t.host.RecordAlarm(now, missingPackageAlarm+name, alarm, fx)
}

// followMissingPackages raises and clears the alarms after a change of the device's software list. The argument before
// is the previous list.
//
// A package that has left the list normally needs no alarm, because the update that uninstalls it raises one if it
// fails. But if a restore has ended that update, only this change shows that it has run after the backup. The package
// may then run in another instance, so the alarm waits for a Read of the instances that the device lists.
func (t Tracker) followMissingPackages(now time.Time, before []platform.InstalledSoftware, fx *agenda.Effects) {
	after := t.software()
	for _, s := range after {
		if s.Type == platform.SoftwareOfPackage && !hasPackage(before, s.Name) && t.host.MayHaveAlarms() {
			t.host.RecordAlarm(now, missingPackageAlarm+s.Name, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
		}
	}
	isGone := func(name string) bool { return !hasPackage(after, name) }
	if !slices.ContainsFunc(t.host.Device().Doubts, isGone) {
		return
	}
	isPlanned := t.host.PlanPackagesRead()
	if !isPlanned {
		t.ReportDoubtedPackages(now, fx)
	}
}

// ReportDoubtedPackages raises the alarm for each doubted package that has left the software list, and ends the doubt
// about it. The caller must know all instances of object 9, or be unable to learn more about them.
func (t Tracker) ReportDoubtedPackages(now time.Time, fx *agenda.Effects) {
	t.endDoubts(func(name string) bool {
		isGone := !hasPackage(t.software(), name)
		if isGone {
			t.RaiseMissingPackage(now, name, fx)
		}
		return isGone
	})
}

// MayMissPackage reports whether a package is in doubt, or an alarm about a missing package is open or waits for the
// end of the device's maintenance.
func (t Tracker) MayMissPackage(fx *agenda.Effects) bool {
	return t.HasDoubts() || t.host.HasAlarm(missingPackageAlarm, fx)
}
