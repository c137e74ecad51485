package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

func init() {
	pages["devices/{id}/firmware"] = page{show: showDeviceFirmware, acts: map[string]act{"start": startUpdate, "cancel": cancelUpdate}}
	deviceTabs.add(menuItem{order: 70, name: "Firmware", address: "firmware", needs: access.InventoryRead | access.OperationRead})
}

// deviceFirmwarePage is the updates of a device, and the packages that fit it.
type deviceFirmwarePage struct {
	Top      *deviceTop
	Current  currentUpdate
	History  []updateView
	More     bool // older updates than those of History
	Packages []client.FirmwarePackage
	Chosen   string // ID of a version
	NoObject bool   // it has registered without object 5

	CanStart, CanAdd bool
}

// currentUpdate is the one that runs, or else the last one; nil where there was none.
type currentUpdate struct {
	Update *updateView
	Runs   string
}

// maxUpdatesShown bounds the updates on the tab.
const maxUpdatesShown = 20

func showDeviceFirmware(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "firmware")
	if err != nil {
		return view{}, err
	}
	d := top.Device
	query := url.Values{"deviceId": {d.ID}, "fragmentType": {platform.FirmwareFragment}, "revert": {"true"}, "pageSize": {strconv.Itoa(maxUpdatesShown + 1)}}
	updates, _, err := listed[updateOperation](v, platform.OperationsPath, platform.Operations, query)
	if err != nil {
		return view{}, err
	}
	p := deviceFirmwarePage{
		Top: top, Current: currentUpdate{Runs: cmp.Or(d.Firmware.Version, d.Hardware.Revision)}, More: len(updates) > maxUpdatesShown,
		Chosen: v.PostForm.Get("version"), NoObject: len(d.Registration.Objects) > 0 && !d.has("5"),
		CanStart: v.can(access.OperationCreate), CanAdd: v.can(mayAddPackages),
	}
	p.Current.Update, p.History = updateViews(updates[:min(len(updates), maxUpdatesShown)], v.clock)
	if partsOf(v.Request) == nil { // the form is not live
		fitting, err := v.api().FirmwarePackages(v.Context(), d.Type)
		if err != nil {
			return view{}, err
		}
		p.Packages = slices.DeleteFunc(fitting.Packages, func(p client.FirmwarePackage) bool { return len(p.Versions) == 0 })
	}
	return view{template: "device-firmware", title: "Firmware of " + d.Name, section: "devices", data: p}, nil
}

func startUpdate(v *visit) (string, error) {
	d, err := v.device(v.PathValue("id"))
	if err != nil {
		return "", err
	}
	fitting, err := v.api().FirmwarePackages(v.Context(), d.Type)
	if err != nil {
		return "", err
	}
	for _, p := range fitting.Packages {
		for _, version := range p.Versions {
			if version.ID != v.PostForm.Get("version") {
				continue
			}
			if runs := cmp.Or(d.Firmware.Version, d.Hardware.Revision); version.Dependency != "" && version.Dependency != runs {
				return "", &fault{Status: http.StatusConflict, Message: "This is a patch for " + version.Dependency + ", and the device runs " + cmp.Or(runs, "an unknown version") + "."}
			}
			update := platform.FirmwareUpdate{Name: p.Name, Version: version.Version, URL: version.URL, Force: v.PostForm.Has("force")}
			_, err := v.api().CreateOperation(v.Context(), d.ID, client.Request{Firmware: &update})
			return "", err
		}
	}
	return "", &fault{Status: http.StatusUnprocessableEntity, Message: "That version is no longer in the repository, or does not fit this device. Choose another."}
}

// cancelUpdate names the operation: the one that runs by now may be another than was shown.
func cancelUpdate(v *visit) (string, error) {
	return "", v.api().CancelOperation(v.Context(), v.PostForm.Get("operation"))
}
