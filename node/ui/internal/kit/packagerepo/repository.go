package ui

import (
	"strings"

	"dormouse/codec/platform"
)

// repository is the firmware repository or the software repository. Both have the same pages.
type repository struct {
	Noun, Title              string // "firmware" and "Firmware"; the noun also begins the addresses of its pages
	packageType, versionType string
}

var (
	firmwareRepository = repository{"firmware", "Firmware", platform.PackageType, platform.VersionType}
	softwareRepository = repository{"software", "Software", platform.SoftwarePackageType, platform.SoftwareVersionType}
	repositories       = []repository{firmwareRepository, softwareRepository}
)

// repository returns the one to which the requested page belongs.
func (v *visit) repository() repository {
	if strings.HasPrefix(v.URL.Path, softwareRepository.Address()) {
		return softwareRepository
	}
	return firmwareRepository
}

// Address is that of the list of packages.
func (r repository) Address() string { return Root + r.Noun }

// IsFirmware reports whether this is the firmware repository. Only its versions can be counted among devices.
func (r repository) IsFirmware() bool { return r == firmwareRepository }

func (r repository) packageAddress(id string) string { return r.Address() + "/packages/" + id }

// listPackages returns all packages of a repository. Their versions lack File and Updates.
func (v *visit) listPackages(r repository) (*platform.FirmwarePackages, error) {
	if r.IsFirmware() {
		return v.api().FirmwarePackages(v.Context(), "")
	}
	return v.api().SoftwarePackages(v.Context(), "")
}

// requestedPackage returns the package that the URL names, in full.
func (v *visit) requestedPackage() (*platform.FirmwarePackage, error) {
	if v.repository().IsFirmware() {
		return v.api().FirmwarePackage(v.Context(), v.PathValue("package"))
	}
	return v.api().SoftwarePackage(v.Context(), v.PathValue("package"))
}
