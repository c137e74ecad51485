package ui

import (
	"net/http"

	"dormouse/actors/access"
	"dormouse/codec/platform"
)

func init() {
	pages["devices/{id}/delete"] = page{show: showDeletion, actions: map[string]formAction{"delete": deleteDevice}}
}

// deviceHeaderActions holds the actions of the forms in a device's header.
var deviceHeaderActions = map[string]formAction{"name": renameDevice, "suspend": suspendDevice}

// returnAddress returns the page from which a form of the header was posted, or "".
func returnAddress(v *visit) string { return localAddress(v.PostFormValue("back")) }

func renameDevice(v *visit) (string, error) {
	name := v.PostFormValue("name")
	if name == "" {
		return "", invalidInput("The name must not be empty.")
	}
	return returnAddress(v), v.do(http.MethodPut, platform.ObjectsPath+"/"+v.PathValue("id"), map[string]string{"name": name}, nil)
}

func suspendDevice(v *visit) (string, error) {
	how := map[string]bool{"suspended": v.PostFormValue("suspended") == "true"}
	return returnAddress(v), v.do(http.MethodPut, platform.DeviceAddress(v.PathValue("id"), "suspension"), how, nil)
}

// deletionPage asks before a device is deleted.
type deletionPage struct {
	Device  *device
	Back    string
	Command string // the dormouse command that deletes the device

	EndDevices string // how many go with it, such as "3 end devices"; "" for none
}

func showDeletion(v *visit) (view, error) {
	if !v.can(access.DeviceAdmin) {
		return view{}, &pageError{Status: http.StatusForbidden, Message: "You do not have permission to delete devices. Ask a device admin."}
	}
	d, err := v.device(v.PathValue("id"))
	if err != nil {
		return view{}, err
	}
	p := deletionPage{Device: d, Back: deviceAddress(d.ID, ""), Command: v.cliCommand("devices remove " + d.ID)}
	if p.EndDevices, err = v.countEndDevices(d.ID); err != nil {
		return view{}, err
	}
	return view{template: "deletion", title: "Delete " + d.Name, section: "devices", data: p}, nil
}

func deleteDevice(v *visit) (string, error) {
	return Root + "devices", v.api().DeleteDevice(v.Context(), v.PathValue("id"))
}
