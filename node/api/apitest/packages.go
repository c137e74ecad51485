package apitest

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

// FirmwarePackages implements api.Packages. It always returns an empty list.
func (b *Backend) FirmwarePackages(context.Context, string) (api.FirmwarePackages, error) {
	return api.FirmwarePackages{Packages: []api.FirmwarePackage{}}, nil
}

// FirmwarePackage implements api.Packages. It presents any managed object as a package with a
// single version.
func (b *Backend) FirmwarePackage(ctx context.Context, id ids.Object) (api.FirmwarePackage, error) {
	m, err := b.Object(ctx, id)
	version := api.FirmwareVersion{ID: id.String(), Version: "1.0", Created: m.Created, File: &api.FirmwareFile{ID: id.String()}}
	return api.FirmwarePackage{ID: id.String(), Name: m.Name, Versions: []api.FirmwareVersion{version}}, err
}

// UpdatesUsing implements api.Packages. It always returns an empty result, because the fake runs no updates.
func (b *Backend) UpdatesUsing(context.Context, ids.Object) (api.OpenUpdates, error) {
	return api.OpenUpdates{}, nil
}

// SoftwarePackages implements api.Packages. Like FirmwarePackages, it always returns an empty list.
func (b *Backend) SoftwarePackages(ctx context.Context, deviceType string) (api.FirmwarePackages, error) {
	return b.FirmwarePackages(ctx, deviceType)
}

// SoftwarePackage implements api.Packages. Like FirmwarePackage, it presents any managed object as
// a package with a single version.
func (b *Backend) SoftwarePackage(ctx context.Context, id ids.Object) (api.FirmwarePackage, error) {
	return b.FirmwarePackage(ctx, id)
}
