package platform

import (
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
)

// The firmware repository is plain managed objects: a package has its versions as child
// additions, and a version has its file as one.
const (
	PackageType = "c8y_Firmware"
	VersionType = "c8y_FirmwareBinary"
)

// The software repository is the same with other types. It holds components and packages.
const (
	SoftwarePackageType = "c8y_Software"
	SoftwareVersionType = "c8y_SoftwareBinary"
)

// PackagesPath shows the firmware repository in one piece.
const PackagesPath = "/service/lwm2m-agent/firmware"

// SoftwarePath shows the software repository in the same way.
const SoftwarePath = "/service/lwm2m-agent/software"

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

// FirmwareVersion is what an update installs.
type FirmwareVersion struct {
	ID              string        `json:"id"` // the ID of the package, if that holds the version itself
	Version         string        `json:"version"`
	URL             string        `json:"url"`
	Dependency      string        `json:"dependency,omitempty"`      // for a patch, the version that it applies to
	VersionResource string        `json:"versionResource,omitempty"` // the resource in which a device reports this version; "" means /3/0/3
	Created         time.Time     `json:"creationTime"`
	File            *FirmwareFile `json:"file,omitempty"`    // nil if the URL leads to another server
	Updates         int64         `json:"updates,omitempty"` // the number of updates that run or that a bulk operation plans
}

// FirmwareFile is the file of a version.
type FirmwareFile struct {
	ID      string `json:"id"`
	Size    int64  `json:"size"`
	SHA256  string `json:"sha256,omitempty"` // hex; a file of format level 1 gets it with its first update
	Missing bool   `json:"missing,omitempty"`
}

// BinaryOfURL returns the file of the inventory that a URL names. The host does not count:
// the URL has whatever name the uploader called a node by.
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
