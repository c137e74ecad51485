package firmware

import (
	"cmp"
	"fmt"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/words"
)

// One object 5 may take several packages, such as an application and the firmware of a modem.
// /3/0/3 shows the version of one of them: of the last one whose update changed it.

// VersionText is a version as jobs compare it.
func VersionText(v lwm2m.Value) string { return text(v) }

// KnowsVersion reports whether the device showed a version before the update.
func (j *Job) KnowsVersion() bool { return j.versionBefore != "" }

// VersionPath is the resource from which the job reads the version.
func (j *Job) VersionPath() lwm2m.Path {
	if j.kind != firmwareKind && !j.surveys() {
		return j.path(j.layout().version)
	}
	return cmp.Or(j.VersionResource, pathVersion)
}

// isOtherPackage reports that the job reads /3/0/3, which is known to tell of another package.
func (j *Job) isOtherPackage(d *Device) bool {
	named := d != nil && d.firmwareName != "" && j.Package.Name != ""
	return named && j.VersionPath() == pathVersion && d.firmwareName != j.Package.Name
}

// mustShowVersion reports that an unchanged version means a failure, whatever the result is.
func (m machine) mustShowVersion() bool {
	follows := m.device.verifyVersion || m.device.InCampaign && !m.device.fixedVersion
	return m.VersionPath() != pathVersion || follows && !m.isOtherPackage(m.device)
}

// bootedOtherImage reports a device of a campaign that shows a third version, and either reports no
// success or has gone down where the package goes up. Otherwise the package may just be named differently.
func (m machine) bootedOtherImage(result int) bool {
	if m.kind != firmwareKind || !m.device.InCampaign || m.device.fixedVersion || !m.ChangedVersion() || strings.Contains(m.versionNow, m.Package.Version) {
		return false
	}
	down := words.CompareVersions(m.versionNow, m.versionBefore) < 0 && words.CompareVersions(m.Package.Version, m.versionBefore) > 0
	return down || result != resultInstalled
}

// RunningVersion is what the device runs after a success. isFirmware is false where the
// package is not the one that /3/0/3 tells of.
func (j *Job) RunningVersion(d *Device) (version string, isFirmware bool) {
	shown := j.ChangedVersion() || j.runsPackage() && !j.isOtherPackage(d)
	return cmp.Or(j.versionNow, j.Package.Version), j.kind == firmwareKind && j.VersionPath() == pathVersion && (shown || j.versionNow == "")
}

// versionRemark ends the verdict of a failure after which the device does not run its old version.
func (j *Job) versionRemark() string {
	if !j.ChangedVersion() {
		return ""
	}
	return fmt.Sprintf(" Yet its version has changed from %s to %s.", j.versionBefore, j.versionNow)
}

// successText has a remark where the version does not prove the update. d may be nil.
func (j *Job) successText(d *Device) string {
	unchanged := j.versionNow == j.versionBefore
	switch {
	case j.kind != firmwareKind:
		return "Installed."
	case j.versionNow == "":
		return fmt.Sprintf("Installed. The device reports no version (%s).", j.VersionPath())
	case unchanged && j.isOtherPackage(d):
		return fmt.Sprintf("Installed, says the device. Version %s is not verified: /3/0/3 shows %s, the version of %s.", j.Package.Version, j.versionNow, d.firmwareName)
	case j.runsPackage() && unchanged:
		return fmt.Sprintf("Installed %s again.", j.versionNow)
	case j.runsPackage() && j.VersionPath() != pathVersion:
		return fmt.Sprintf("Installed. The device reports %s in %s.", j.versionNow, j.VersionPath())
	case j.runsPackage() || j.Package.Version == "":
		return fmt.Sprintf("Installed. The device runs %s.", j.versionNow)
	case unchanged:
		return fmt.Sprintf("Installed, says the device. It still reports version %s; the package says %s.", j.versionNow, j.Package.Version)
	}
	return fmt.Sprintf("Installed. The device reports %s, but the package says %s.", j.versionNow, j.Package.Version)
}
