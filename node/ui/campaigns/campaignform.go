package campaigns

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// checkFingerprint returns an error if the package or profile of a previewed plan has been replaced
// since the preview. The error message begins with outcome, which tells the user what was or was not
// done.
func checkFingerprint(v *web.Visit, kind campaign.Kind, body platform.Members, outcome string) error {
	if web.DigestOf(body) != v.FormText("previewed") || kind == campaign.Command || web.WantsCommand(v) {
		return nil
	}
	var preview rollout.Preview
	if err := v.Do(http.MethodPost, rollout.Path+"/preview", body, &preview); err != nil ||
		preview.Fingerprint == v.FormText("fingerprint") {
		return err
	}
	what := "firmware package"
	if preview.Plan.Profile != nil {
		what = "profile"
	} else if kind == campaignview.SoftwareKind {
		what = "software package"
	}
	return web.NewError(http.StatusConflict, outcome+", because the "+what+
		" was replaced after the preview. Check it, review the new preview, and try again.")
}

// saveCampaign creates a draft, or changes an existing campaign.
func saveCampaign(v *web.Visit) (string, error) {
	d, body, err := postedPlan(v)
	if err != nil {
		return "", err
	}
	change := web.APIChange{
		Method: http.MethodPut, Path: campaignPath(v), Body: body, OnAnswer: showStoredCampaign(v),
	}
	if d.stored == nil {
		change.Method = http.MethodPost
		change.Path = rollout.Path
		// The idempotency key includes the plan and the fingerprint of its package or profile. If the
		// user goes back in the browser and submits the form after either has changed, a new campaign
		// is created.
		v.PostForm.Set("once", v.FormText("form")+web.DigestOf(body)+v.FormText("fingerprint"))
		if err := checkFingerprint(v, d.tab.kind, body, "Nothing was saved or started"); err != nil {
			return "", err
		}
	}
	return web.ChangeAction(func(*web.Visit) (web.APIChange, error) { return change, nil })(v)
}

// startNewCampaign creates a draft and starts it, provided that the user has seen the preview of
// exactly this plan. Both steps are idempotent, so a double click creates only one campaign.
func startNewCampaign(v *web.Visit) (string, error) {
	d, body, err := postedPlan(v)
	if err != nil {
		return "", err
	}
	plan, err := rollout.ParsePlan(platform.Encode(body))
	if err != nil {
		return "", err
	}
	if web.DigestOf(body) != v.FormText("previewed") {
		return "", web.NewError(http.StatusConflict,
			"The campaign was not started, because you changed the plan after the preview. "+
				"Check the new preview, and start it again.")
	}
	if err := boundDevices(&plan).Check(v); err != nil {
		return "", err
	}
	if err := web.CheckTypedCount(v, planWarning(&plan)); err != nil {
		return "", err
	}
	address, err := saveCampaign(v)
	if err != nil {
		return "", err
	}
	// Check again, because the package or profile may have been replaced while the draft was being
	// saved.
	if err := checkFingerprint(v, d.tab.kind, body, "The campaign was saved as a draft but not started"); err != nil {
		return "", err
	}
	if err := v.Do(http.MethodPost, rollout.Path+strings.TrimPrefix(address, campaignview.ListAddress)+"/start", nil,
		nil); err != nil {
		refusal := *web.AsError(err)
		refusal.Message = "The campaign was saved, but could not be started. " + refusal.Message
		return "", &refusal
	}
	return address, nil
}

// boundDevices returns the selection whose devices must not change between the preview of a new campaign and its start. The
// result is empty for a campaign that only reads, because such a campaign may start with other devices.
func boundDevices(p *rollout.Plan) deviceview.Filtered {
	if view.OnlyReads(p.Prototype) {
		return deviceview.Filtered{}
	}
	return deviceview.Filtered{Filter: api.JoinSelection(nil, ids.Object(p.Targets.Group), p.Targets.Filter), IncludeUnknown: p.IncludeUnknown}
}

// campaignFormPage is the form that creates or changes a campaign.
type campaignFormPage struct {
	Heading, Effect string
	Back            *web.Link // nil for a new campaign
	Edit            string    // the name of the form if it edits a stored campaign; it changes when the campaign starts
	Kinds           []web.Tab
	Lacks           *missingChoice
	Ticked          string
	Hidden          []web.Input
	Main            []web.Input
	Folds           []web.FieldFold
	Preview         *campaignPreview
	Confirm         []web.Input
}

// missingChoice tells the user that there is no package or profile to send yet, and links to the page
// that adds one.
type missingChoice struct {
	Text string
	web.Link
}

// showCampaignForm shows the form. If the plan of a new campaign was posted, it adds the preview.
func showCampaignForm(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	d, err := readCampaignDraft(v)
	if err != nil {
		return web.View{}, err
	}
	if d.stored != nil && v.Method != http.MethodPost && !mayChangePlan(d.stored) {
		return web.View{Redirect: campaignview.Address(d.stored.ID)}, nil
	}
	if d.rulesOnly && v.FormError != nil && v.PostForm.Has("requires") { // the form of the draft was posted
		v.FormError = web.NewError(http.StatusConflict,
			"Nothing was saved, because the campaign has started since you opened this form. "+
				"Only the fields below can still be changed.")
	}
	p := &campaignFormPage{
		Heading: "New campaign",
		Effect: "A few devices get the change first, and the rest follow in waves. " +
			"The campaign pauses automatically if too many devices fail or go silent.",
		Hidden: []web.Input{
			web.HiddenInput("form", cmp.Or(v.FormText("form"), rand.Text())),
		},
	}
	choices, err := p.offerChanges(v, d)
	if err != nil {
		return web.View{}, err
	}
	plan := new(rollout.DefaultPlan())
	if d.stored != nil {
		plan = &d.stored.Plan
		p.Edit = "draft"
		if d.rulesOnly {
			p.Edit = "rules"
		}
		p.Heading = "Change " + d.stored.Name
		p.Back = &web.Link{
			Name: d.stored.Name, Address: campaignview.Address(d.stored.ID),
		}
		p.Effect = "The campaign sends " + view.DescribePlanChange(plan) +
			". Empty fields use their default values."
	} else if v.Method == http.MethodPost {
		plan = p.addPreview(v, d)
	}
	p.addFields(v, d, choices, plan)
	return web.View{Template: "campaign-form", Title: p.Heading, Section: "campaigns", Data: p}, nil
}

