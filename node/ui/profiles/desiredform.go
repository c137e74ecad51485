package profiles

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// desiredForm is the form that sets the desired state of the selected devices. It saves the entered
// values as a profile. The profile is assigned directly to a single device, and through a campaign to
// several devices.
type desiredForm struct {
	Selection       deviceview.Selection
	Ticked, OnlyOne bool // whether the devices are selected by ID, and whether there is exactly one ID
	Editor          *profileEditor
	Fields          []web.Input
	Hidden          []web.Input
	Source          string // the profile that the form was filled with
	ChooseNone      string
	Preview         *desiredPreview

	selectionErr error
	shownDevices web.Input // binds a preview to its devices
	reportOnly   bool
}

// desiredPlan is the change that a valid desiredForm requests.
type desiredPlan struct {
	profile profile.Profile
	stored  bool         // the profile exists with these values
	body    rollout.Plan // the plan of the campaign
}

// digest returns a hash of the campaign plan and the values, to detect changes after the preview.
func (p *desiredPlan) digest() string {
	return web.DigestOf([]any{p.body, p.profile.Values})
}

// readDesiredForm reads the posted form, or fills a new one from the URL.
func readDesiredForm(v *web.Visit, hasPreview bool) (*desiredForm, error) {
	if err := v.User.Must(campaignview.KeepPermissions); err != nil {
		return nil, err
	}
	params := v.URL.Query()
	if v.PostForm.Has("q") {
		params.Set("q", v.FormText("q"))
		v.URL.RawQuery = params.Encode()
	}
	f := &desiredForm{Ticked: params.Has("device"), OnlyOne: len(params["device"]) == 1, Source: params.Get("profile")}
	if hasPreview {
		f.shownDevices = deviceview.FilteredByURL(v).Input(v)
	}
	f.selectionErr = f.Selection.Read(v, deviceview.MaxNamed)
	f.Editor = newProfileEditor(v, f.Selection.IDs)
	if v.Method != http.MethodPost {
		f.reportOnly = params.Get("keep") == "report"
		return f, f.fill(v, params)
	}
	f.reportOnly = v.FormText("keep") == "report"
	f.Editor.readForm(v.PostForm)
	if v.PostForm.Has("include") {
		return f, f.includeKept(v)
	}
	return f, nil
}

// fill adds the profile and the settings that the URL names. If a single device is selected and there
// is no source profile, it also adds the settings of that device's current desired state.
func (f *desiredForm) fill(v *web.Visit, params url.Values) error {
	if f.Source != "" {
		source, err := campaignview.LoadProfile(v, f.Source)
		if err == nil {
			err = f.Editor.setProfile(source)
		}
		if web.IsNotFound(err) && f.OnlyOne { // the device's desired state may come from a deleted profile
			f.Source = ""
		} else if err != nil {
			return err
		}
		f.chooseOnly(params["only"])
		if len(f.Editor.Rows) > 1 {
			f.ChooseNone = v.AddressWith("only", "none", "preview", "")
		}
	}
	for name := range params {
		if p, err := lwm2m.ParsePath(strings.TrimPrefix(name, "value")); err == nil && p.Len() >= 3 &&
			len(f.Editor.Rows) < maxEditedValues {
			f.Editor.set(p, "", params.Get(name))
		}
	}
	if f.OnlyOne && f.Source == "" {
		return f.includeKept(v)
	}
	return nil
}

// chooseOnly selects the rows of the listed resources and deselects all others. If the list is empty,
// it selects every row.
func (f *desiredForm) chooseOnly(resources []string) {
	var only, all []lwm2m.Path
	for _, text := range resources {
		if p, err := lwm2m.ParsePath(text); err == nil && p.IsResource() {
			only = append(only, p)
		}
	}
	for _, row := range f.Editor.Rows {
		all = append(all, row.Path.Prefix(3))
	}
	campaignview.AlignServerInstance(only, all)
	for i, p := range all {
		f.Editor.Rows[i].Chosen = len(resources) == 0 || slices.Contains(only, p)
	}
}

