package firmware

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

// deviceFirmwarePage shows the firmware updates of a device, and the packages that fit it.
type deviceFirmwarePage struct {
	Top      *deviceview.Header
	Current  currentUpdate
	History  []updateView
	More     bool // there are older updates than those in History
	Packages []platform.FirmwarePackage
	Chosen   string // ID of the selected version
	NoObject bool   // the device has registered without object 5

	Software *deviceSoftware // nil for a device without components and packages

	CanStart, CanAdd bool
}

// currentUpdate holds the running update, or else the last one. Update is nil if the device never
// had one.
type currentUpdate struct {
	Update *updateView
	Runs   string
}

// maxUpdatesShown limits the updates on the tab.
const maxUpdatesShown = 20

// showDeviceFirmware shows the device's current and earlier updates, and the versions that it can
// get.
func showDeviceFirmware(v *web.Visit, top *deviceview.Header) (_ web.View, err error) {
	d := top.Device
	var updates []updateOperation
	for _, fragment := range []string{platform.FirmwareFragment, platform.SoftwareFragment} {
		query := url.Values{
			"deviceId": {d.ID}, "fragmentType": {fragment}, "revert": {"true"},
			"pageSize": {strconv.Itoa(maxUpdatesShown + 1)},
		}
		some, _, err := operationview.LoadPage(v, query)
		if err != nil {
			return web.View{}, err
		}
		for _, o := range some {
			updates = append(updates, updateOperation{o})
		}
	}
	slices.SortStableFunc(updates, func(a, b updateOperation) int { return b.Created.Compare(a.Created) })
	p := deviceFirmwarePage{
		Top: top, Current: currentUpdate{Runs: cmp.Or(d.Firmware.Version, d.Hardware.Revision)},
		More:     len(updates) > maxUpdatesShown,
		Chosen:   v.PostForm.Get("version"),
		NoObject: len(d.Registration.Objects) > 0 && !d.HasObject("5") && !d.HasObject("33629"),
		CanStart: v.Can(access.OperationCreate), CanAdd: v.Can(addPackagePermissions),
	}
	p.Current.Update, p.History = updateViews(updates[:min(len(updates), maxUpdatesShown)], p.Current.Runs, v.Clock)
	if p.Software, err = loadDeviceSoftware(v, d); err != nil {
		return web.View{}, err
	}
	if web.StreamOf(v.Request) == nil { // a stream does not refresh the form
		fitting, err := v.API().FirmwarePackages(v.Context(), d.Type)
		if err != nil {
			return web.View{}, err
		}
		p.Packages = slices.DeleteFunc(fitting.Packages, func(p platform.FirmwarePackage) bool {
			return len(p.Versions) == 0
		})
	}
	return web.View{Template: "device-firmware", Title: "Firmware of " + d.Name, Section: "devices", Data: p}, nil
}

// startUpdate starts an update to the chosen version. It rejects a patch that requires a different version from the
// one that the device runs.
func startUpdate(v *web.Visit) (string, error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return "", err
	}
	fitting, err := v.API().FirmwarePackages(v.Context(), d.Type)
	if err != nil {
		return "", err
	}
	for _, p := range fitting.Packages {
		for _, version := range p.Versions {
			if version.ID != v.PostForm.Get("version") {
				continue
			}
			runs := cmp.Or(d.Firmware.Version, d.Hardware.Revision)
			if version.Dependency != "" && version.Dependency != runs {
				return "", web.NewError(http.StatusConflict,
					"This patch requires version "+version.Dependency+", but the device runs "+
						cmp.Or(runs, "an unknown version")+".")
			}
			update := platform.FirmwareUpdate{
				Name: p.Name, Version: version.Version, URL: version.URL, Force: v.PostForm.Has("force"),
			}
			v.Subject = p.Name + " " + version.Version
			_, err := v.API().CreateOperation(v.Context(), d.ID, client.Request{Firmware: &update})
			return "", err
		}
	}
	return "", web.InvalidInput("That version is no longer in the repository, or is not compatible with this " +
		"device. Choose another version.")
}

// cancelUpdate cancels the operation that the form names, rather than whichever update is running. A different
// update may have started since the page was shown.
func cancelUpdate(v *web.Visit) (string, error) {
	return "", v.API().CancelOperation(v.Context(), v.PostForm.Get("operation"))
}
