package ui

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/desired"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
)

func init() {
	pages["devices/keep"] = page{show: showDesiredForm, actions: map[string]formAction{
		"preview": showFormAgain, "keep": setDesiredState, "waves": setDesiredState,
	}}
	searchItems.add(menuItem{order: 41, name: "Set and keep a value", address: "devices/keep", needs: keepPermissions, keywords: "write setting configure desired state profile"})
}

// keepPermissions are those that the form needs. A new profile needs access.InventoryWrite too.
const keepPermissions = createCampaignPermissions | access.DataRead

// desiredFormAddress returns the URL of the form with pairs of parameter and value, or "" if the user
// cannot send it. These parameters fill the form:
//
//	q, device     the devices, by a filter or by IDs
//	profile       the settings of that profile; with only, just those paths are chosen
//	value/3/0/14  a setting with its value
//	keep          "report" if nothing is to be written
//	preview       the preview is shown at once
func (v *visit) desiredFormAddress(pairs ...string) string {
	if !v.can(keepPermissions) || v.campaignObstacle() != "" {
		return ""
	}
	return withQuery(Root+"devices/keep", nonEmptyQuery(pairs...))
}

// desiredForm sets resources to values on some devices, and has them keep those. It saves the values
// as a profile. One device gets that at once, and several get it by a campaign.
type desiredForm struct {
	Selection       bulkFormPage
	Ticked, OnlyOne bool // the devices are named by their IDs; there is just one
	Editor          *profileEditor
	Fields          []fieldView
	Hidden          []input
	Source          string // the profile that the form was filled with
	ChooseNone      string
	Preview         *desiredPreview

	selectionErr error
	reportOnly   bool
}

// desiredPlan is what a valid form asks for.
type desiredPlan struct {
	profile compare.Profile
	stored  bool           // the profile exists with these values
	body    map[string]any // the plan of the campaign
}

// digest identifies all that the preview shows.
func (p *desiredPlan) digest() string {
	return digestOf(map[string]any{"plan": p.body, "values": p.profile.Values})
}

// readDesiredForm reads the posted form, or fills a new one from the URL.
func (v *visit) readDesiredForm() (*desiredForm, error) {
	if err := v.user.Must(keepPermissions); err != nil {
		return nil, err
	}
	if obstacle := v.campaignObstacle(); obstacle != "" {
		return nil, &pageError{Status: http.StatusConflict, Message: obstacle}
	}
	params := v.URL.Query()
	if v.PostForm.Has("q") {
		params.Set("q", v.formText("q"))
		v.URL.RawQuery = params.Encode()
	}
	f := &desiredForm{Ticked: params.Has("device"), OnlyOne: len(params["device"]) == 1, Source: params.Get("profile")}
	f.selectionErr = f.Selection.readSelection(v, maxNamedDevices)
	f.Editor = v.newProfileEditor(f.Selection.ids)
	if v.Method != http.MethodPost {
		f.reportOnly = params.Get("keep") == "report"
		return f, f.fill(v, params)
	}
	f.reportOnly = v.formText("keep") == "report"
	f.Editor.readForm(v.PostForm)
	if v.PostForm.Has("include") {
		return f, f.includeKept(v)
	}
	return f, nil
}

// fill adds the settings that the URL names. Without a profile, a single device also brings those that it keeps.
func (f *desiredForm) fill(v *visit, params url.Values) error {
	if f.Source != "" {
		source, err := v.profile(f.Source)
		if err == nil {
			err = f.Editor.setProfile(source)
		}
		if isNotFound(err) && f.OnlyOne { // the device may keep a profile that was deleted
			f.Source = ""
		} else if err != nil {
			return err
		}
		f.chooseOnly(params["only"])
		if len(f.Editor.Rows) > 1 {
			f.ChooseNone = v.addressWith("only", "none", "preview", "")
		}
	}
	for name := range params {
		if p, err := lwm2m.ParsePath(strings.TrimPrefix(name, "value")); err == nil && p.Len() >= 3 && len(f.Editor.Rows) < maxEditedValues {
			f.Editor.set(p, "", params.Get(name))
		}
	}
	if f.OnlyOne && f.Source == "" {
		return f.includeKept(v)
	}
	return nil
}

