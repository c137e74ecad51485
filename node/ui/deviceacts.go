package ui

import (
	"net/http"

	"dormouse/actors/access"
	"dormouse/codec/platform"
)

func init() {
	pages["devices/{id}/delete"] = page{show: showDeletion, acts: map[string]act{"delete": deleteDevice}}
}

// deviceActs are what the head of every page of a device does.
var deviceActs = map[string]act{"name": nameDevice, "suspend": suspendDevice}

// backTo is where a form of the head came from.
func backTo(v *visit) string { return inner(v.PostFormValue("back")) }

func nameDevice(v *visit) (string, error) {
	name := v.PostFormValue("name")
	if name == "" {
		return "", &fault{Status: http.StatusUnprocessableEntity, Message: "A device has a name."}
	}
	return backTo(v), v.ask(http.MethodPut, platform.ObjectsPath+"/"+v.PathValue("id"), map[string]string{"name": name}, nil)
}

func suspendDevice(v *visit) (string, error) {
	how := map[string]bool{"suspended": v.PostFormValue("suspended") == "true"}
	return backTo(v), v.ask(http.MethodPut, platform.DeviceAddress(v.PathValue("id"), "suspension"), how, nil)
}

// deletionPage asks before a device goes.
type deletionPage struct {
	Device  *device
	Back    string
	Command string // that does the same
}

func showDeletion(v *visit) (view, error) {
	if !v.can(access.DeviceAdmin) {
		return view{}, &fault{Status: http.StatusForbidden, Message: "You may look at devices, not delete them."}
	}
	d, err := v.device(v.PathValue("id"))
	if err != nil {
		return view{}, err
	}
	p := deletionPage{d, deviceAddress(d.ID, ""), "dormouse devices remove " + d.ID}
	return view{template: "deletion", title: "Delete " + d.Name, section: "devices", data: p}, nil
}

func deleteDevice(v *visit) (string, error) {
	return Root + "devices", v.api().DeleteDevice(v.Context(), v.PathValue("id"))
}
