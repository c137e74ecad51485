package firmware

import (
	"cmp"
	"fmt"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/words"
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

// mustShowVersion reports whether the update counts as successful only if the device reports a new version. If so, a
// success code from the device is not enough.
func (m machine) mustShowVersion() bool {
	// A resource other than /3/0/3 must always show the new version. /3/0/3 must show it if fwUpdateVerifyVersion is
	// true, or by default in a campaign or if it is older than the package, unless it shows the version of another package.
	byDefault := m.device.InCampaign || words.IsOlderVersion(m.versionNow, m.Package.Version)
	follows := m.device.verifyVersion || byDefault && !m.device.fixedVersion
	return m.VersionPath() != pathVersion || follows && !m.isOtherPackage(m.device)
}

// bootedOtherImage reports whether the device appears to have booted firmware that is neither its old version nor the
// requested one.
func (m machine) bootedOtherImage(result int) bool {
	if m.kind != firmwareKind || m.device.fixedVersion || !m.ChangedVersion() || m.Package.Version == "" {
		return false
	}
	if words.IsOlderVersion(m.versionNow, m.Package.Version) {
		return true
	}
	// Any other unexpected version proves little, because the package may name its version differently. The version must
	// also have gone down during an upgrade, or the device must not report success.
	down := words.CompareVersions(m.versionNow, m.versionBefore) < 0 && words.CompareVersions(m.Package.Version, m.versionBefore) > 0
	return !strings.Contains(m.versionNow, m.Package.Version) && (down && m.device.InCampaign || result != resultInstalled)
}

// hasRolledBack reports whether the device has left the installed version for its previous or an older one.
func (j *Job) hasRolledBack() bool {
	hasLeft := j.versionNow != "" && j.versionNow != j.versionInstalled
	return hasLeft && (j.versionNow == j.versionBefore || words.IsOlderVersion(j.versionNow, j.versionInstalled))
}

// RunningVersion returns the version that the device runs after a successful update. It also reports whether this is
// the version of the main firmware (/3/0/3), rather than of another package such as modem firmware.
func (j *Job) RunningVersion(d *Device) (version string, isFirmware bool) {
	shown := j.ChangedVersion() || j.runsPackage() && !j.isOtherPackage(d)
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
	case j.runsPackage() && unchanged:
		return fmt.Sprintf("Installed %s again.", j.versionNow)
	case j.runsPackage() && j.VersionPath() != pathVersion:
		return fmt.Sprintf("Installed. The device reports %s in %s.", j.versionNow, j.VersionPath())
	case j.runsPackage() || j.Package.Version == "":
		return fmt.Sprintf("Installed. The device runs %s.", j.versionNow)
	case unchanged:
		return fmt.Sprintf("Installed, according to the device. However, it still reports version %s, "+
			"and the package has version %s.", j.versionNow, j.Package.Version)
	}
	return fmt.Sprintf("Installed. The device reports version %s, but the package has version %s.", j.versionNow, j.Package.Version)
}
