package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/packages/{package}"] = page{show: showPackage, actions: map[string]formAction{"change": changePackage}}
	pages["software/packages/{package}"] = pages["firmware/packages/{package}"]
	pages["firmware/packages/{package}/delete"] = page{show: showPackageDeletion, actions: map[string]formAction{"delete": deletePackage}}
	pages["software/packages/{package}/delete"] = pages["firmware/packages/{package}/delete"]
}

// packagePage is one package with its versions.
type packagePage struct {
	platform.FirmwarePackage
	Repository                     repository
	Address                        string
	Rollout                        string // link to the form that updates many devices, or ""
	Campaign                       string // link to the form of a campaign for the newest version, or ""
	Rows                           []versionRow
	Running                        runningVersions
	CanAdd, CanChange, CanDownload bool
}

type versionRow struct {
	platform.FirmwareVersion
	Added    words.Moment
	Size     string
	Source   string   // the URL, shown for a version without a file
	Devices  pageLink // link to the devices that run the version; empty if none does
	UnderWay string
}

// showPackage lists the versions of a package, each with the devices that run it and its updates
// under way.
func showPackage(v *visit) (view, error) {
	pkg, err := v.requestedPackage()
	if err != nil {
		return view{}, err
	}
	census, err := v.countDevices(firmwareSearch(pkg.DeviceType, ""))
	if err != nil {
		return view{}, err
	}
	r := v.repository()
	p := packagePage{
		FirmwarePackage: *pkg, Repository: r, Address: r.packageAddress(pkg.ID), Running: newRunningVersions(census, pkg.DeviceType),
		CanAdd: v.can(addPackagePermissions), CanChange: v.can(access.InventoryWrite), CanDownload: v.can(access.BinaryRead),
	}
	if v.can(access.OperationCreate) && len(pkg.Versions) > 0 && census.Total > 0 {
		fitting := firmwareSearch(pkg.DeviceType, "")
		campaign := url.Values{"q": {fitting.String()}, "package": {packageChoice(pkg.Name, &pkg.Versions[0])}}
		if r.IsFirmware() {
			p.Rollout = Root + "bulk/new?" + url.Values{"kind": {"firmware"}, "q": {fitting.String()}}.Encode()
		} else {
			campaign.Set("kind", string(softwareKind))
		}
		p.Campaign = v.newCampaignAddress(campaign)
	}
	for _, version := range pkg.Versions {
		row := versionRow{FirmwareVersion: version, Added: v.clock.Moment(version.Created), Source: withoutSecrets(version.URL)}
		if version.File != nil {
			row.Size = words.Bytes(version.File.Size)
		}
		if n := census.By[filter.Firmware.String()][version.Version]; n > 0 && r.IsFirmware() {
			row.Devices = pageLink{words.Count(n, "device"), firmwareSearchAddress(pkg.DeviceType, version.Version)}
		}
		if version.Updates > 0 {
			row.UnderWay = words.Count(version.Updates, "update") + " under way"
		}
		p.Rows = append(p.Rows, row)
	}
	return view{template: "package", title: pkg.Name, section: "firmware", data: p}, nil
}

// withoutSecrets removes the login and the query from a URL, because the query may be a signature.
func withoutSecrets(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	u.User = nil
	if u.RawQuery != "" {
		u.RawQuery = "…"
	}
	return u.String()
}

// packageFields returns the fragments of a package that its form sets.
func packageFields(form url.Values) map[string]any {
	return map[string]any{
		"description": strings.TrimSpace(form.Get("description")),
		"c8y_Filter":  map[string]string{"type": strings.TrimSpace(form.Get("type"))},
	}
}

func changePackage(v *visit) (string, error) {
	p, err := v.requestedPackage()
	if err != nil {
		return "", err
	}
	return "", v.do(http.MethodPut, platform.ObjectsPath+"/"+p.ID, packageFields(v.PostForm), nil)
}

// packageDeletion asks before a package is deleted, or the one version that the URL names.
type packageDeletion struct {
	Repository repository
	Package    pageLink
	Name, What string
	UnderWay   string // how many updates use it, or "" for none

	object, next string // ID of the object to delete, and the URL to redirect to
}

// packageDeletion finds out what the URL asks to delete, and how many updates use it.
func (v *visit) packageDeletion() (d packageDeletion, err error) {
	p, err := v.requestedPackage()
	if err != nil {
		return d, err
	}
	r := v.repository()
	d = packageDeletion{Repository: r, Package: pageLink{p.Name, r.packageAddress(p.ID)}, Name: p.Name, What: "package", object: p.ID, next: r.Address()}
	if id := v.URL.Query().Get("version"); id != "" && id != p.ID {
		p.Versions = slices.DeleteFunc(p.Versions, func(version platform.FirmwareVersion) bool { return version.ID != id })
		if len(p.Versions) == 0 {
			return d, &pageError{Status: http.StatusNotFound, Message: p.Name + " no longer has this version."}
		}
		d.Name, d.What, d.object, d.next = p.Name+" "+p.Versions[0].Version, "version", id, d.Package.Address
	}
	var updates int64
	for _, version := range p.Versions {
		updates += version.Updates
	}
	if updates > 0 {
		d.UnderWay = words.Count(updates, "update")
	}
	return d, nil
}

func showPackageDeletion(v *visit) (view, error) {
	if !v.can(access.InventoryWrite) {
		return view{}, &pageError{Status: http.StatusForbidden, Message: "You do not have permission to delete " + v.repository().Noun + ". Ask a device admin."}
	}
	d, err := v.packageDeletion()
	return view{template: "package-deletion", title: "Delete " + d.Name, section: "firmware", data: d}, err
}

// deletePackage deletes a package or a version with its files. A file stays if another version also
// has it.
func deletePackage(v *visit) (string, error) {
	d, err := v.packageDeletion()
	if err != nil {
		return "", err
	}
	return d.next, v.do(http.MethodDelete, platform.ObjectsPath+"/"+d.object+"?cascade=true", nil, nil)
}
