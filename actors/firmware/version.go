package firmware

import (
	"cmp"
	"fmt"
	"strings"

	"dormouse/actors/campaign"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
)

// A device's object 5 may accept several different packages, such as an application and modem firmware.
// /3/0/3 shows the version of only one of them, which is taken to be the last package whose update
// changed that resource.

// VersionText returns the value of a version resource in the normalized form in which jobs compare
// versions.
func VersionText(v lwm2m.Value) string { return text(v) }

// KnowsVersion reports whether the device showed a version before the update.
func (j *Job) KnowsVersion() bool { return j.versionBefore != "" }

// VersionPath returns the path of the resource from which the job reads the installed version.
func (j *Job) VersionPath() lwm2m.Path {
	if j.kind != firmwareKind && !j.surveys() {
		return j.path(j.layout().version)
	}
	return cmp.Or(j.VersionResource, pathVersion)
}

// isOtherPackage reports whether the version that the job reads from the device belongs to a different package than the
// one being installed. For example, /3/0/3 may show the application's version during a modem update. d may be nil.
func (j *Job) isOtherPackage(d *Device) bool {
	named := d != nil && d.firmwareName != "" && j.Package.Name != ""
	return named && j.VersionPath() == pathVersion && d.firmwareName != j.Package.Name
}

// mustShowVersion reports whether the update succeeds only if the device reports the package's version. That is the
// rule, unless /3/0/3 says nothing about the package: either the operator has declared so, or the resource continues to
// show the version of another package. That version must not be older than the package's, because a device that has failed
// to install a renamed package would report the same.
func (m machine) mustShowVersion() bool {
	showsOtherPackage := m.isOtherPackage(m.device) && !m.ChangedVersion() && !search.IsOlderVersion(m.versionNow, m.Package.Version)
	isUnrelated := m.device.fixedVersion || showsOtherPackage
	return m.Package.Version != "" && (m.VersionPath() != pathVersion || !isUnrelated)
}

// showsPackage reports whether the device reports the package's version. The version of firmware may be decorated, as
// in "meter-v2.0". A suffix is accepted only in a new version, because a device that stays on 2.0-hotfix has not
// installed 2.0.
func (j *Job) showsPackage() bool {
	if j.versionNow != "" && search.TrimZeroParts(j.versionNow) == search.TrimZeroParts(j.Package.Version) {
		return true
	}
	version := strings.TrimLeft(j.Package.Version, "vV")
	endsWithVersion := strings.HasSuffix(strings.TrimRight(j.versionNow, ".0"), strings.TrimRight(version, ".0"))
	keepsSuffix := j.versionNow == j.versionBefore && !endsWithVersion
	return j.kind == firmwareKind && !keepsSuffix && search.ShowsVersion(j.versionNow, j.Package.Version)
}

// showsOtherVersion reports whether the device reports a version that rules out the success of the update.
func (m machine) showsOtherVersion() bool {
	return m.mustShowVersion() && m.versionNow != "" && !m.showsPackage()
}

// bootedOtherImage reports whether the device runs firmware that is neither its old version nor the requested one.
func (m machine) bootedOtherImage() bool {
	return m.kind == firmwareKind && m.ChangedVersion() && m.showsOtherVersion()
}

// failForOtherImage fails a job for which bootedOtherImage is true.
func (m machine) failForOtherImage() {
	cause := campaign.WrongVersion
	if search.IsOlderVersion(m.versionNow, m.versionBefore) {
		cause = campaign.Rollback
	}
	m.failFor(cause, "After the installation, the device reports version %s.%s", m.versionNow, m.versionAdvice())
}

// versionAdvice returns the sentences to append to the message of a firmware update that fails because the device does
// not report the package's version.
func (m machine) versionAdvice() string {
	if m.kind != firmwareKind || !m.mustShowVersion() {
		return ""
	}
	advice := fmt.Sprintf(" The package has version %s. If the device did install it, correct the package's version or its versionResource", m.Package.Version)
	if m.VersionPath() != pathVersion {
		return advice + "."
	}
	return advice + ", or set " + VerifyVersionSetting + " to false."
}

// hasRolledBack reports whether the device has left the installed version for its previous one, an older one, or any
// other that rules out a success.
func (m machine) hasRolledBack() bool {
	hasLeft := m.versionNow != "" && m.versionNow != m.versionInstalled
	wentBack := m.versionNow == m.versionBefore || search.IsOlderVersion(m.versionNow, m.versionInstalled)
	return hasLeft && (wentBack || m.showsOtherVersion())
}

// RunningVersion returns the version that the device runs after a successful update. It also reports whether this is
// the version of the main firmware (/3/0/3), rather than of another package such as modem firmware.
func (j *Job) RunningVersion(d *Device) (version string, isFirmware bool) {
	shown := j.ChangedVersion() || j.showsPackage() && !j.isOtherPackage(d)
	return cmp.Or(j.versionNow, j.Package.Version), j.kind == firmwareKind && j.VersionPath() == pathVersion && (shown || j.versionNow == "")
}

// versionRemark returns a sentence to append to a failure message if the device's version has changed
// despite the failure, and "" otherwise.
func (j *Job) versionRemark() string {
	if !j.ChangedVersion() {
		return ""
	}
	return fmt.Sprintf(" However, the device's version has changed from %s to %s.", j.versionBefore, j.versionNow)
}

// successText returns the message for a successful update. It includes a caveat if the reported version
// does not confirm the update. d may be nil.
func (j *Job) successText(d *Device) string {
	unchanged := j.versionNow == j.versionBefore
	switch {
	case j.kind != firmwareKind:
		return "Installed."
	case j.versionNow == "":
		return fmt.Sprintf("Installed. The device reports no version (%s).", j.VersionPath())
	case unchanged && j.isOtherPackage(d):
		return fmt.Sprintf("Installed, according to the device. Version %s could not be verified, "+
			"because /3/0/3 contains %s, the version of %s.", j.Package.Version, j.versionNow, d.firmwareName)
	case j.showsPackage() && unchanged:
		return fmt.Sprintf("Installed %s again.", j.versionNow)
	case j.showsPackage() && j.VersionPath() != pathVersion:
		return fmt.Sprintf("Installed. The device reports %s in %s.", j.versionNow, j.VersionPath())
	case j.showsPackage() || j.Package.Version == "":
		return fmt.Sprintf("Installed. The device runs %s.", j.versionNow)
	case unchanged:
		return fmt.Sprintf("Installed, according to the device. However, it still reports version %s, "+
			"and the package has version %s.", j.versionNow, j.Package.Version)
	}
	return fmt.Sprintf("Installed. The device reports version %s, but the package has version %s.", j.versionNow, j.Package.Version)
}
