package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/filter"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
)

// completeFirmware checks the packages that a new operation names, and puts in the URLs
// that it leaves to the repository. One that is a single update gets c8y_Firmware.
func (f *Fleet) completeFirmware(ctx context.Context, n platform.NewOperation) (platform.NewOperation, error) {
	if !strings.Contains(n.Text, command.FirmwareUpdate.String()) {
		return n, nil
	}
	lines, err := command.Parse(n.Text)
	if err != nil {
		return n, nil // the endpoint says what is wrong
	}
	texts := strings.Split(n.Text, "\n")
	for _, line := range lines {
		if line.Firmware == nil {
			continue
		}
		if err := f.checkPackage(ctx, n.Device, line.Firmware); err != nil {
			return n, err
		}
		texts[line.Number-1] = line.Firmware.Command()
		n.Fragments = n.Fragments.Without(platform.FirmwareStatusFragment) // of an operation that is made again
	}
	if n.Text = strings.Join(texts, "\n"); len(lines) == 1 && lines[0].Firmware != nil {
		given, _ := platform.ParseFragments(n.Fragments.Get(platform.FirmwareFragment))
		complete, _ := platform.ParseFragments(lines[0].Firmware.JSON())
		n.Fragments = n.Fragments.With(platform.FirmwareFragment, given.Merge(complete).Append(nil))
	}
	return n, nil
}

// checkPackage refuses a package that is not there, or that is for other devices.
func (f *Fleet) checkPackage(ctx context.Context, id ids.Object, u *platform.FirmwareUpdate) error {
	if err := format.Require(f.level(), format.Second, "update firmware"); err != nil {
		return err
	}
	device, err := f.Object(ctx, id)
	if err != nil {
		return err
	}
	var packages []platform.ManagedObject
	if file, isFile := platform.BinaryOfURL(u.URL); isFile {
		packages, err = f.packagesOfFile(ctx, file)
	} else if u.URL == "" {
		packages, err = f.findPackage(ctx, u)
	}
	if err != nil {
		return err
	}
	if own, _ := device.Fragments.Text("fwUpdateURL"); u.URL == "" && own == "" {
		return backend.Refuse(backend.ErrUnprocessable, "The repository has no version %q of the firmware %q.", u.Version, u.Name)
	}
	return fitsType(packages, device.Type)
}

// fitsType refuses a device that all of the packages filter out.
func fitsType(packages []platform.ManagedObject, deviceType string) (err error) {
	for _, p := range packages {
		var only struct{ Type string }
		_ = json.Unmarshal(p.Fragments.Get("c8y_Filter"), &only) // no filter: all devices
		if only.Type == "" || only.Type == deviceType || only.Type == "c8y_lwm2m" {
			return nil
		}
		err = backend.Refuse(backend.ErrUnprocessable, "The firmware %q is for devices of type %q; this one is of type %q.", p.Name, only.Type, deviceType)
	}
	return err
}

// packagesOfFile follows a file to its versions, and those to their firmware.
func (f *Fleet) packagesOfFile(ctx context.Context, file ids.Object) (packages []platform.ManagedObject, err error) {
	all := backend.Page{Size: platform.MaxPageSize}
	versions, err := f.Related(ctx, file, platform.AdditionParents, all)
	if errors.Is(err, backend.ErrNotFound) {
		return nil, backend.Refuse(backend.ErrUnprocessable, "There is no file with ID %s.", file)
	}
	for _, version := range versions.Items {
		parents, err := f.Related(ctx, version.ID, platform.AdditionParents, all)
		if err != nil {
			return nil, err
		}
		packages = append(packages, parents.Items...)
	}
	return packages, err
}

// findPackage sets the URL that the repository has for a name and a version.
func (f *Fleet) findPackage(ctx context.Context, u *platform.FirmwareUpdate) (packages []platform.ManagedObject, err error) {
	all := backend.Page{Size: platform.MaxPageSize}
	selection, err := filter.Language{}.Selection(url.Values{"type": {platform.PackageType}, "text": {u.Name}})
	if err != nil {
		return nil, err
	}
	list, err := f.Objects(ctx, selection, all)
	for _, p := range list.Items {
		if p.Name != u.Name {
			continue
		}
		versions, err := f.Related(ctx, p.ID, platform.ChildAdditions, all)
		if err != nil {
			return nil, err
		}
		for _, address := range urlsOfVersion(p, versions.Items, u.Version) {
			if u.URL != "" && u.URL != address {
				return nil, backend.Refuse(backend.ErrUnprocessable, "The repository has several files for version %q of %q: give the url.", u.Version, u.Name)
			}
			u.URL, packages = address, append(packages, p)
		}
	}
	if err == nil && u.Check() != nil {
		err = backend.Refuse(backend.ErrUnprocessable, "Version %q of %q in the repository: %v.", u.Version, u.Name, u.Check())
	}
	return packages, err
}

// urlsOfVersion looks at the package itself, too: older data has its one version there.
func urlsOfVersion(p platform.ManagedObject, versions []platform.ManagedObject, wanted string) (urls []string) {
	described := []json.RawMessage{p.Fragments.Append(nil)}
	for _, v := range versions {
		described = append(described, v.Fragments.Get(platform.FirmwareFragment))
	}
	for _, raw := range described {
		var v platform.FirmwareUpdate
		if json.Unmarshal(raw, &v) == nil && v.Version == wanted && v.URL != "" {
			urls = append(urls, strings.TrimSpace(v.URL))
		}
	}
	return urls
}

// showFirmware adds the status of its job to an operation that has not ended.
func (v view) showFirmware(p *platform.Operation, op *operations.Operation, r *records, now time.Time) error {
	if !r.contact.Updating || op.Status.Ended() || !strings.Contains(op.Text, command.FirmwareUpdate.String()) {
		return nil
	}
	j, err := firmware.Load(v.state, v.env.Shards, r.id)
	if err != nil || j == nil || j.Operation != op.ID {
		return err
	}
	away := p.Waiting
	if away == nil || j.Stage != firmware.Planned {
		away = v.waitingBehind(0, op, r, now)
	}
	if away.Reason == platform.WaitsForStart {
		away = nil
	}
	p.Fragments = p.Fragments.WithFirmwareStatus(j.Status(now, away))
	return nil
}