// includeKept adds the settings of the devices' current desired states that the form would otherwise
// drop.
func (f *desiredForm) includeKept(v *web.Visit) error {
	dropped, _, _, err := f.droppedSettings(v)
	for p, value := range dropped {
		f.Editor.Rows = slices.DeleteFunc(f.Editor.Rows, func(r profileRow) bool { return p.Contains(r.Path) })
		f.Editor.setKept(p, value.Wanted)
	}
	return err
}

// droppedSettings returns the settings that are in the devices' current desired states but not in a
// selected row, and the IDs of the devices that have such settings. A device has only one desired
// state, so the new profile would drop these settings. If a search filter selects the devices, only the
// first page of devices with a desired state is checked, and unchecked is the number of the remaining
// ones.
func (f *desiredForm) droppedSettings(
	v *web.Visit,
) (dropped map[lwm2m.Path]platform.DesiredValue, affected []string, unchecked int64, err error) {
	devices := f.Selection.IDs
	if !f.Ticked {
		found, err := fleetview.FindDevices(v, v.URL.Query().Get("q")+" desired:*", "", web.PageSize)
		if err != nil {
			return nil, nil, 0, err
		}
		devices = idsOfFound(&found)
		unchecked = found.Count.Total - int64(len(found.Devices))
	}
	var chosen []lwm2m.Path
	for _, row := range f.Editor.Rows {
		if row.Chosen {
			chosen = append(chosen, row.Path.Prefix(3))
		}
	}
	dropped = map[lwm2m.Path]platform.DesiredValue{}
	for _, id := range devices {
		paths, values, err := campaignview.KeptValues(v, id)
		if err != nil {
			return nil, nil, 0, err
		}
		campaignview.AlignServerInstance(paths, append(slices.Collect(maps.Keys(dropped)), chosen...))
		for i, p := range paths {
			if values[i].State == "exempt" || slices.Contains(chosen, p) {
				continue
			}
			if _, seen := dropped[p]; !seen {
				dropped[p] = values[i]
			}
			affected = append(affected, id)
		}
	}
	return dropped, slices.Compact(affected), unchecked, nil
}

// plan validates the form and returns the change that it requests, without applying that change.
func (f *desiredForm) plan(v *web.Visit) (p desiredPlan, err error) {
	p.profile.Values, err = f.Editor.values()
	if err != nil {
		return p, err
	}
	switch s := &f.Selection; {
	case f.selectionErr != nil:
		return p, f.selectionErr
	case len(s.Missing) > 0:
		return p, web.NewError(http.StatusConflict, s.Missing[0]+" Run the preview again.")
	case s.Count+s.Spared == 0:
		return p, web.InvalidInput("No device is selected.")
	}
	if err := f.nameProfile(v, &p); err != nil {
		return p, err
	}
	err = p.profile.Check()
	if err == nil {
		_, err = desired.NewRevision(&p.profile, f.Editor.definitions)
	}
	if err != nil {
		return p, web.InvalidInput("These settings cannot be used as a desired state: %v.", err)
	}
	p.body = rollout.DefaultPlan()
	p.body.Profile = &rollout.Profile{Name: p.profile.Name, Keep: rollout.KeepRepaired}
	if f.reportOnly {
		p.body.Profile.Keep = rollout.KeepReported
	}
	p.body.Canary.Devices = new(0)
	p.body.Waves = []rollout.Wave{{Percent: 100}}
	p.body.Targets.Filter = f.Selection.Filter
	p.body.IncludeUnknown = fleetview.IncludesUnknown(v)
	if f.Ticked {
		p.body.Targets, err = campaignview.DeviceTargets(f.Selection.IDs)
	}
	return p, err
}

