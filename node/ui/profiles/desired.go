package profiles

import (
	"cmp"

	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// desiredPage shows the desired state of a device, value by value. The UI says that a device "keeps"
// the profile that is its desired state.
type desiredPage struct {
	Top *deviceview.Header
	New string // link to the form that sets a desired state, or ""
}

func showDesiredState(v *web.Visit, top *deviceview.Header) (web.View, error) {
	if d := top.Desired; d != nil {
		timesErr := d.AddReceivedTimes(v, top.Device.ID)
		compareErr := d.CompareWithProfile(v)
		if err := cmp.Or(timesErr, compareErr); err != nil {
			return web.View{}, err
		}
	}
	p := desiredPage{top, campaignview.KeepFormAddress(v, "device", top.Device.ID)}
	return web.View{Template: "desired", Title: "Desired state, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// readKeptValues queues an operation that reads the resources of the desired state from the device.
func readKeptValues(v *web.Visit) (string, error) {
	text, err := campaignview.ReadKeptCommands(v, []string{v.PathValue("id")})
	if err == nil && text == "" {
		err = web.InvalidInput("There are no settings to read from the device, " +
			"because its desired state does not contain any values.")
	}
	if err != nil {
		return "", err
	}
	return "", queueOnce(v, v.PathValue("id"), text)
}

func stopKeeping(v *web.Visit) (string, error) {
	return "", v.API().StopKeeping(v.Context(), v.PathValue("id"))
}
