package platform

import (
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// The managed object types of the firmware repository. The repository consists of ordinary managed
// objects: versions are child additions of their package, and a file is a child addition of its
// version.
const (
	PackageType = "c8y_Firmware"
	VersionType = "c8y_FirmwareBinary"
)

// The managed object types of the software repository, which has the same structure as the firmware
// repository and holds components and packages.
const (
	SoftwarePackageType = "c8y_Software"
	SoftwareVersionType = "c8y_SoftwareBinary"
)

// PackagesPath is the API path that returns the whole firmware repository in one response.
const PackagesPath = "/service/lwm2m-agent/firmware"

// SoftwarePath is the API path that returns the whole software repository in one response.
const SoftwarePath = "/service/lwm2m-agent/software"

// PackageFilter is the fragment c8y_Filter of a package's managed object.
type PackageFilter struct {
	DeviceType string `json:"type"` // see FirmwarePackage.DeviceType
}

// VersionFragment is the fragment c8y_Firmware or c8y_Software of a version's managed object.
type VersionFragment struct {
	URL             string `json:"url"`
	Version         string `json:"version"`
	VersionResource string `json:"versionResource,omitempty"`
}

// FirmwarePackages lists the firmware repository. Truncated is set if the list is incomplete.
type FirmwarePackages struct {
	Packages  []FirmwarePackage `json:"packages"`
	Truncated bool              `json:"truncated,omitempty"`
}

// A FirmwarePackage is a named firmware with its versions, newest first.
type FirmwarePackage struct {
	ID          string            `json:"id"`
	Name        string            `json:"name"`
	Description string            `json:"description,omitempty"`
	DeviceType  string            `json:"deviceType,omitempty"` // "" and c8y_lwm2m fit all
	Versions    []FirmwareVersion `json:"versions"`
	Truncated   bool              `json:"truncated,omitempty"`
}

// FirmwareVersion is one installable version of a FirmwarePackage.
type FirmwareVersion struct {
	ID              string        `json:"id"` // equals the package's ID if the package object itself holds the version
	Version         string        `json:"version"`
	URL             string        `json:"url"`
	Dependency      string        `json:"dependency,omitempty"`      // for a patch, the version that it applies to
	VersionResource string        `json:"versionResource,omitempty"` // the resource in which a device reports this version; "" means /3/0/3
	Created         time.Time     `json:"creationTime"`
	File            *FirmwareFile `json:"file,omitempty"`    // nil if the URL leads to another server
	Updates         int64         `json:"updates,omitempty"` // the number of updates to this version that are running or planned by a bulk operation
}

// FirmwareFile describes the stored file of a FirmwareVersion.
type FirmwareFile struct {
	ID      string `json:"id"`
	Size    int64  `json:"size"`
	SHA256  string `json:"sha256,omitempty"` // hexadecimal; for a file stored at format level 1, computed by the first update that uses it
	Missing bool   `json:"missing,omitempty"`
}

// BinaryOfURL returns the ID of the inventory file that a URL refers to, or false if the URL does not
// refer to one. It ignores the host, because the URL contains whichever node name the uploader happened
// to use.
func BinaryOfURL(address string) (ids.Object, bool) {
	u, err := url.Parse(strings.TrimSpace(address))
	if err != nil {
		return 0, false
	}
	for _, collection := range []string{BinariesPath, ObjectsPath} {
		if _, id, found := strings.Cut(u.Path, collection+"/"); found {
			o, err := ids.ParseObject(strings.TrimSuffix(id, "/"))
			return o, err == nil
		}
	}
	return 0, false
}
