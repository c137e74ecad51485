package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/codec/series"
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
	if !e.at.Unread { // the next Register reads the packages again, because someone may repair the device on site
		e.reg().Looked, e.saveRegistration = now.Add(-basicsFor), true
	}
}

// followMissingPackages raises and clears the alarms after a change of the device's software list. The argument
// before is the previous list.
//
// A package that has left the list normally needs no alarm, because the update that uninstalls it raises one if
// it fails. But if a restore has ended that update, only this change shows that it has run after the backup.
func (e firmwareWork) followMissingPackages(now time.Time, before []platform.InstalledSoftware, fx *Effects) {
	after := e.installedSoftware()
	for _, s := range after {
		if s.Type == platform.SoftwareOfPackage && !hasPackage(before, s.Name) && (e.hasAlarms() || holdsAlarms(e.Endpoint)) {
			e.recordAlarm(now, missingPackageAlarm+s.Name, mapping.Alarm{Status: series.Cleared.String()}, fx)
		}
	}
	for _, s := range before {
		if hasPackage(before, s.Name) && !hasPackage(after, s.Name) && e.wasUpdateEndedByRestore(s.Name, fx) {
			e.raiseMissingPackage(now, s.Name, fx)
		}
	}
}

// hasPackage reports whether the server has read a package with the given name from the device. Entries
// that an API client wrote into the list have no path, and do not count.
func hasPackage(list []platform.InstalledSoftware, name string) bool {
	return slices.ContainsFunc(list, func(s platform.InstalledSoftware) bool {
		return s.Type == platform.SoftwareOfPackage && s.Name == name && s.Path != ""
	})
}
