package backendtest

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/backend"
)

// FirmwarePackages implements backend.Packages. It always returns an empty list.
func (b *Backend) FirmwarePackages(context.Context, string) (backend.FirmwarePackages, error) {
	return backend.FirmwarePackages{Packages: []backend.FirmwarePackage{}}, nil
}

// FirmwarePackage implements backend.Packages. It presents any managed object as a package with a
// single version.
func (b *Backend) FirmwarePackage(ctx context.Context, id ids.Object) (backend.FirmwarePackage, error) {
	m, err := b.Object(ctx, id)
	version := backend.FirmwareVersion{ID: id.String(), Version: "1.0", Created: m.Created, File: &backend.FirmwareFile{ID: id.String()}}
	return backend.FirmwarePackage{ID: id.String(), Name: m.Name, Versions: []backend.FirmwareVersion{version}}, err
}

// UpdatesUsing implements backend.Packages. It always returns an empty result, because the fake runs no updates.
func (b *Backend) UpdatesUsing(context.Context, ids.Object) (backend.OpenUpdates, error) {
	return backend.OpenUpdates{}, nil
}

// SoftwarePackages implements backend.Packages. Like FirmwarePackages, it always returns an empty list.
func (b *Backend) SoftwarePackages(ctx context.Context, deviceType string) (backend.FirmwarePackages, error) {
	return b.FirmwarePackages(ctx, deviceType)
}

// SoftwarePackage implements backend.Packages. Like FirmwarePackage, it presents any managed object as
// a package with a single version.
func (b *Backend) SoftwarePackage(ctx context.Context, id ids.Object) (backend.FirmwarePackage, error) {
	return b.FirmwarePackage(ctx, id)
}
