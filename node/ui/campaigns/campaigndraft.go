package campaigns

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// campaignKind is a tab of the campaign form, with the fields that specify what the campaign sends.
type campaignKind struct {
	kind         campaign.Kind
	name, fields string
	needs        access.Permissions
}

var campaignKinds = []campaignKind{
	{campaign.Firmware, "Firmware", "firmware", 0},
	{campaignview.SoftwareKind, "Software", "software.version software.type", 0},
	{campaign.Command, "Command", "operationPrototype", 0},
	{campaign.Profile, "Profile", "profile.name profile.keep", access.DataRead},
}

// chooseCampaignKind returns the tab with the given name. If there is no such tab, it returns the tab
// that can show the plan.
func chooseCampaignKind(name string, p *rollout.Plan) campaignKind {
	own := campaign.Firmware
	if plannedSoftware(p) != nil {
		own = campaignview.SoftwareKind
	} else if p.Prototype != nil {
		own = campaign.Command
	} else if p.Profile != nil {
		own = campaign.Profile
	}
	at := slices.IndexFunc(campaignKinds, func(k campaignKind) bool { return string(k.kind) == name })
	if at < 0 {
		at = slices.IndexFunc(campaignKinds, func(k campaignKind) bool { return k.kind == own })
	}
	return campaignKinds[at]
}

// campaignDraft is the state of the campaign form: the values of the stored or default plan (shown),
// and the values that the user has entered (typed).
type campaignDraft struct {
	stored       *rollout.Campaign // nil for a new campaign
	rulesOnly    bool              // the form has only the fields that can be changed after the start
	tab          campaignKind
	ticked       []string // for a new campaign: the IDs of individually selected devices
	main, names  []string // the fields outside the collapsible groups, and all fields
	shown, typed url.Values
	zone         *time.Location
}

// readCampaignDraft builds the state of the form from the campaign that the URL names, or from the
// URL's parameters for a new campaign.
func readCampaignDraft(v *web.Visit) (d *campaignDraft, err error) {
	d = &campaignDraft{zone: web.ZoneOf(v.Clock)}
	plan := rollout.DefaultPlan()
	params := v.URL.Query()
	if v.PathValue("campaign") == "" {
		d.ticked = params["device"]
		err = v.User.Must(campaignview.CreatePermissions)
	} else {
		d.stored, err = campaignToChange(v)
		if err == nil {
			plan = d.stored.Plan
			d.rulesOnly = d.stored.State != rollout.Draft
		}
	}
	if err != nil {
		return nil, err
	}
	d.tab = chooseCampaignKind(params.Get("kind"), &plan)
	d.chooseFields()
	d.shown = planTexts(*withGroupNames(v, plan), d.zone)
	if v.Method == http.MethodPost {
		d.typed = v.PostForm
		return d, nil
	}
	d.typed = maps.Clone(d.shown)
	if d.stored == nil {
		d.typed.Set("software.version", params.Get("package"))
		d.typed.Set("firmware", params.Get("package"))
		d.typed.Set("profile.name", params.Get("profile"))
		d.typed.Set("profile.keep", params.Get("keep"))
		if filter, err := deviceview.ParseFilter(v); err != nil { // the preview will say what is wrong
			d.typed.Set("targets.filter", params.Get("q"))
		} else if filter != platform.AllDevices {
			d.typed.Set("targets.filter", fleetview.NameGroups(v, filter))
		}
	}
	return d, nil
}

// chooseFields decides which fields the form has, and stores their names in d.main and d.names.
func (d *campaignDraft) chooseFields() {
	d.main = strings.Fields(d.tab.fields)
	if len(d.ticked) == 0 {
		d.main = append(d.main, "targets.filter", "targets.dynamic")
	}
	d.main = append(d.main, "requires", fleetview.IncludeUnknown, "name", "note")
	d.names = slices.Clone(d.main)
	for _, fold := range campaignFolds {
		d.names = append(d.names, strings.Fields(fold.fields)...)
	}
	if d.rulesOnly {
		d.names = slices.DeleteFunc(d.names, func(name string) bool { return !isRuleField(name) })
	}
}

// keepsTargets reports whether the stored campaign selects its devices by something other than a
// filter. Such targets are kept unless the user enters a filter.
func (d *campaignDraft) keepsTargets() bool { return d.stored != nil && d.stored.Targets.Filter == "" }

