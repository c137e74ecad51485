package campaigns

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/internal/domain/participant"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/internal/kit/campaignview"
	"dormouse/node/ui/internal/kit/deviceselection"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/web"
)

// campaignKind is a tab of the form, with the fields that name its change.
type campaignKind struct {
	kind         participant.Kind
	name, fields string
	needs        access.Permissions
}

var campaignKinds = []campaignKind{
	{participant.Firmware, "Firmware", "firmware", 0},
	{campaignview.SoftwareKind, "Software", "software.version software.type", 0},
	{participant.Command, "Command", "operationPrototype", 0},
	{participant.Profile, "Profile", "profile.name profile.keep", access.DataRead},
}

// chooseCampaignKind returns the tab of a name. Without one it returns the tab that can show the plan.
func chooseCampaignKind(name string, p *campaign.Plan) campaignKind {
	own := participant.Firmware
	if plannedSoftware(p) != nil {
		own = campaignview.SoftwareKind
	} else if p.Prototype != nil {
		own = participant.Command
	} else if p.Profile != nil {
		own = participant.Profile
	}
	at := slices.IndexFunc(campaignKinds, func(k campaignKind) bool { return string(k.kind) == name })
	if at < 0 {
		at = slices.IndexFunc(campaignKinds, func(k campaignKind) bool { return k.kind == own })
	}
	return campaignKinds[at]
}

// campaignDraft is a plan in its form: what the form was filled with, and what the user has typed.
type campaignDraft struct {
	stored       *campaign.Campaign // nil for a new one
	rulesOnly    bool               // the form has only the fields that can be changed after the start
	tab          campaignKind
	canStopEarly bool     // the format level allows the field stop.early
	ticked       []string // for a new one: the IDs of devices that were chosen one by one
	main, names  []string // the fields outside the folds, and all fields
	shown, typed url.Values
	zone         *time.Location
}

// readCampaignDraft reads the campaign of the URL, or begins a new one from the URL's parameters.
func readCampaignDraft(v *web.Visit) (d *campaignDraft, err error) {
	d = &campaignDraft{zone: web.ZoneOf(v.Clock)}
	d.shown, _ = url.ParseQuery(v.PostFormValue("shown")) // without it, each field counts as changed
	plan, params := defaultCampaignPlan(v), v.URL.Query()
	d.canStopEarly = plan.Stop.Early
	if v.PathValue("campaign") == "" {
		d.ticked, err = params["device"], v.User.Must(campaignview.CreatePermissions)
	} else if d.stored, err = campaignToChange(v); err == nil {
		// A form that was filled before the start keeps its fields, so that the API refuses their changes.
		plan, d.rulesOnly = d.stored.Plan, d.stored.State != campaign.Draft && !d.shown.Has("waves")
	}
	if err != nil {
		return nil, err
	}
	d.tab = chooseCampaignKind(params.Get("kind"), &plan)
	d.chooseFields()
	if v.Method == http.MethodPost {
		d.typed = v.PostForm
		return d, nil
	}
	d.shown = planTexts(plan, d.names, d.zone)
	setSoftwareTexts(d.shown, &plan)
	if d.typed = maps.Clone(d.shown); d.stored == nil {
		d.typed.Set("software.version", params.Get("package"))
		d.typed.Set("firmware", params.Get("package"))
		d.typed.Set("profile.name", params.Get("profile"))
		d.typed.Set("profile.keep", params.Get("keep"))
		if filter, err := deviceselection.ParseFilter(v); err != nil { // the preview will say what is wrong
			d.typed.Set("targets.filter", params.Get("q"))
		} else if filter != platform.AllDevices {
			d.typed.Set("targets.filter", filter)
		}
	}
	return d, nil
}

// defaultCampaignPlan returns the defaults that the API gives a new plan at the format level in force.
func defaultCampaignPlan(v *web.Visit) campaign.Plan {
	plan := campaign.DefaultPlan()
	if v.Site.FormatLevel != nil {
		plan.ResolveDefaults(v.Site.FormatLevel())
	}
	return plan
}

// chooseFields sets main and names.
func (d *campaignDraft) chooseFields() {
	d.main = strings.Fields(d.tab.fields)
	if len(d.ticked) == 0 {
		d.main = append(d.main, "targets.filter", "targets.dynamic")
	}
	d.main = append(d.main, "requires", "name", "note")
	d.names = slices.Clone(d.main)
	for _, fold := range campaignFolds {
		d.names = append(d.names, strings.Fields(fold.fields)...)
	}
	if !d.canStopEarly {
		d.names = slices.DeleteFunc(d.names, func(name string) bool { return name == "stop.early" })
	}
	if d.rulesOnly {
		d.names = slices.DeleteFunc(d.names, func(name string) bool { return !isRuleField(name) })
	}
}

// keepsTargets reports that the stored targets are no filter. They stay unless the user types one.
func (d *campaignDraft) keepsTargets() bool { return d.stored != nil && d.stored.Targets.Filter == "" }

// body returns the plan of a new campaign for the API, or the changes of a stored one.
func (d *campaignDraft) body() (map[string]any, error) {
	body, err := planChanges(d.names, d.shown, d.typed, d.zone)
	if err != nil || d.rulesOnly {
		return body, err
	}
	if forms.NormalizeText(d.typed.Get(d.main[0])) == "" {
		return nil, web.InvalidInput("%s: specify what the campaign sends to the devices.", d.main[0])
	}
	if body["software"] != nil {
		delete(body, "software")
		body["operationPrototype"] = softwarePrototype(d.typed)
	}
	if d.stored == nil || body["targets"] != nil {
		body["targets"] = d.targets()
	}
	if d.stored != nil && d.stored.Profile != nil && body["profile"] != nil && d.typed.Get("profile.name") == d.stored.Profile.Name {
		setMember(body, "profile.revision", d.stored.Profile.Revision) // else it would take the profile's present values
	}
	return body, nil
}

// targets returns the member "targets" of the plan.
func (d *campaignDraft) targets() any {
	if len(d.ticked) > 0 {
		return map[string]any{"deviceIds": d.ticked}
	}
	t := campaign.Targets{Filter: forms.NormalizeText(d.typed.Get("targets.filter"))}
	if t.Filter == "" && d.keepsTargets() {
		t = d.stored.Targets
	} else if t.Filter == "" {
		t.Filter = platform.AllDevices
	}
	if t.Dynamic, t.Every = d.typed.Get("targets.dynamic") != "", 0; t.Dynamic && d.stored != nil {
		t.Every = d.stored.Targets.Every
	}
	return t
}

// postedPlan returns the draft of a posted form, and its body for the API.
func postedPlan(v *web.Visit) (*campaignDraft, map[string]any, error) {
	d, err := readCampaignDraft(v)
	if err != nil {
		return nil, nil, err
	}
	body, err := d.body()
	return d, body, err
}
