package campaignview

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// Repository is the firmware repository or the software repository. Both have the same pages.
type Repository struct {
	Noun, Title              string // "firmware" and "Firmware"; the noun also begins the addresses of its pages
	PackageType, VersionType string
}

var (
	// Firmware is the repository of firmware images.
	Firmware = Repository{"firmware", "Firmware", platform.PackageType, platform.VersionType}
	// Software is the repository of software components and packages.
	Software = Repository{"software", "Software", platform.SoftwarePackageType, platform.SoftwareVersionType}
	// Repositories lists both repositories.
	Repositories = []Repository{Firmware, Software}
)

// RequestedRepository returns the repository to which the requested page belongs.
func RequestedRepository(v *web.Visit) Repository {
	if strings.HasPrefix(v.URL.Path, Software.Address()) {
		return Software
	}
	return Firmware
}

// Address returns the URL of the repository's list of packages.
func (r Repository) Address() string { return web.Root + r.Noun }

// IsFirmware reports whether this is the firmware repository. Devices can be counted by installed version
// only for firmware.
func (r Repository) IsFirmware() bool { return r == Firmware }

// PackageAddress returns the URL of a package's page.
func (r Repository) PackageAddress(id string) string { return r.Address() + "/packages/" + id }

// ListPackages returns all packages of a repository. The fields File and Updates of their versions are not
// set.
func ListPackages(v *web.Visit, r Repository) (*platform.FirmwarePackages, error) {
	if r.IsFirmware() {
		return v.API().FirmwarePackages(v.Context(), "")
	}
	return v.API().SoftwarePackages(v.Context(), "")
}

// RequestedPackage returns the package that the URL names, with all details of its versions.
func RequestedPackage(v *web.Visit) (*platform.FirmwarePackage, error) {
	if RequestedRepository(v).IsFirmware() {
		return v.API().FirmwarePackage(v.Context(), v.PathValue("package"))
	}
	return v.API().SoftwarePackage(v.Context(), v.PathValue("package"))
}