// nameProfile chooses the name of the profile. A name is usable if no profile has it, or if the profile
// that has it contains the same values, so the form never changes a stored profile. If the user typed a
// name, that name must be usable. Otherwise nameProfile takes the first usable one of these: the name
// of the source profile, a name generated from the settings, and the generated name followed by a
// number.
func (f *desiredForm) nameProfile(v *web.Visit, p *desiredPlan) error {
	lines := campaignview.SettingLines(rollout.DescribeSettings(p.profile.Values, f.Editor.definitions))
	if len(lines) == 0 {
		return web.InvalidInput("%s", campaignview.WhyNotKept(p.profile.Values[0].Path, f.Editor.definitions))
	}
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	made := human.Clip(strings.Join(strings.FieldsFunc(lines[0].Name+" "+lines[0].Value, isSeparator), " "), 38)
	if len(lines) > 1 {
		made += fmt.Sprintf(" and %d more", len(lines)-1)
	}
	typed := v.FormText("name")
	for n := 0; ; n++ { // the loop ends because a tenant has a limited number of profiles
		switch {
		case n == 0:
			p.profile.Name = cmp.Or(typed, f.Source, made)
		case typed != "":
			return web.NewError(http.StatusConflict, "A profile named “"+typed+
				"” already exists with different settings. Choose another name, or leave the name empty.")
		case n == 1:
			p.profile.Name = made
		default:
			p.profile.Name = fmt.Sprintf("%s (%d)", made, n)
		}
		stored, err := campaignview.LoadProfile(v, p.profile.Name)
		if web.IsNotFound(err) {
			return v.User.Must(access.InventoryWrite)
		}
		p.stored = err == nil && sameValues(stored.Values, p.profile.Values)
		if p.stored || err != nil {
			return err
		}
	}
}

// setDesiredState carries out the plan, provided that the user has seen its preview. Each step is
// idempotent, so the form can safely be submitted again. For several devices, the action "waves" only
// saves the profile and redirects to the form for a new campaign.
func setDesiredState(v *web.Visit) (string, error) {
	f, err := readDesiredForm(v, false)
	if err != nil {
		return "", err
	}
	p, err := f.plan(v)
	if err != nil {
		return "", err
	}
	if p.digest() != v.FormText("previewed") {
		return "", web.NewError(http.StatusConflict, "Nothing was written, because the form has changed since the preview. "+
			"Check the new preview, and confirm again.")
	}
	inWaves := v.FormText("do") == "waves"
	if !inWaves {
		err = cmp.Or(deviceview.FilteredByURL(v).Check(v), web.CheckTypedCount(v, ""))
	}
	if err != nil {
		return "", err
	}
	if !p.stored {
		err := v.Do(http.MethodPost, api.ProfilesPath,
			api.NewProfile{Profile: p.profile}, nil)
		// Ignore the error if the profile now exists with these values, as it does after a double click.
		stored, _ := campaignview.LoadProfile(v, p.profile.Name)
		if err != nil && !sameValues(stored.Values, p.profile.Values) {
			return "", err
		}
	}
	switch params := v.URL.Query(); {
	case f.OnlyOne:
		_, err := v.API().KeepProfile(v.Context(), f.Selection.IDs[0], p.profile.Name,
			platform.Keep{ReportOnly: f.reportOnly})
		return web.DeviceURL(f.Selection.IDs[0], "desired"), err
	case inWaves:
		return campaignview.NewFormAddress(v, url.Values{
			"kind": {"profile"}, "profile": {p.profile.Name}, "keep": {v.FormText("keep")}, "q": params["q"],
			"device": params["device"],
		}), nil
	}
	made, err := v.API().CreateCampaign(v.Context(), p.body, "ui-"+v.FormText("form")+p.digest())
	if err != nil {
		return "", err
	}
	_, err = v.API().StartCampaign(v.Context(), made.ID)
	return campaignview.Address(made.ID), err
}
