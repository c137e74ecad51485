package firmware

import (
	"bufio"
	"context"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
)

// versionForm adds a version of firmware or software, and its package if that is new.
type versionForm struct {
	Repository campaignview.Repository
	Typed      url.Values
	Packages   []platform.FirmwarePackage
	Known      bool // the URL names an existing package
}

// serveVersionForm shows and handles the upload form. It is not a web.FormAction, because it streams the file to
// the API as the file arrives.
func serveVersionForm(v *web.Visit, w http.ResponseWriter) error {
	r := campaignview.RequestedRepository(v)
	if !v.Can(addPackagePermissions) {
		return web.NewError(http.StatusForbidden, "You do not have permission to add "+r.Noun+". Ask a device admin.")
	}
	if web.StreamOf(v.Request) != nil {
		return nil // the form has no live parts
	}
	all, err := campaignview.ListPackages(v, r)
	if err != nil {
		return err
	}
	form := versionForm{Repository: r, Typed: v.URL.Query(), Packages: all.Packages}
	form.Known = packageNamed(all.Packages, form.Typed.Get("name")) != nil
	if v.Method == http.MethodPost {
		var id string
		err := v.StreamForm(w, func(file *multipart.Part) (err error) {
			id, err = addVersion(v, all.Packages, file)
			return err
		})
		if err == nil {
			v.Outcome.Message = "Version " + v.FormText("version") + " of " + v.FormText("name") + " has been added. No device was changed."
			v.Redirect(w, r.PackageAddress(id))
			return nil
		}
		form.Typed, v.FormError = v.PostForm, web.AsError(err)
	}
	v.Site.Render(w, v, web.View{Template: "version-form", Title: "Add " + r.Noun, Section: "firmware", Data: form})
	return nil
}

func packageNamed(all []platform.FirmwarePackage, name string) *platform.FirmwarePackage {
	i := slices.IndexFunc(all, func(p platform.FirmwarePackage) bool { return p.Name == name })
	if i >= 0 && name != "" {
		return &all[i]
	}
	return nil
}

// checkVersion returns why the version cannot be added, or "" if it can, and the field to correct. The package p is nil
// if it is new.
func checkVersion(u platform.FirmwareUpdate, hasFile bool, deviceType string, p *platform.FirmwarePackage) (problem, field string) {
	switch err := u.Check(); {
	case u.Name == "":
		return "Enter a name and a version for the package.", "name"
	case u.Version == "":
		return "Enter a name and a version for the package.", "version"
	case hasFile && u.URL != "":
		return "Either choose a file or enter a URL, but not both.", "url"
	case !hasFile && u.URL == "":
		return "Choose a file, or enter the URL of the file.", "file"
	case err != nil && (platform.FirmwareUpdate{Name: u.Name, Version: u.Version}).Check() == nil:
		return "The version cannot be added: " + err.Error() + ".", "url"
	case err != nil:
		return "The version cannot be added: " + err.Error() + ".", "version"
	case p == nil:
	case slices.ContainsFunc(p.Versions, func(v platform.FirmwareVersion) bool { return v.Version == u.Version }):
		return u.Name + " already has version " + u.Version +
			". Delete the existing version first, or enter a different version.", "version"
	case deviceType != "" && deviceType != p.DeviceType:
		return u.Name + " already exists with a different device type. " +
			"Change the device type on the package's page, or use another name.", "type"
	}
	return "", ""
}

// addVersion stores the file, the version and, if it is new, the package. It creates the same managed objects as
// Cumulocity IoT clients do, and returns the ID of the package. After an error it deletes what it has created.
func addVersion(v *web.Visit, all []platform.FirmwarePackage, file *multipart.Part) (id string, err error) {
	field := func(name string) string { return strings.TrimSpace(v.PostForm.Get(name)) }
	update := platform.FirmwareUpdate{Name: field("name"), Version: field("version"), URL: field("url")}
	pkg := packageNamed(all, update.Name)
	r := campaignview.RequestedRepository(v)
	problem, wrongField := checkVersion(update, file != nil, field("type"), pkg)
	if problem != "" {
		return "", web.AtField(wrongField, web.InvalidInput("%s", problem))
	}
	var binary, newPackage, version platform.Source
	defer func() {
		if err != nil {
			deleteLeftovers(v, version.ID, newPackage.ID, binary.ID)
		}
	}()
	if file != nil {
		content := bufio.NewReader(file)
		if _, err := content.Peek(1); err == io.EOF {
			return "", web.AtField("file", web.InvalidInput("The file %s is empty.", file.FileName()))
		}
		if err := v.PostFile(platform.BinariesPath, file.FileName(), content, &binary); err != nil {
			return "", err
		}
		update.URL = binary.Self
	}
	if pkg == nil {
		object := platform.ObjectChangeJSON{Type: &r.PackageType, Name: &update.Name, Members: packageFields(v.PostForm)}
		object.Members["c8y_Global"] = platform.Encode(struct{}{})
		if err := v.Do(http.MethodPost, platform.ObjectsPath, object, &newPackage); err != nil {
			return "", err
		}
		pkg = &platform.FirmwarePackage{ID: newPackage.ID}
	}
	err = v.Do(http.MethodPost, platform.ObjectsPath, platform.ObjectChangeJSON{Type: &r.VersionType, Members: platform.Members{
		"c8y_Global":  platform.Encode(struct{}{}),
		r.PackageType: platform.Encode(platform.VersionFragment{Version: update.Version, URL: update.URL}),
	}}, &version)
	if err == nil && file != nil {
		err = addChildAddition(v, version.ID, binary.ID)
	}
	if err != nil {
		return "", err
	}
	return pkg.ID, addChildAddition(v, pkg.ID, version.ID)
}

func addChildAddition(v *web.Visit, parent, child string) error {
	reference := platform.ReferenceTo[platform.Source]{Object: platform.Source{ID: child}}
	return v.Do(http.MethodPost, platform.ObjectsPath+"/"+parent+"/childAdditions", reference, nil)
}

// deleteLeftovers deletes the objects of a failed upload, even if the browser has disconnected.
func deleteLeftovers(v *web.Visit, objects ...string) {
	detached := *v
	detached.Request = v.WithContext(context.WithoutCancel(v.Context()))
	for _, id := range objects {
		if id == "" {
			continue
		}
		if err := detached.Do(http.MethodDelete, platform.ObjectsPath+"/"+id, nil, nil); err != nil {
			v.Site.Logger.Warn("cannot delete an object left over from a failed package upload",
				"object", id, "error", err)
		}
	}
}
