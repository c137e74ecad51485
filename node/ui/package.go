package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/packages/{package}"] = page{show: showPackage, acts: map[string]act{"change": changePackage}}
	pages["firmware/packages/{package}/delete"] = page{show: showPackageDeletion, acts: map[string]act{"delete": deletePackage}}
}

// packagePage is one package with its versions.
type packagePage struct {
	client.FirmwarePackage
	Address                    string
	Rollout                    string // the form for many devices; "": none
	Rows                       []versionRow
	Running                    runningVersions
	CanAdd, CanChange, CanLoad bool
}

type versionRow struct {
	client.FirmwareVersion
	Added    words.Moment
	Size     string
	Source   string // of a version without a file
	Devices  named  // that run it; no name: none
	UnderWay string
}

func showPackage(v *visit) (view, error) {
	one, err := v.api().FirmwarePackage(v.Context(), v.PathValue("package"))
	if err != nil {
		return view{}, err
	}
	census, err := v.census(runsSearch(one.DeviceType, ""))
	if err != nil {
		return view{}, err
	}
	p := packagePage{
		FirmwarePackage: *one, Address: packageAddress(one.ID), Running: runningOf(census, one.DeviceType),
		CanAdd: v.can(mayAddPackages), CanChange: v.can(access.InventoryWrite), CanLoad: v.can(access.BinaryRead),
	}
	if v.can(access.OperationCreate) && len(one.Versions) > 0 && census.Total > 0 {
		fitting := runsSearch(one.DeviceType, "")
		p.Rollout = Root + "bulk/new?" + url.Values{"kind": {"firmware"}, "q": {fitting.String()}}.Encode()
	}
	for _, version := range one.Versions {
		row := versionRow{FirmwareVersion: version, Added: v.clock.Moment(version.Created), Source: withoutSecrets(version.URL)}
		if version.File != nil {
			row.Size = words.Bytes(version.File.Size)
		}
		if n := census.By[filter.Firmware.String()][version.Version]; n > 0 {
			row.Devices = named{words.Count(n, "device"), runsAddress(one.DeviceType, version.Version)}
		}
		if version.Updates > 0 {
			row.UnderWay = words.Count(version.Updates, "update") + " under way"
		}
		p.Rows = append(p.Rows, row)
	}
	return view{template: "package", title: one.Name, section: "firmware", data: p}, nil
}

// withoutSecrets is a URL without its login and its query, which may be a signature.
func withoutSecrets(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	if u.User = nil; u.RawQuery != "" {
		u.RawQuery = "…"
	}
	return u.String()
}

// packageFields are the fragments of a package that a form sets.
func packageFields(form url.Values) map[string]any {
	return map[string]any{
		"description": strings.TrimSpace(form.Get("description")),
		"c8y_Filter":  map[string]string{"type": strings.TrimSpace(form.Get("type"))},
	}
}

func changePackage(v *visit) (string, error) {
	p, err := v.api().FirmwarePackage(v.Context(), v.PathValue("package"))
	if err != nil {
		return "", err
	}
	return "", v.ask(http.MethodPut, platform.ObjectsPath+"/"+p.ID, packageFields(v.PostForm), nil)
}

// packageDeletion asks before a package goes, or the version that the query names.
type packageDeletion struct {
	Package    named
	Name, What string
	UnderWay   string // "" where no update uses it

	object, then string // what is deleted, and the page after that
}

func (v *visit) packageDeletion() (d packageDeletion, err error) {
	p, err := v.api().FirmwarePackage(v.Context(), v.PathValue("package"))
	if err != nil {
		return d, err
	}
	d = packageDeletion{Package: named{p.Name, packageAddress(p.ID)}, Name: p.Name, What: "package", object: p.ID, then: Root + "firmware"}
	if id := v.URL.Query().Get("version"); id != "" && id != p.ID {
		p.Versions = slices.DeleteFunc(p.Versions, func(version client.FirmwareVersion) bool { return version.ID != id })
		if len(p.Versions) == 0 {
			return d, &fault{Status: http.StatusNotFound, Message: p.Name + " has no such version any more."}
		}
		d.Name, d.What, d.object, d.then = p.Name+" "+p.Versions[0].Version, "version", id, d.Package.Address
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
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look at firmware, not delete it."}
	}
	d, err := v.packageDeletion()
	return view{template: "package-deletion", title: "Delete " + d.Name, section: "firmware", data: d}, err
}

// deletePackage leaves a file that another version has as its child, too.
func deletePackage(v *visit) (string, error) {
	d, err := v.packageDeletion()
	if err != nil {
		return "", err
	}
	return d.then, v.ask(http.MethodDelete, platform.ObjectsPath+"/"+d.object+"?cascade=true", nil, nil)
}
