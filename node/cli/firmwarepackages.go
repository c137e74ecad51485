package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// repository describes either the firmware repository or the software repository: its name in messages, its
// API path, and the inventory types of its packages and of their versions. The field packageType is also the
// name of a JSON fragment in each version's managed object.
type repository struct{ noun, path, packageType, versionType string }

var (
	firmwareRepository = repository{"firmware", platform.PackagesPath, platform.PackageType, platform.VersionType}
	softwareRepository = repository{"software", platform.SoftwarePath, platform.SoftwarePackageType, platform.SoftwareVersionType}
)

// fetchPackages returns the repository's packages that have the given name, including their versions.
// An empty name selects all packages.
func (f *firmwareCommand) fetchPackages(name string) ([]api.FirmwarePackage, error) {
	var all api.FirmwarePackages
	err := f.ask(http.MethodGet, f.repository.path, nil, &all)
	if all.Truncated {
		_ = f.say("The result is incomplete, because the repository contains more than the %d packages that the server returned.", len(all.Packages))
	}
	list := slices.DeleteFunc(all.Packages, func(p api.FirmwarePackage) bool { return name != "" && p.Name != name })
	if err != nil {
		return list, err
	}
	for i := range list {
		err = f.ask(http.MethodGet, f.repository.path+"/"+list[i].ID, nil, &list[i])
		if err != nil {
			return list, err
		}
	}
	return list, nil
}

func (f *firmwareCommand) noPackageError(name string) error {
	return fmt.Errorf("the %s %s is not in the repository; to see all packages, run: %s",
		f.repository.noun, shown(name), f.hint(f.repository.noun+" list"))
}

// list prints a row for each version of a package, and one row for a package without versions.
func (f *firmwareCommand) list() error {
	name := cmp.Or(f.arguments...)
	packages, err := f.fetchPackages(name)
	if err != nil {
		return err
	}
	if name != "" && len(packages) == 0 {
		return f.noPackageError(name)
	}
	rows := [][]string{{"NAME", "VERSION", "DEVICE TYPE", "BYTES", "UPDATES", "SHA-256 OR URL"}}
	for _, p := range packages {
		if len(p.Versions) == 0 {
			p.Versions = make([]api.FirmwareVersion, 1)
		}
		for _, v := range p.Versions {
			size := ""
			source := printable(v.URL)
			if v.File != nil && v.File.Missing {
				source = "its file was deleted"
			} else if v.File != nil {
				size = strconv.FormatInt(v.File.Size, 10)
				source = v.File.SHA256
			}
			rows = append(rows, []string{shown(p.Name), orNone(printable(v.Version)), orNone(printable(p.DeviceType)), orNone(size),
				strconv.FormatInt(v.Updates, 10), orNone(source)})
		}
	}
	return printList(f.invocation, packages, rows)
}

// findPackage returns the package with the given name. The result has an empty ID if there is no such
// package, and it is an error if several packages have that name.
func (f *firmwareCommand) findPackage(name string) (p api.FirmwarePackage, err error) {
	list, err := f.fetchPackages(name)
	switch {
	case err != nil || len(list) == 0:
		return p, err
	case len(list) > 1:
		return p, fmt.Errorf("%d packages are named %s, so the command cannot tell which one you mean: manage them in the web "+
			"interface instead", len(list), shown(name))
	}
	return list[0], nil
}

// remove deletes a package or one of its versions from the repository. The flag --force confirms that the
// updates which use it are stopped.
func (f *firmwareCommand) remove() error {
	p, err := f.findPackage(f.arguments[0])
	if err != nil {
		return err
	}
	id := p.ID
	versions := p.Versions
	if len(f.arguments) > 1 {
		id = ""
		versions = versionsNamed(p, f.arguments[1])
		if len(versions) > 0 {
			id = versions[0].ID
		}
	}
	switch {
	case id == "":
		return f.noPackageError(strings.Join(f.arguments, " "))
	case id == p.ID && len(versions) < len(p.Versions):
		return errors.New("this version cannot be removed separately, because it is stored in the same managed object as the package itself: " +
			"remove the whole package instead")
	case f.force:
		f.api.confirmed = append(f.api.confirmed, api.StopUpdates)
	}
	if err := f.deleteObject(id); err != nil {
		return err
	}
	return f.say("Removed.")
}

func versionsNamed(p api.FirmwarePackage, version string) []api.FirmwareVersion {
	return slices.DeleteFunc(slices.Clone(p.Versions), func(v api.FirmwareVersion) bool { return v.Version != version })
}

func (f *firmwareCommand) deleteObject(id string) error {
	return f.ask(http.MethodDelete, platform.ObjectsPath+"/"+id+"?forceCascade=true", nil, nil)
}

// checkDownloadScheme rejects the URL of an object store or of a local file, which neither a device nor a node can
// download. Other schemes pass, because a device may support protocols that dormouse does not, such as FTP.
func checkDownloadScheme(address string) error {
	switch scheme, _, _ := strings.Cut(strings.ToLower(address), ":"); scheme {
	case "s3", "gs", "b2", "az", "azure", "swift", "file":
		return fmt.Errorf("devices cannot download from a %s:// URL: only a local path or a download URL, such as https://…, is supported", scheme)
	}
	return nil
}

