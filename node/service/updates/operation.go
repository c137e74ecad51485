package updates

import (
	"context"
	"errors"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// Complete validates each firmware update in a new operation, and fills in missing URLs from the
// firmware repository. If the operation consists of a single update, it also sets the JSON field c8y_Firmware
// or dormouse_Software. If pin is true, the URL of an uploaded file gets the digest of the file's current
// content, so that replacing the file does not affect the update.
func (s *Service) Complete(ctx context.Context, n platform.NewOperation, pin bool) (platform.NewOperation, error) {
	if !command.MentionsUpdate(n.Text) {
		return n, nil
	}
	lines, err := command.Parse(n.Text)
	if err != nil {
		return n, nil // the endpoint reports the syntax error
	}
	texts := strings.Split(n.Text, "\n")
	for _, line := range lines {
		if line.Firmware == nil {
			continue
		}
		n.Fragments = n.Fragments.Without(platform.FirmwareStatusFragment) // a copied operation still has its old status
		if line.Software != nil {
			if err := s.completeSoftware(ctx, n.Device, line.Software, pin); err != nil {
				return n, err
			}
			texts[line.Number-1] = line.Software.Command()
			continue
		}
		if len(lines) == 1 {
			line.Firmware.VersionResource = platform.VersionResourceOf(n.Fragments)
		}
		if err := s.checkPackage(ctx, firmwareRepository, n.Device, line.Firmware, pin); err != nil {
			return n, err
		}
		texts[line.Number-1] = line.Firmware.Command()
	}
	n.Text = strings.Join(texts, "\n")
	if len(lines) == 1 && lines[0].Software != nil {
		n.Fragments = n.Fragments.With(platform.SoftwareFragment, lines[0].Software.JSON())
	} else if len(lines) == 1 && lines[0].Firmware != nil {
		given, _ := platform.ParseFragments(n.Fragments.Get(platform.FirmwareFragment))
		complete, _ := platform.ParseFragments(lines[0].Firmware.JSON())
		n.Fragments = n.Fragments.With(platform.FirmwareFragment, given.Merge(complete).Append(nil))
	}
	return n, nil
}

// checkPackage returns an error if a firmware update's package does not exist or is meant for another device
// type. It also completes u with the package's URL and with the LwM2M resource that reports the installed
// version. If mustPin is true, it adds the digest of the file's current content to the URL, so that replacing
// the file does not affect the update.
func (s *Service) checkPackage(ctx context.Context, r repository, id ids.Object, u *platform.FirmwareUpdate, mustPin bool) (err error) {
	_, pin, pinned := platform.CutPin(u.URL)
	var device platform.ManagedObject
	if fitsAll := pinned && len(pin.DeviceTypes) == 0; !fitsAll { // a campaign calls this for every device, so avoid the read
		if device, err = s.inventory().Object(ctx, id); err != nil {
			return err
		}
	}
	var packages []api.FirmwarePackage
	switch file, isFile := platform.BinaryOfURL(u.URL); {
	case pinned:
		_, err = s.findPinned(file, pin.SHA256)
		for _, deviceType := range pin.DeviceTypes {
			packages = append(packages, api.FirmwarePackage{Name: u.Name, DeviceType: deviceType})
		}
	case isFile:
		packages, err = s.packagesOfFile(ctx, file)
	case u.URL == "":
		packages, err = s.resolveVersionURL(ctx, r, u)
	case command.IsRedactedURL(u.URL):
		packages, err = s.resolveRedactedURL(ctx, r, u)
	default:
		packages, err = s.packagesOfURL(ctx, r, u.URL)
	}
	if err != nil {
		return err
	}
	if u.URL == "" && !r.needsNoURL(&device, u) {
		return api.Refuse(api.ErrUnprocessable, "The repository has no version %q of the %s %q.", u.Version, r.noun, u.Name)
	}
	if err := s.completeVersionResource(u, packages); err != nil {
		return err
	}
	if err := checkDeviceType(packages, device.Type); err != nil || !mustPin {
		return err
	}
	return s.pinFile(ctx, u, packages)
}

// completeVersionResource fills in and validates u.VersionResource, the LwM2M resource from which the server
// reads the installed version after a firmware update. If the field is empty, it is taken from the package
// version that has the update's URL.
func (s *Service) completeVersionResource(u *platform.FirmwareUpdate, packages []api.FirmwarePackage) error {
	for _, p := range packages {
		for _, v := range p.Versions {
			if u.VersionResource == "" && canonicalURL(v.URL) == canonicalURL(u.URL) {
				u.VersionResource = v.VersionResource
			}
		}
	}
	if u.VersionResource == "" {
		return nil
	}
	if err := u.Check(); err != nil {
		return api.Refuse(api.ErrUnprocessable, "Version %q of %q cannot be used: %v.", u.Version, u.Name, err)
	}
	if path, _ := lwm2m.ParsePath(u.VersionResource); s.env.ModelOf(s.tenant).Secret(path) {
		return api.Refuse(api.ErrUnprocessable, "The versionResource %s cannot be used, because that resource holds a secret.", path)
	}
	return nil
}

// pinFile protects the current content of an update's file from deletion, and adds its digest to the
// update's URL. It also adds the packages' device types to the URL, because the packages may be deleted
// before the update runs.
func (s *Service) pinFile(ctx context.Context, u *platform.FirmwareUpdate, packages []api.FirmwarePackage) error {
	file, isFile := platform.BinaryOfURL(u.URL)
	if _, _, pinned := platform.CutPin(u.URL); pinned || !isFile {
		return nil
	}
	image, err := s.HoldFile(ctx, file)
	if errors.Is(err, api.ErrNotFound) {
		return api.Refuse(api.ErrUnprocessable, "There is no file with ID %s.", file)
	}
	pin := platform.Pin{SHA256: image.SHA256}
	if limitedToTypes := checkDeviceType(packages, "") != nil; limitedToTypes {
		for _, p := range packages {
			pin.DeviceTypes = append(pin.DeviceTypes, p.DeviceType)
		}
	}
	u.URL = platform.PinURL(u.URL, pin)
	return err
}

// fitsType reports whether a package with the given device type filter may be installed on an LwM2M
// device of type deviceType.
func fitsType(filter, deviceType string) bool {
	return filter == "" || filter == deviceType || filter == "c8y_lwm2m"
}

// checkDeviceType returns api.ErrUnprocessable if packages is not empty and no package in it fits
// the device type.
func checkDeviceType(packages []api.FirmwarePackage, deviceType string) (err error) {
	for _, p := range packages {
		if fitsType(p.DeviceType, deviceType) {
			return nil
		}
		err = api.Refuse(api.ErrUnprocessable, "The firmware %q is for devices of type %q, but this device is of type %q.", p.Name, p.DeviceType, deviceType)
	}
	return err
}

// packagesOfFile returns the firmware packages that have a version with this uploaded file.
func (s *Service) packagesOfFile(ctx context.Context, file ids.Object) (packages []api.FirmwarePackage, err error) {
	all := api.Page{Size: platform.MaxPageSize}
	versions, err := s.inventory().Related(ctx, file, platform.AdditionParents, all)
	if errors.Is(err, api.ErrNotFound) {
		return nil, api.Refuse(api.ErrUnprocessable, "There is no file with ID %s.", file)
	}
	for _, version := range versions.Items {
		parents, err := s.inventory().Related(ctx, version.ID, platform.AdditionParents, all)
		if err != nil {
			return nil, err
		}
		for _, p := range parents.Items {
			packages = append(packages, api.FirmwarePackage{
				Name: p.Name, DeviceType: memberText(&p, "c8y_Filter", "type"), Versions: []api.FirmwareVersion{toFirmwareVersion(&version)},
			})
		}
	}
	return packages, err
}

// packagesOfURL returns the firmware packages that have a version at this external URL. A bulk
// operation checks a hundred devices at a time, so concurrent calls share one read of the
// repository.
func (s *Service) packagesOfURL(ctx context.Context, r repository, address string) (packages []api.FirmwarePackage, err error) {
	all, err, _ := s.repositoryReads.Do(r.noun+" "+s.tenant, func() (any, error) {
		return s.readRepository(context.WithoutCancel(ctx), r, "")
	})
	for _, p := range all.(api.FirmwarePackages).Packages {
		if slices.ContainsFunc(p.Versions, func(v api.FirmwareVersion) bool { return v.URL == address }) {
			packages = append(packages, p)
		}
	}
	return packages, err
}

// resolveVersionURL looks up the update's name and version in the repository, sets u.URL to that
// version's URL, and returns the packages that contain the version. It returns an error if those
// packages have different URLs for it.
func (s *Service) resolveVersionURL(ctx context.Context, r repository, u *platform.FirmwareUpdate) (packages []api.FirmwarePackage, err error) {
	all, err := s.readRepository(ctx, r, "")
	for _, p := range all.Packages {
		for _, v := range p.Versions {
			if p.Name != u.Name || v.Version != u.Version {
				continue
			}
			if u.URL != "" && u.URL != v.URL {
				return nil, api.Refuse(api.ErrUnprocessable, "The repository has several files for version %q of %q. Specify the field \"url\" to select one.", u.Version, u.Name)
			}
			u.URL = v.URL
			packages = append(packages, p)
		}
	}
	if fault := u.Check(); fault != nil {
		err = api.Refuse(api.ErrUnprocessable, "Version %q of %q in the repository cannot be used: %v.", u.Version, u.Name, fault)
	}
	return packages, err
}

// resolveRedactedURL is resolveVersionURL for an update that was copied from an operation or from a device's c8y_Firmware,
// which have only the redacted URL. It returns an error unless the version in the repository has that URL.
func (s *Service) resolveRedactedURL(ctx context.Context, r repository, u *platform.FirmwareUpdate) ([]api.FirmwarePackage, error) {
	redacted := u.URL
	u.URL = ""
	packages, err := s.resolveVersionURL(ctx, r, u)
	if err == nil && (changelog.BlankURLs(u.URL) != redacted || u.URL == redacted) {
		err = api.Refuse(api.ErrUnprocessable, "The credentials in the URL of version %q of %q are redacted. Specify the real URL.", u.Version, u.Name)
	}
	return packages, err
}
