package updates

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// repository identifies the firmware or the software repository by the managed object type of its
// packages and by the noun that messages use for it.
type repository struct{ packageType, noun string }

var (
	firmwareRepository = repository{platform.PackageType, "firmware"}
	softwareRepository = repository{platform.SoftwarePackageType, "software"}
)

// SoftwarePackages implements api.Packages.
func (s *Service) SoftwarePackages(ctx context.Context, deviceType string) (api.FirmwarePackages, error) {
	return s.readRepository(ctx, softwareRepository, deviceType)
}

// SoftwarePackage implements api.Packages.
func (s *Service) SoftwarePackage(ctx context.Context, id ids.Object) (api.FirmwarePackage, error) {
	return s.describePackage(ctx, softwareRepository, id)
}

// needsNoURL reports whether the update u is valid without a package URL. A firmware update needs none if the
// device has its own fwUpdateURL setting. A software update needs none if that version is already installed
// and the update is not forced. This exception lets a request list all of a device's software, including
// installed packages that are not in the repository.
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

// completeSoftware validates each item to install in a software update. Like [Service.Complete], it
// fills in the item's package URL and the LwM2M resource that reports the installed version.
func (s *Service) completeSoftware(ctx context.Context, device ids.Object, list *platform.SoftwareUpdate, pin bool) error {
	for n, item := range list.Items {
		if item.Deletes() {
			continue
		}
		u := item.Update()
		r := softwareRepository
		if item.Type == platform.SoftwareOfFirmware {
			r = firmwareRepository
		}
		if err := s.checkPackage(ctx, r, device, &u, pin); err != nil {
			return err
		}
		list.Items[n].URL = u.URL
		list.Items[n].VersionResource = u.VersionResource
	}
	if err := list.Check(); err != nil { // the added URLs may have made the list too long
		return api.Refuse(api.ErrUnprocessable, "The software list is not valid after adding the URLs from the repository: %v.", err)
	}
	return nil
}