// offerChanges adds the tabs for the kinds of changes. It returns the packages or profiles to choose from.
func (p *campaignFormPage) offerChanges(v *web.Visit, d *campaignDraft) (choices []web.InputOption, err error) {
	if d.rulesOnly {
		return nil, nil
	}
	for _, k := range campaignKinds {
		if v.Can(k.needs) {
			p.Kinds = append(p.Kinds, web.Tab{
				Name: k.name, Address: v.AddressWith("kind", string(k.kind)), Here: k == d.tab,
			})
		}
	}
	if n := int64(len(d.ticked)); n > 0 {
		p.Ticked = "The campaign targets the " + words.Count(n, "device") + " that you selected."
	}
	var lacks missingChoice
	switch d.tab.kind {
	case campaign.Command:
		return nil, nil
	case campaign.Firmware:
		lacks = missingChoice{
			"There is no firmware package yet.", web.Link{Name: "Upload one", Address: web.Root + "firmware"},
		}
		choices, err = campaignview.PackageOptions(v)
	case campaignview.SoftwareKind:
		lacks = missingChoice{
			"No software has been uploaded yet.",
			web.Link{Name: "Upload software", Address: campaignview.Software.Address()},
		}
		choices, err = campaignview.VersionOptions(v, campaignview.Software)
	case campaign.Profile:
		lacks = missingChoice{"There is no profile yet.", web.Link{Name: "Create one", Address: web.Root + "profiles"}}
		var profiles []profile.Profile
		profiles, err = campaignview.LoadProfiles(v)
		for _, profile := range profiles {
			choices = append(choices, web.InputOption{Value: profile.Name, Label: profile.Name})
		}
	}
	// The package or profile of a draft may be gone, or be named without its URL.
	if own := d.shown.Get(d.main[0]); d.stored != nil && own != "" &&
		!slices.ContainsFunc(choices, func(o web.InputOption) bool { return o.Value == own }) {
		return append([]web.InputOption{
			{Value: own, Label: "Unchanged: " + view.DescribePlanChange(&d.stored.Plan)},
		}, choices...), err
	}
	if len(choices) == 0 {
		p.Lacks = &lacks
	}
	return append([]web.InputOption{{Label: "Choose one"}}, choices...), err
}

// addPreview asks the API what the posted plan would do, and returns the plan with its defaults filled
// in. If the plan is rejected, addPreview makes that error the form's error and returns nil.
func (p *campaignFormPage) addPreview(v *web.Visit, d *campaignDraft) *rollout.Plan {
	var preview rollout.Preview
	body, err := d.body()
	if err == nil {
		typed, _ := rollout.ParsePlan(platform.Encode(body)) // the preview reports an invalid plan
		p.Hidden = append(p.Hidden, boundDevices(&typed).Input(v))
		err = v.Do(http.MethodPost, rollout.Path+"/preview", body, &preview)
	}
	if err != nil {
		v.FormError = cmp.Or(v.FormError, web.AsError(err))
		return nil
	}
	preview.Plan = *withGroupNames(v, preview.Plan)
	p.Preview = newCampaignPreview(&preview, v.Clock)
	p.Hidden = append(p.Hidden, web.HiddenInput("previewed", web.DigestOf(body)),
		web.HiddenInput("fingerprint", preview.Fingerprint))
	for _, in := range web.ConfirmInputs(preview.Fit, planWarning(&preview.Plan)) {
		if in.Type == "hidden" {
			p.Hidden = append(p.Hidden, in)
		} else {
			p.Confirm = append(p.Confirm, in)
		}
	}
	return &preview.Plan
}

// addFields adds the fields with the user's input. Each collapsible group gets a summary of its part
// of the plan, unless plan is nil.
func (p *campaignFormPage) addFields(v *web.Visit, d *campaignDraft, choices []web.InputOption, plan *rollout.Plan) {
	views := func(names []string) (list []web.Input) {
		for _, name := range names {
			f := campaignFields[name].Filled(name, d.typed.Get(name))
			if name == "targets.filter" && d.keepsTargets() {
				f.Hint = "A search filter as in the device list. If empty, the campaign still targets " +
					describeTargets(v, &d.stored.Targets).Name + "."
			}
			if !slices.Contains(d.names, name) {
				continue
			}
			if name == "watchAlarms" {
				list = append(list, alarmFields(v, f, d.typed.Get(typedAlarmsField))...)
			} else {
				list = append(list, f)
			}
		}
		return list
	}
	p.Main = views(d.main)
	p.Main[0].Options = choices
	for _, fold := range campaignFolds {
		f := web.FieldFold{Name: fold.name, Open: d.rulesOnly, Fields: views(strings.Fields(fold.fields))}
		if plan != nil {
			f.Summary = fold.describe(withGroupNames(v, *plan))
		}
		if f.Fields != nil {
			p.Folds = append(p.Folds, f)
		}
	}
}
