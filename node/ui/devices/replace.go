package devices

import (
	"encoding/json"
	"net/http"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// replacePage has the form that replaces a device or, once it is replaced, the forms that finish and undo that.
type replacePage struct {
	Device        *deviceview.Device
	Back          string
	By            *replacement.Other // nil unless the device is replaced
	Successor     web.Link
	When          string
	Result        replacement.View // of the form that was just sent
	UndoWarnings  []string
	Replace, Undo *web.ChangeForm
}

var replaceActions = map[string]web.FormAction{
	"replace": web.ChangeAction(replaceDevice), "undo": web.ChangeAction(undoReplacement),
}

func showReplace(v *web.Visit) (web.View, error) {
	if err := v.User.Must(access.DeviceAdmin); err != nil {
		return web.View{}, err
	}
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return web.View{}, err
	}
	links, err := deviceview.LoadReplacement(v, d)
	p := replacePage{
		Device: d, Back: web.DeviceURL(d.ID, ""),
		By: links.ReplacedBy, Successor: web.Link{Name: "a device that is no longer here"},
	}
	p.Result, _ = v.FormResult.(replacement.View)
	if p.By == nil {
		p.Replace = newReplaceForm(v)
	} else {
		p.When = v.Clock.Stamp(p.By.At)
		p.Undo = web.NewChangeForm(v, "undo", "Undo the replacement", "danger")
		if p.By.ID != "" {
			p.Successor = web.Link{Name: p.By.Endpoint, Address: web.DeviceURL(p.By.ID, "")}
			successor, _ := ids.ParseObject(p.By.ID)
			p.UndoWarnings = api.ConfigPlan{Undo: successor}.Preview(v.Context(), v.API())
		}
		if p.By.ID != "" && p.By.State != replacement.Completed {
			p.Replace = web.NewChangeForm(v, "replace", "Finish the replacement", "main", web.HiddenInput("device", p.By.Endpoint))
		}
	}
	return web.View{Template: "replace-device", Title: "Replace " + d.Name, Section: "devices", Data: p}, err
}

func newReplaceForm(v *web.Visit) *web.ChangeForm {
	return web.NewChangeForm(v, "replace", "Replace the device", "main",
		web.Input{Name: "device", Label: "New device", Required: true, Hint: "The endpoint name of a device that you have already added."},
		web.Input{Name: "at", Label: "Time of the exchange", Type: web.TimeFieldType(v, "at"),
			Hint: "In the time zone " + web.ZoneOf(v.Clock).String() + ". The default is the current time. " +
				"In consumption, the old device counts up to this time, and the new device from then on."},
		web.Input{Name: "oldReading", Label: "Final reading of the old meter",
			Hint: "The total on its dial, in the unit of its stored readings. Without both readings, the consumption around the exchange is incomplete."},
		web.Input{Name: "newReading", Label: "First reading of the new meter"},
		web.Input{Name: "series", Label: "Series of the readings", Type: "series", Hint: "Needed only if the old meter has several, for example Water.total."})
}

func replaceDevice(v *web.Visit) (web.APIChange, error) {
	body := replacement.Request{
		Device: v.FormText("device"), Series: v.FormText("series"),
		OldReading: json.Number(v.FormText("oldReading")), NewReading: json.Number(v.FormText("newReading")),
	}
	if v.FormText("at") != "" {
		at, err := web.ParseTimeField(v, "at")
		if err != nil {
			return web.APIChange{}, err
		}
		body.At = at
	}
	err := body.NormalizeReadings()
	if err != nil {
		return web.APIChange{}, web.InvalidInput("%v.", err)
	}
	return web.APIChange{
		Method: http.MethodPut, Path: platform.DeviceAddress(v.PathValue("id"), replacement.Resource), Body: body,
		OnAnswer: func(answer []byte) (string, error) {
			done := replacement.View{ReplacedBy: new(replacement.Other)}
			err := json.Unmarshal(answer, &done)
			if len(done.Warnings)+len(done.Followed) > 0 {
				v.FormResult = done
				return "", web.ErrShowFormAgain
			}
			return web.DeviceURL(done.ReplacedBy.ID, ""), err
		},
	}, nil
}

func undoReplacement(v *web.Visit) (web.APIChange, error) {
	id := v.PathValue("id")
	return web.APIChange{
		Method: http.MethodDelete, Path: platform.DeviceAddress(id, replacement.Resource), Next: web.DeviceURL(id, ""),
	}, nil
}