// chooseOnly takes the ticks from the rows of other resources, unless the list is empty.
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
	alignServerInstance(only, all)
	for i, p := range all {
		f.Editor.Rows[i].Chosen = len(resources) == 0 || slices.Contains(only, p)
	}
}

// includeKept adds the settings that the devices keep now, and that the form would drop.
func (f *desiredForm) includeKept(v *visit) error {
	dropped, _, _, err := f.droppedSettings(v)
	for p, value := range dropped {
		f.Editor.Rows = slices.DeleteFunc(f.Editor.Rows, func(r profileRow) bool { return p.Contains(r.Path) })
		f.Editor.setKept(p, value.Wanted)
	}
	return err
}

// droppedSettings returns what the devices keep and no chosen row has, and the IDs of those devices. A device keeps
// one profile, so the new one ends that. Of a filter's devices it looks at the first, and counts the others that keep one.
func (f *desiredForm) droppedSettings(v *visit) (dropped map[lwm2m.Path]platform.DesiredValue, losers []string, unchecked int64, err error) {
	devices := f.Selection.ids
	if !f.Ticked {
		found, err := v.findDevices(v.URL.Query().Get("q")+" desired:*", "", pageSize)
		if err != nil {
			return nil, nil, 0, err
		}
		devices, unchecked = idsOfFound(&found), found.Count.Total-int64(len(found.Devices))
	}
	var chosen []lwm2m.Path
	for _, row := range f.Editor.Rows {
		if row.Chosen {
			chosen = append(chosen, row.Path.Prefix(3))
		}
	}
	dropped = map[lwm2m.Path]platform.DesiredValue{}
	for _, id := range devices {
		paths, values, err := v.keptValues(id)
		if err != nil {
			return nil, nil, 0, err
		}
		alignServerInstance(paths, append(slices.Collect(maps.Keys(dropped)), chosen...))
		for i, p := range paths {
			if values[i].State == "exempt" || slices.Contains(chosen, p) {
				continue
			}
			if _, seen := dropped[p]; !seen {
				dropped[p] = values[i]
			}
			losers = append(losers, id)
		}
	}
	return dropped, slices.Compact(losers), unchecked, nil
}

// alignServerInstance gives paths the Server instance that the others have, if each list has just one.
// The server takes those for the same, as in package compare.
func alignServerInstance(paths, others []lwm2m.Path) {
	serverInstances := func(list []lwm2m.Path) (ids []uint16) {
		for _, p := range list {
			if p.Object() == 1 && !slices.Contains(ids, p.Instance()) {
				ids = append(ids, p.Instance())
			}
		}
		return ids
	}
	if to := serverInstances(others); len(to) == 1 && len(serverInstances(paths)) == 1 {
		for i, p := range paths {
			if p.Object() == 1 {
				paths[i] = lwm2m.NewPath(1, to[0], p.Resource())
			}
		}
	}
}

// plan checks the form, and changes nothing.
func (f *desiredForm) plan(v *visit) (p desiredPlan, err error) {
	if p.profile.Values, err = f.Editor.values(); err != nil {
		return p, err
	}
	switch s := &f.Selection; {
	case f.selectionErr != nil:
		return p, f.selectionErr
	case len(s.Missing) > 0:
		return p, &pageError{Status: http.StatusConflict, Message: s.Missing[0] + " Run the preview again."}
	case s.count == 0:
		return p, invalidInput("No device is selected.")
	}
	if err := f.nameProfile(v, &p); err != nil {
		return p, err
	}
	if err = p.profile.Check(); err == nil {
		_, err = desired.NewRevision(&p.profile, f.Editor.definitions)
	}
	if err != nil {
		return p, invalidInput("These settings cannot be used as a desired state: %v.", err)
	}
	profile := campaign.Profile{Name: p.profile.Name, Keep: campaign.KeepRepaired}
	if f.reportOnly {
		profile.Keep = campaign.KeepReported
	}
	targets := map[string]any{"filter": f.Selection.Filter}
	if f.Ticked {
		targets = map[string]any{"deviceIds": f.Selection.ids}
	}
	p.body = map[string]any{"profile": profile, "targets": targets, "canary": map[string]int{"devices": 0}, "waves": []campaign.Wave{{Percent: 100}}}
	return p, nil
}

