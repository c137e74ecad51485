package client

import (
	"context"
	"net/http"
	"time"
)

const packagesPath = "/service/lwm2m-agent/firmware"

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

// FirmwarePackages lists the packages that fit a type of device, or all packages for "". The
// versions lack File and Updates. To install one, set Firmware in a [Request].
func (c *Client) FirmwarePackages(ctx context.Context, deviceType string) (*FirmwarePackages, error) {
	list := new(FirmwarePackages)
	if err := c.Get(ctx, packagesPath, queryOf(map[string]string{"deviceType": deviceType}), list); err != nil {
		return nil, err
	}
	return list, nil
}

// FirmwarePackage reads a package by its ID, with the file and the running updates of each version.
func (c *Client) FirmwarePackage(ctx context.Context, id string) (*FirmwarePackage, error) {
	return call[FirmwarePackage](ctx, c, http.MethodGet, itemPath(packagesPath, id), "", nil)
}
