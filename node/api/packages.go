package api

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// PackagesPath is the API path that returns the whole firmware repository in one response.
const PackagesPath = platform.PackagesPath

// Packages reads the firmware repository and the software repository of a tenant. Changes to the repositories
// are made through the inventory API.
type Packages interface {
	// FirmwarePackages lists the packages for a device type, ordered by name. An empty deviceType
	// selects all packages. The fields File and Updates of the versions are not set.
	FirmwarePackages(ctx context.Context, deviceType string) (FirmwarePackages, error)
	// FirmwarePackage returns one package with all details. It returns ErrNotFound if the managed
	// object is not a firmware package.
	FirmwarePackage(ctx context.Context, id ids.Object) (FirmwarePackage, error)
	// SoftwarePackages and SoftwarePackage do the same for the software repository, which holds components and
	// software packages.
	SoftwarePackages(ctx context.Context, deviceType string) (FirmwarePackages, error)
	SoftwarePackage(ctx context.Context, id ids.Object) (FirmwarePackage, error)
	// ReviewInstallation returns an effect if an operation prototype installs a file that has been deleted from the repository. The
	// server retains such an image, so a retry or a draft could otherwise install a release that has been withdrawn.
	ReviewInstallation(prototype []byte) ([]platform.Effect, error)
	// UpdatesUsing returns the updates that would still install the package, version or file with the given ID, and that
	// can be stopped. The result is empty for any other managed object.
	UpdatesUsing(ctx context.Context, id ids.Object) (OpenUpdates, error)
}

// StopUpdates is the code that confirms that the deletion of a package stops the updates which use it.
const StopUpdates = "stop-updates"

// OpenUpdates lists what still installs a package.
type OpenUpdates struct {
	Jobs       []int64         `json:"bulkOperations,omitempty"` // bulk operations and campaigns
	Operations []ids.Operation `json:"operations,omitempty"`     // updates of single devices that belong to no job
}

// The repository's types are defined in package platform, so that the API client can use them too.
type (
	FirmwarePackages = platform.FirmwarePackages
	FirmwarePackage  = platform.FirmwarePackage
	FirmwareVersion  = platform.FirmwareVersion
	FirmwareFile     = platform.FirmwareFile
)
