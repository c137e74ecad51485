package firmware

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// packagePage is one package with its versions.
type packagePage struct {
	platform.FirmwarePackage
	Repository                     campaignview.Repository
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
	Devices  web.Link // link to the devices that run the version; empty if none does
	UnderWay string
}

// showPackage lists the versions of a package, each with the devices that run it and its updates
// under way.
func showPackage(v *web.Visit) (web.View, error) {
	pkg, err := campaignview.RequestedPackage(v)
	if err != nil {
		return web.View{}, err
	}
	census, err := fleetview.CountDevices(v, firmwareSearch(pkg.DeviceType, ""))
	if err != nil {
		return web.View{}, err
	}
	r := campaignview.RequestedRepository(v)
	p := packagePage{
		FirmwarePackage: *pkg, Repository: r, Address: r.PackageAddress(pkg.ID),
		Running: newRunningVersions(census, pkg.DeviceType),
		CanAdd:  v.Can(addPackagePermissions), CanChange: v.Can(access.InventoryWrite),
		CanDownload: v.Can(access.BinaryRead),
	}
	if v.Can(access.OperationCreate) && len(pkg.Versions) > 0 && census.Total > 0 {
		fitting := firmwareSearch(pkg.DeviceType, "")
		campaign := url.Values{
			"q": {fitting.String()}, "package": {campaignview.PackageChoice(pkg.Name, &pkg.Versions[0])},
		}
		if r.IsFirmware() {
			p.Rollout = web.Root + "bulk/new?" + url.Values{"kind": {"firmware"}, "q": {fitting.String()}}.Encode()
		} else {
			campaign.Set("kind", string(campaignview.SoftwareKind))
		}
		p.Campaign = campaignview.NewFormAddress(v, campaign)
	}
	for _, version := range pkg.Versions {
		row := versionRow{
			FirmwareVersion: version, Added: v.Clock.Moment(version.Created),
			Source: operationview.WithoutSecrets(version.URL),
		}
		if version.File != nil {
			row.Size = human.Bytes(version.File.Size)
		}
		if n := census.By[search.Firmware.String()][version.Version]; n > 0 && r.IsFirmware() {
			row.Devices = web.Link{
				Name: words.Count(n, "device"), Address: firmwareSearchAddress(pkg.DeviceType, version.Version),
			}
		}
		if version.Updates > 0 {
			row.UnderWay = words.Count(version.Updates, "update") + " under way"
		}
		p.Rows = append(p.Rows, row)
	}
	return web.View{Template: "package", Title: pkg.Name, Section: "firmware", Data: p}, nil
}

// packageFields returns the fragments of a package that its form sets.
func packageFields(form url.Values) platform.Members {
	return platform.Members{
		"description": platform.Encode(strings.TrimSpace(form.Get("description"))),
		"c8y_Filter":  platform.Encode(platform.PackageFilter{DeviceType: strings.TrimSpace(form.Get("type"))}),
	}
}

func changePackage(v *web.Visit) (string, error) {
	p, err := campaignview.RequestedPackage(v)
	if err != nil {
		return "", err
	}
	v.Subject = p.Name
	return "", v.Do(http.MethodPut, platform.ObjectsPath+"/"+p.ID, platform.ObjectChangeJSON{Members: packageFields(v.PostForm)}, nil)
}

// packageDeletion asks before a package is deleted, or the one version that the URL names.
type packageDeletion struct {
	Repository campaignview.Repository
	Package    web.Link
	Name, What string
	Plan       *web.ShownPlan

	object, next string // ID of the object to delete, and the URL to redirect to
}

// loadPackageDeletion finds out what the URL asks to delete.
func loadPackageDeletion(v *web.Visit) (d packageDeletion, err error) {
	p, err := campaignview.RequestedPackage(v)
	if err != nil {
		return d, err
	}
	r := campaignview.RequestedRepository(v)
	d = packageDeletion{
		Repository: r, Package: web.Link{Name: p.Name, Address: r.PackageAddress(p.ID)}, Name: p.Name, What: "package",
		object: p.ID, next: r.Address(),
	}
	if id := v.URL.Query().Get("version"); id != "" && id != p.ID {
		p.Versions = slices.DeleteFunc(p.Versions, func(version platform.FirmwareVersion) bool {
			return version.ID != id
		})
		if len(p.Versions) == 0 {
			return d, web.NewError(http.StatusNotFound, p.Name+" no longer has this version.")
		}
		d.Name = p.Name + " " + p.Versions[0].Version
		d.What = "version"
		d.object = id
		d.next = d.Package.Address
	}
	return d, nil
}

func (d *packageDeletion) path() string {
	return platform.ObjectsPath + "/" + d.object + "?cascade=true"
}

func showPackageDeletion(v *web.Visit) (web.View, error) {
	if !v.Can(access.InventoryWrite) {
		return web.View{}, web.NewError(http.StatusForbidden,
			"You do not have permission to delete "+campaignview.RequestedRepository(v).Noun+". Ask a device admin.")
	}
	d, err := loadPackageDeletion(v)
	if err != nil {
		return web.View{}, err
	}
	d.Plan = web.PreviewPlan(v, http.MethodDelete, d.path())
	return web.View{Template: "package-deletion", Title: "Delete " + d.Name, Section: "firmware", Data: d}, nil
}

// deletePackage deletes a package or a version with its files. A file is kept if another version also uses it.
func deletePackage(v *web.Visit) (string, error) {
	d, err := loadPackageDeletion(v)
	if err != nil {
		return "", err
	}
	v.Subject = d.Name
	return d.next, v.Do(http.MethodDelete, d.path(), nil, nil)
}
