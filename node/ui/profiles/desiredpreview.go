package profiles

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// desiredPreview describes what submitting the desired state form would do.
type desiredPreview struct {
	Sentence, Effect, Profile string
	Settings                  []campaignview.SettingLine
	// Dropped lists the settings that would be removed from the devices' desired states.
	Dropped []campaignview.SettingLine
	// Losers names the first devices that would lose a dropped setting, followed by a count of the others.
	Losers []string
	// Unchecked says how many more devices have a desired state that was not checked for dropped settings.
	Unchecked string
	Warnings  []string
	Button    string
	Confirm   []web.Input
}

// onlyPresentDevices explains that the form evaluates its filter once.
const onlyPresentDevices = "Only the devices that match now get the profile. To cover devices that match later, " +
	"such as new members of a group, choose “In waves…” and tick “Also include devices that match later”."

// showDesiredForm shows the form that sets a desired state. It adds the preview if the form was posted
// or the URL has the parameter "preview".
func showDesiredForm(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	hasPreview := v.Method == http.MethodPost || v.URL.Query().Has("preview")
	f, err := readDesiredForm(v, hasPreview)
	if err != nil {
		return web.View{}, err
	}
	f.Hidden = []web.Input{web.HiddenInput("form", cmp.Or(v.FormText("form"), rand.Text()))}
	if hasPreview {
		if err := f.addPreview(v); err != nil {
			v.FormError = cmp.Or(v.FormError, web.AsError(err))
		}
	}
	if !f.Ticked {
		f.Fields = []web.Input{deviceview.FilterField.Filled("q", fleetview.NameGroups(v, v.URL.Query().Get("q")))}
		f.Fields[0].Hint += " Devices that match later are not included."
		f.Fields = append(f.Fields, fleetview.IncludeUnknownField(fleetview.IncludesUnknown(v)))
	}
	drift := web.Input{Name: "keep", Label: "If a device differs", Options: []web.InputOption{
		{Value: "true", Label: "Write it, and repair later drift"},
		{Value: "report", Label: "Write nothing, and report drift"},
	}}
	if f.reportOnly {
		drift.Value = "report"
	}
	f.Fields = append(f.Fields, drift, web.Input{
		Name: "name", Label: "Name of the profile", Value: v.FormText("name"),
		Hint: "The settings are saved as a profile with this name. If empty, a name is generated from the settings.",
	})
	return web.View{Template: "desired-form", Title: "Set and keep values", Section: "devices", Data: f}, nil
}

// addPreview adds the preview to the form. The preview says which values would be written to which
// devices, and which settings would be removed from the desired states of those devices.
func (f *desiredForm) addPreview(v *web.Visit) error {
	plan, err := f.plan(v)
	if err != nil {
		return err
	}
	dropped, affected, unchecked, err := f.droppedSettings(v)
	if err != nil {
		return err
	}
	p := &desiredPreview{
		Settings: campaignview.SettingLines(rollout.DescribeSettings(plan.profile.Values, f.Editor.definitions)),
		Button:   "Write and keep",
		Effect: "Each value that differs is written as soon as the device is reachable, " +
			"and later drift is repaired. Other settings are not changed.",
		Warnings: slices.Concat(f.Selection.Warnings, f.Editor.warnings(plan.profile.Values)),
		Profile:  "The settings will be saved as the new profile “" + plan.profile.Name + "”.",
	}
	devices := words.Count(f.Selection.Count, "device")
	settings := words.Count(int64(len(p.Settings)), "setting")
	p.Sentence = devices + " would keep " + settings
	if f.reportOnly {
		p.Sentence = devices + " would be checked for " + settings
		p.Effect = "Nothing is written. A device whose values differ is shown as drifted."
		p.Button = "Check and report"
	} else if !f.OnlyOne {
		usual := rollout.DefaultPlan()
		p.Effect += fmt.Sprintf(" A campaign applies the settings to up to %d devices per minute. "+
			"It skips devices that lack a required object instance, "+
			"and pauses if many devices fail. %s To change these options, choose “In waves…”.",
			usual.Limits.StartsPerMinute, view.DescribeWatch(&usual))
	}
	if !f.Ticked {
		p.Effect += " " + onlyPresentDevices
	}
	if plan.stored {
		p.Profile = "These settings are already saved as the profile “" + plan.profile.Name + "”."
	}
	for _, path := range slices.SortedFunc(maps.Keys(dropped), lwm2m.Path.Compare) {
		d := dropped[path]
		p.Dropped = append(p.Dropped, campaignview.NewSettingLine(d.Name, path.String(), d.Unit, d.Wanted))
	}
	for i, id := range affected {
		if i == deviceview.MaxNamed {
			p.Losers = append(p.Losers, fmt.Sprintf("and %d more", len(affected)-i))
			break
		}
		d, err := deviceview.LoadDevice(v, id)
		if err != nil {
			return err
		}
		p.Losers = append(p.Losers, d.Name)
	}
	if unchecked > 0 {
		p.Unchecked = words.Count(unchecked, "more device")
	}
	f.Preview = p
	f.Hidden = append(f.Hidden, web.HiddenInput("previewed", plan.digest()), f.shownDevices)
	for _, in := range web.ConfirmInputs(f.Selection.Count, "") {
		if in.Type == "hidden" {
			f.Hidden = append(f.Hidden, in)
		} else {
			p.Confirm = append(p.Confirm, in)
		}
	}
	return nil
}
