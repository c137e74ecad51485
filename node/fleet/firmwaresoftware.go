package fleet

import (
	"context"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// repository is that of firmware, or that of software.
type repository struct{ packageType, noun string }

var (
	firmwareRepository = repository{platform.PackageType, "firmware"}
	softwareRepository = repository{platform.SoftwarePackageType, "software"}
)

var _ backend.Software = (*Fleet)(nil)

// SoftwarePackages implements backend.Software.
func (f *Fleet) SoftwarePackages(ctx context.Context, deviceType string) (backend.FirmwarePackages, error) {
	return f.readRepository(ctx, softwareRepository, deviceType)
}

// SoftwarePackage implements backend.Software.
func (f *Fleet) SoftwarePackage(ctx context.Context, id ids.Object) (backend.FirmwarePackage, error) {
	return f.describePackage(ctx, softwareRepository, id)
}

// needsNoURL reports a device with a URL of its own for firmware, or one that has the software already.
// A whole wanted list names that, too, wherever it came from.
func (r repository) needsNoURL(device *platform.ManagedObject, u *platform.FirmwareUpdate) bool {
	if r == firmwareRepository {
		own, _ := device.Fragments.Text("fwUpdateURL")
		return own != ""
	}
	installed := platform.InstalledSoftwareOf(device.Fragments.Get(platform.SoftwareListFragment))
	return !u.Force && slices.ContainsFunc(installed, func(s platform.InstalledSoftware) bool {
		return s.Name == u.Name && s.Version == platform.PlainVersion(u.Version)
	})
}

// completeSoftware does for each item of a list what completeFirmware does for an update.
func (f *Fleet) completeSoftware(ctx context.Context, device ids.Object, list *platform.SoftwareUpdate, pin bool) error {
	if err := format.Require(f.env.FormatLevel(), format.Fourth, "update components and software"); err != nil {
		return err
	}
	for n, item := range list.Items {
		if item.Deletes() {
			continue
		}
		u, r := item.Update(), softwareRepository
		if item.Type == platform.SoftwareOfFirmware {
			r = firmwareRepository
		}
		if err := f.checkPackage(ctx, r, device, &u, pin); err != nil {
			return err
		}
		list.Items[n].URL, list.Items[n].VersionResource = u.URL, u.VersionResource
	}
	if err := list.Check(); err != nil { // it has grown
		return backend.Refuse(backend.ErrUnprocessable, "The list of software with its URLs: %v.", err)
	}
	return nil
}
