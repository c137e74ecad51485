package backend

import (
	"context"
	"time"

	"dormouse/codec/ids"
)

// PackagesPath shows the firmware repository in one piece.
const PackagesPath = "/service/lwm2m-agent/firmware"

// Packages reads the firmware repository of a tenant. It is changed through the inventory.
type Packages interface {
	// FirmwarePackages lists by name those that fit a type of device, or for "" all. Their
	// versions lack File and Updates.
	FirmwarePackages(ctx context.Context, deviceType string) (FirmwarePackages, error)
	// FirmwarePackage shows one in full; ErrNotFound where the object is none.
	FirmwarePackage(ctx context.Context, id ids.Object) (FirmwarePackage, error)
	// UpdatesUsing counts the updates under way with a package, a version or a file; 0 for
	// any other object.
	UpdatesUsing(ctx context.Context, id ids.Object) (int64, error)
}

// FirmwarePackages is the repository. Truncated says that it has more than are listed.
type FirmwarePackages struct {
	Packages  []FirmwarePackage `json:"packages"`
	Truncated bool              `json:"truncated,omitempty"`
}

// FirmwarePackage is a firmware with its versions, the one that was added last first.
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
	ID              string        `json:"id"` // that of the package where it carries the version itself
	Version         string        `json:"version"`
	URL             string        `json:"url"`
	Dependency      string        `json:"dependency,omitempty"`      // of a patch: the version that it applies to
	VersionResource string        `json:"versionResource,omitempty"` // that shows this version on a device; "": /3/0/3
	Created         time.Time     `json:"creationTime"`
	File            *FirmwareFile `json:"file,omitempty"`    // nil: the URL leads elsewhere
	Updates         int64         `json:"updates,omitempty"` // under way, or planned by a bulk operation
}

// FirmwareFile is the file of a version.
type FirmwareFile struct {
	ID      string `json:"id"`
	Size    int64  `json:"size"`
	SHA256  string `json:"sha256,omitempty"` // hex; a file of format level 1 gets it with its first update
	Missing bool   `json:"missing,omitempty"`
}
