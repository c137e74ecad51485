package deviceview

import (
	"net/http"
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// HeaderActions holds the actions of the forms in a device's header.
var HeaderActions = map[string]web.FormAction{"name": renameDevice, "suspend": suspendDevice}

// returnAddress returns the page from which a form of the header was posted, or "".
func returnAddress(v *web.Visit) string { return web.LocalAddress(v.PostFormValue("back")) }

func renameDevice(v *web.Visit) (string, error) {
	name := v.PostFormValue("name")
	if name == "" {
		return "", web.InvalidField("name", "The name must not be empty.")
	}
	return returnAddress(v), v.Do(http.MethodPut, platform.ObjectsPath+"/"+url.PathEscape(v.PathValue("id")),
		platform.ObjectChangeJSON{Name: &name}, nil)
}

func suspendDevice(v *web.Visit) (string, error) {
	how := platform.Suspension{Suspended: v.PostFormValue("suspended") == "true"}
	d, err := LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return "", err
	}
	device := "The device " + words.ClipForSentence(d.Name)
	v.Outcome.Message = device + " has been resumed, and may connect again."
	if how.Suspended {
		v.Outcome = web.Outcome{Message: device + " has been suspended.", Undo: v.UndoBy("suspend", "back", returnAddress(v))}
	}
	return returnAddress(v), v.Do(http.MethodPut, platform.DeviceAddress(v.PathValue("id"), "suspension"), how, nil)
}