// body returns the body of the API request: the plan for a new campaign, or the changes for a stored
// campaign.
func (d *campaignDraft) body() (platform.Members, error) {
	base := rollout.DefaultPlan()
	if d.stored != nil {
		base = d.stored.Plan
	}
	plan, err := d.edited(base)
	if err != nil || d.rulesOnly {
		return plan.ChangesFrom(base), err
	}
	if d.text(d.main[0]) == "" {
		return nil, web.InvalidField(d.main[0], "specify what the campaign sends to the devices.")
	}
	if slices.ContainsFunc(strings.Fields(d.tab.fields), d.isChanged) {
		d.setChange(&plan)
	}
	if d.stored == nil || slices.ContainsFunc([]string{"targets.filter", "targets.dynamic"}, d.isChanged) {
		plan.Targets, err = d.targets()
	}
	return plan.ChangesFrom(base), err
}

func (d *campaignDraft) text(name string) string {
	if name == "watchAlarms" && d.typed.Get(name) == typedAlarms {
		name = typedAlarmsField
	}
	return web.NormalizeText(d.typed.Get(name))
}

func (d *campaignDraft) isChanged(name string) bool {
	return d.text(name) != web.NormalizeText(d.shown.Get(name))
}

// edited returns a plan with those of the planFields that the user has changed. The others keep their exact values,
// which the form may show rounded or reworded.
func (d *campaignDraft) edited(base rollout.Plan) (rollout.Plan, error) {
	plan := withOwnWindow(base, d.zone)
	fields := planFields(plan)
	defaults := planTexts(rollout.DefaultPlan(), time.UTC)
	for _, name := range d.names {
		if fields[name] == nil || !d.isChanged(name) {
			continue
		}
		err := parsePlanField(fields[name], d.text(name), defaults.Get(name), d.zone)
		if err != nil {
			return base, web.InvalidField(name, "%s.", err)
		}
	}
	if plan.Window.From+plan.Window.To == "" {
		plan.Window = nil
	}
	return *plan, nil
}

// setChange replaces what a plan sends with what the fields of the chosen tab specify.
func (d *campaignDraft) setChange(p *rollout.Plan) {
	former, prototype := p.Profile, p.Prototype
	p.Firmware, p.Profile, p.Prototype = nil, nil, nil
	switch d.tab.kind {
	case campaign.Firmware:
		chosen, _ := url.ParseQuery(d.text("firmware")) // the API rejects a malformed value
		p.Firmware = &rollout.Firmware{Name: chosen.Get("name"), Version: chosen.Get("version"), URL: chosen.Get("url")}
	case campaignview.SoftwareKind:
		p.Prototype = softwarePrototype(d.typed).Replacing(prototype)
	case campaign.Command:
		lines := web.CommandLines(d.text("operationPrototype"))
		p.Prototype = platform.NewOperationJSON{Command: platform.Command{Text: strings.Join(lines, "\n")}}.Replacing(prototype)
	case campaign.Profile:
		keep := max(0, slices.Index(keepTexts, d.text("profile.keep")))
		p.Profile = &rollout.Profile{Name: d.text("profile.name"), Keep: rollout.KeepMode(keep)}
		if former != nil && former.Name == p.Profile.Name {
			// Keep the revision. Otherwise the campaign would switch to the profile's current values.
			p.Profile.Revision = former.Revision
		}
	}
}

// targets returns the value of the plan's field "targets".
func (d *campaignDraft) targets() (rollout.Targets, error) {
	if len(d.ticked) > 0 {
		return campaignview.DeviceTargets(d.ticked)
	}
	t := rollout.Targets{Filter: d.text("targets.filter")}
	if t.Filter == "" && d.keepsTargets() {
		t = d.stored.Targets
	} else if t.Filter == "" {
		t.Filter = platform.AllDevices
	}
	t.Dynamic = d.typed.Get("targets.dynamic") != ""
	t.Every = 0
	if t.Dynamic && d.stored != nil {
		t.Every = d.stored.Targets.Every
	}
	return t, nil
}

// postedPlan returns the state of a posted form, and the body of the API request for it.
func postedPlan(v *web.Visit) (*campaignDraft, platform.Members, error) {
	d, err := readCampaignDraft(v)
	if err != nil {
		return nil, nil, err
	}
	body, err := d.body()
	return d, body, err
}
