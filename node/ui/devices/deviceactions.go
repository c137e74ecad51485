package devices

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// deletionPage asks before a device is deleted.
type deletionPage struct {
	Device  *deviceview.Device
	Back    string
	Command string // the dormouse command that deletes the device

	Plan *web.ShownPlan
}

func showDeletion(v *web.Visit) (web.View, error) {
	if !v.Can(access.DeviceAdmin) {
		return web.View{}, web.NewError(http.StatusForbidden, "You do not have permission to delete devices. Ask a device admin.")
	}
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return web.View{}, err
	}
	p := deletionPage{Device: d, Back: web.DeviceURL(d.ID, ""), Command: v.CliCommand("devices remove " + d.ID)}
	p.Plan = web.PreviewPlan(v, http.MethodDelete, platform.ObjectsPath+"/"+d.ID)
	return web.View{Template: "deletion", Title: "Delete " + d.Name, Section: "devices", Data: p}, nil
}

func deleteDevice(v *web.Visit) (string, error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err == nil { // otherwise the deletion reports the reason, or the message lacks the name
		v.Outcome.Message = "The device " + words.ClipForSentence(d.Name) + " has been deleted."
	}
	return web.Root + "devices", v.API().DeleteDevice(v.Context(), v.PathValue("id"))
}