// nameProfile takes the typed name, or else the first of these that is free or has the same values: that
// of the source, and one made of the settings. So the form never changes a stored profile.
func (f *desiredForm) nameProfile(v *visit, p *desiredPlan) error {
	lines := settingLines(campaign.DescribeSettings(p.profile.Values, f.Editor.definitions))
	if len(lines) == 0 {
		return invalidInput("%s", whyNotKept(p.profile.Values[0].Path, f.Editor.definitions))
	}
	isBlank := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	made := clipText(strings.Join(strings.FieldsFunc(lines[0].Name+" "+lines[0].Value, isBlank), " "), 38)
	if len(lines) > 1 {
		made += fmt.Sprintf(" and %d more", len(lines)-1)
	}
	typed := v.formText("name")
	for n := 0; ; n++ { // it ends, because the profiles of a tenant are bounded
		switch {
		case n == 0:
			p.profile.Name = cmp.Or(typed, f.Source, made)
		case typed != "":
			return &pageError{Status: http.StatusConflict, Message: "A profile named “" + typed + "” already exists with different settings. Choose another name, or leave the name empty."}
		case n == 1:
			p.profile.Name = made
		default:
			p.profile.Name = fmt.Sprintf("%s (%d)", made, n)
		}
		stored, err := v.profile(p.profile.Name)
		if isNotFound(err) {
			return v.user.Must(access.InventoryWrite)
		}
		if p.stored = err == nil && sameValues(stored.Values, p.profile.Values); p.stored || err != nil {
			return err
		}
	}
}

// setDesiredState carries out the plan, if the user has seen its preview. Each step can be repeated.
// The action "waves" only saves the profile, and leads to the form of a campaign.
func setDesiredState(v *visit) (string, error) {
	f, err := v.readDesiredForm()
	if err != nil {
		return "", err
	}
	p, err := f.plan(v)
	if err != nil {
		return "", err
	}
	if p.digest() != v.formText("previewed") {
		return "", &pageError{Status: http.StatusConflict, Message: "Nothing was written, because the form has changed since the preview. Check the new preview, and confirm again."}
	}
	inWaves := v.formText("do") == "waves"
	if err := checkTypedCount(v); err != nil && !inWaves {
		return "", err
	}
	if !p.stored {
		err := v.do(http.MethodPost, backend.ProfilesPath, map[string]any{"name": p.profile.Name, "values": p.profile.Values}, nil)
		if stored, _ := v.profile(p.profile.Name); err != nil && !sameValues(stored.Values, p.profile.Values) { // a double click has stored it
			return "", err
		}
	}
	switch params := v.URL.Query(); {
	case f.OnlyOne:
		_, err := v.api().KeepProfile(v.Context(), f.Selection.ids[0], p.profile.Name, platform.Keep{ReportOnly: f.reportOnly})
		return deviceAddress(f.Selection.ids[0], "desired"), err
	case inWaves:
		return v.newCampaignAddress(url.Values{
			"kind": {"profile"}, "profile": {p.profile.Name}, "keep": {v.formText("keep")}, "q": params["q"], "device": params["device"],
		}), nil
	}
	made, err := v.api().CreateCampaign(v.Context(), p.body, "ui-"+v.formText("form")+p.digest())
	if err != nil {
		return "", err
	}
	_, err = v.api().StartCampaign(v.Context(), made.ID)
	return campaignAddress(made.ID), err
}
