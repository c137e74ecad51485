package backend

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// PackagesPath shows the firmware repository in one piece.
const PackagesPath = platform.PackagesPath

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

// Software is Packages for the software repository, which holds components and packages.
type Software interface {
	SoftwarePackages(ctx context.Context, deviceType string) (FirmwarePackages, error)
	SoftwarePackage(ctx context.Context, id ids.Object) (FirmwarePackage, error)
}

// The types of the repository are in package platform, where the client finds them too.
type (
	FirmwarePackages = platform.FirmwarePackages
	FirmwarePackage  = platform.FirmwarePackage
	FirmwareVersion  = platform.FirmwareVersion
	FirmwareFile     = platform.FirmwareFile
)