// add adds a version to a package, which it creates if necessary. After a failure it deletes the
// objects that it created.
func (f *firmwareCommand) add() error {
	u := platform.FirmwareUpdate{Name: strings.TrimSpace(f.arguments[0]), Version: strings.TrimSpace(f.arguments[1]), VersionResource: f.versionResource}
	err := u.Check()
	if source := f.arguments[2]; err == nil && strings.Contains(source, "://") {
		u.URL = source
		err = checkDownloadScheme(source)
		if err == nil {
			err = u.Check()
		}
	}
	if err != nil {
		return wrong("%v", err)
	}
	p, err := f.findPackage(u.Name)
	switch {
	case err != nil:
		return err
	case len(versionsNamed(p, u.Version)) > 0:
		return fmt.Errorf("%s already has a version %s: remove that version before you add it again", shown(u.Name), shown(u.Version))
	case p.ID != "" && f.deviceType != "" && f.deviceType != p.DeviceType:
		return fmt.Errorf("%s already exists for %s devices: --type can be set only when you add a "+
			"new %s package", shown(u.Name), shown(cmp.Or(p.DeviceType, "all")), f.repository.noun)
	}
	made, err := f.addVersion(p.ID, u)
	if err == nil {
		return f.say("Added %s %s.", shown(u.Name), shown(u.Version))
	}
	for _, id := range made {
		_ = f.deleteObject(id) // only the original error is reported
	}
	return err
}

// addVersion creates the managed objects for a new package version: the file (unless u has a URL), the
// package (if packageID is empty), and the version itself. It returns the IDs of the created objects
// even after an error, so that the caller can delete them.
func (f *firmwareCommand) addVersion(packageID string, u platform.FirmwareUpdate) (made []string, err error) {
	var file platform.Source
	if u.URL == "" {
		if file, err = f.upload(f.arguments[2]); err != nil {
			return nil, err
		}
		u.URL = file.Self
		made = append(made, file.ID)
	}
	// create posts an object and returns its ID. It sets err, and posts nothing once err is set.
	create := func(path string, object platform.ObjectChangeJSON) string {
		var m platform.Source
		object.Members["c8y_Global"] = json.RawMessage("{}")
		if err == nil {
			err = f.ask(http.MethodPost, path, object, &m)
		}
		if err == nil {
			made = append(made, m.ID)
		}
		return m.ID
	}
	if packageID == "" {
		object := platform.ObjectChangeJSON{Type: &f.repository.packageType, Name: &u.Name, Members: platform.Members{}}
		if f.deviceType != "" {
			object.Members["c8y_Filter"] = platform.Encode(platform.PackageFilter{DeviceType: f.deviceType})
		}
		packageID = create(platform.ObjectsPath, object)
	}
	fragment := platform.VersionFragment{URL: u.URL, Version: u.Version, VersionResource: u.VersionResource}
	version := create(childAdditionsPath(packageID), platform.ObjectChangeJSON{
		Type: &f.repository.versionType, Members: platform.Members{f.repository.packageType: platform.Encode(fragment)},
	})
	if err == nil && file.ID != "" {
		err = f.ask(http.MethodPost, childAdditionsPath(version), platform.ReferenceTo[platform.Source]{Object: platform.Source{ID: file.ID}}, nil)
	}
	return made, err
}

func childAdditionsPath(id string) string { return platform.ObjectsPath + "/" + id + "/childAdditions" }

// upload streams the named local file to the node as a new binary in the inventory, and returns the
// created managed object.
func (inv *invocation) upload(name string) (made platform.Source, err error) {
	file, err := os.Open(name)
	if err != nil {
		return made, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && (info.IsDir() || info.Mode().IsRegular() && info.Size() == 0) {
		return made, fmt.Errorf("cannot upload %s: it is an empty file or a directory", shown(name))
	}
	untimed := inv.api.withoutTimeout()
	body, media := multipartBody(filepath.Base(name), file)
	untimed.media = media
	answer, err := untimed.stream(context.Background(), http.MethodPost, platform.BinariesPath, body)
	if err != nil {
		return made, err
	}
	defer answer.Close()
	err = json.NewDecoder(io.LimitReader(answer, platform.MaxBody)).Decode(&made)
	return made, err
}

// multipartBody returns a multipart form body that streams the file without reading it into memory,
// together with the body's media type. It ignores write errors, because writes to a buffer cannot fail.
func multipartBody(name string, file io.Reader) (body io.Reader, media string) {
	var frame bytes.Buffer
	form := multipart.NewWriter(&frame)
	object := platform.Encode(platform.ObjectChangeJSON{Name: &name, Type: new("application/octet-stream")})
	_ = form.WriteField("object", string(object))
	_, _ = form.CreateFormFile("file", name)
	beforeFile := io.LimitReader(&frame, int64(frame.Len()))
	_ = form.Close() // appends the closing boundary to frame
	return io.MultiReader(beforeFile, file, &frame), form.FormDataContentType()
}
