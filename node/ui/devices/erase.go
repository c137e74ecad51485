package devices

import (
	"net/http"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// erasePage has the form that erases a device's history. The API's confirmation then shows the counts.
type erasePage struct {
	Device  *deviceview.Device
	Back    string
	Erasure *deviceview.ErasureNote
	Form    *web.ChangeForm
}

var eraseActions = map[string]web.FormAction{"erase": web.ChangeAction(eraseDevice)}

func showErase(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.DeviceAdmin); err != nil {
		return web.View{}, err
	}
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return web.View{}, err
	}
	links, err := deviceview.LoadReplacement(v, d)
	if err != nil {
		return web.View{}, err
	}
	inputs := []web.Input{{
		Name: "until", Label: "Erase everything before", Type: web.TimeFieldType(v, "until"), Required: true,
		Hint: "In the time zone " + web.ZoneOf(v.Clock).String() + ". The next page shows what will be erased, and asks you to confirm.",
	}}
	if links.Replaces != nil {
		inputs = append(inputs, web.Input{
			Name: "replaced", Field: "includeReplaced", Label: "The devices that this one has replaced", Type: "radio", Required: true,
			Options: []web.InputOption{{Value: "include", Label: "Erase their history too"}, {Value: "spare", Label: "Keep their history"}},
			Hint:    "They are still in their groups, whose users can read whatever you keep.",
		})
	}
	form := web.NewChangeForm(v, "erase", "Erase the history…", "danger", inputs...)
	p := erasePage{Device: d, Back: web.DeviceURL(d.ID, ""), Erasure: deviceview.LoadErasure(v, d), Form: form}
	return web.View{Template: "erase-device", Title: "Erase the history of " + d.Name, Section: "devices", Data: p}, nil
}

func eraseDevice(v *web.Visit) (web.APIChange, error) {
	until, err := web.ParseTimeField(v, "until")
	if err != nil {
		return web.APIChange{}, err
	}
	id := v.PathValue("id")
	return web.APIChange{
		Method: http.MethodPost, Path: platform.DeviceAddress(id, api.ErasureResource),
		Body: api.ErasureRequest{
			Until: until, Zone: until.Location().String(),
			IncludeReplaced: v.FormText("replaced") == "include", SpareReplaced: v.FormText("replaced") == "spare",
		},
		Next: web.DeviceURL(id, ""),
	}, nil
}
