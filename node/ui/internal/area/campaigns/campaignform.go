package ui

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/compare"
	"dormouse/internal/domain/participant"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/campaigns/new"] = page{show: showCampaignForm, actions: map[string]formAction{
		"preview": showFormAgain, "save": saveCampaign, "start": startNewCampaign,
	}}
	pages["firmware/campaigns/{campaign}/edit"] = page{show: showCampaignForm, actions: map[string]formAction{"save": saveCampaign}}
}

// digestOf identifies a plan.
func digestOf(body map[string]any) string {
	sum := sha256.Sum256([]byte(readableJSON(body)))
	return fmt.Sprintf("%x", sum[:8])
}

// checkFingerprint refuses a previewed plan whose package or profile was replaced since. The refusal
// begins with the outcome.
func (v *visit) checkFingerprint(body map[string]any, outcome string) error {
	prototype, _ := body["operationPrototype"].(map[string]any)
	if digestOf(body) != v.formText("previewed") || prototype["c8y_Command"] != nil || v.wantsCommand() {
		return nil
	}
	var preview campaign.Preview
	if err := v.do(http.MethodPost, campaign.Path+"/preview", body, &preview); err != nil || preview.Fingerprint == v.formText("fingerprint") {
		return err
	}
	what := "firmware package"
	if preview.Plan.Profile != nil {
		what = "profile"
	} else if prototype != nil {
		what = "software package"
	}
	return &pageError{Status: http.StatusConflict, Message: outcome + ", because the " + what + " was replaced after the preview. Check it, review the new preview, and try again."}
}

// saveCampaign makes a draft, or changes a campaign.
func saveCampaign(v *visit) (string, error) {
	d, body, err := v.postedPlan()
	if err != nil {
		return "", err
	}
	change := apiChange{method: http.MethodPut, path: campaignPath(v), body: body, onAnswer: createdCampaignAddress}
	if d.stored == nil {
		change.method, change.path = http.MethodPost, campaign.Path
		// After Back, another plan or another content makes another campaign.
		v.PostForm.Set("once", v.formText("form")+digestOf(body)+v.formText("fingerprint"))
		if err := v.checkFingerprint(body, "Nothing was saved or started"); err != nil {
			return "", err
		}
	}
	return changeAction(func(*visit) (apiChange, error) { return change, nil })(v)
}

// startNewCampaign makes a draft and starts it, if the user has seen the preview of exactly this plan.
// Both steps can be repeated, so a double click makes one campaign.
func startNewCampaign(v *visit) (string, error) {
	_, body, err := v.postedPlan()
	if err != nil {
		return "", err
	}
	plan, err := campaign.ParsePlan([]byte(readableJSON(body)))
	if err != nil {
		return "", err
	}
	if digestOf(body) != v.formText("previewed") {
		return "", &pageError{Status: http.StatusConflict, Message: "The campaign was not started, because you changed the plan after the preview. Check the new preview, and start it again."}
	}
	if err := checkStart(v, &plan); err != nil {
		return "", err
	}
	address, err := saveCampaign(v)
	if err != nil {
		return "", err
	}
	if err := v.checkFingerprint(body, "The campaign was saved as a draft but not started"); err != nil { // while it was being saved
		return "", err
	}
	if err := v.do(http.MethodPost, campaign.Path+strings.TrimPrefix(address, campaignsAddress)+"/start", nil, nil); err != nil {
		refusal := *asPageError(err)
		refusal.Message = "The campaign was saved, but could not be started. " + refusal.Message
		return "", &refusal
	}
	return address, nil
}

// campaignFormPage is the form that makes or changes a campaign.
type campaignFormPage struct {
	Heading, Effect string
	Back            *pageLink // nil for a new one
	Kinds           []tab
	Lacks           *missingChoice
	Ticked          string
	Hidden          []input
	Main            []fieldView
	Folds           []fieldFold
	Preview         *campaignPreview
	Confirm         []fieldView
}

// missingChoice says that there is nothing to send yet, and where to get it.
type missingChoice struct {
	Text string
	pageLink
}

// showCampaignForm shows the form. For a posted new plan it adds the preview.
func showCampaignForm(v *visit) (view, error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	d, err := v.campaignDraft()
	if err != nil {
		return view{}, err
	}
	if d.stored != nil && v.Method != http.MethodPost && !mayChangePlan(d.stored) {
		return view{redirect: campaignAddress(d.stored.ID)}, nil
	}
	p := &campaignFormPage{
		Heading: "New campaign", Effect: "A few devices get the change first, and the rest follow in waves. The campaign pauses automatically if too many devices fail or go silent.",
		Hidden: []input{hiddenInput("shown", d.shown.Encode()), hiddenInput("form", cmp.Or(v.formText("form"), idempotencyInput().Value))},
	}
	choices, err := p.offerChanges(v, d)
	if err != nil {
		return view{}, err
	}
	plan := new(v.defaultCampaignPlan())
	if d.stored != nil {
		plan, p.Heading, p.Back = &d.stored.Plan, "Change "+d.stored.Name, &pageLink{d.stored.Name, campaignAddress(d.stored.ID)}
		p.Effect = "The campaign sends " + describePlanChange(plan) + ". Empty fields use their default values."
	} else if v.Method == http.MethodPost {
		plan = p.addPreview(v, d)
	}
	p.addFields(v, d, choices, plan)
	return view{template: "campaign-form", title: p.Heading, section: "firmware", data: p}, nil
}

// offerChanges adds the tabs for the kinds of changes. It returns the packages or profiles to choose from.
func (p *campaignFormPage) offerChanges(v *visit, d *campaignDraft) (choices []inputOption, err error) {
	if d.rulesOnly {
		return nil, nil
	}
	for _, k := range campaignKinds {
		if v.can(k.needs) {
			p.Kinds = append(p.Kinds, tab{Name: k.name, Address: v.addressWith("kind", string(k.kind)), Here: k == d.tab})
		}
	}
	if n := int64(len(d.ticked)); n > 0 {
		p.Ticked = "The campaign targets the " + words.Count(n, "device") + " that you selected."
	}
	var lacks missingChoice
	switch d.tab.kind {
	case participant.Command:
		return nil, nil
	case participant.Firmware:
		lacks = missingChoice{"There is no firmware package yet.", pageLink{"Upload one", Root + "firmware"}}
		choices, err = v.packageOptions()
	case softwareKind:
		lacks = missingChoice{"No software has been uploaded yet.", pageLink{"Upload software", softwareRepository.Address()}}
		choices, err = v.versionOptions(softwareRepository)
	case participant.Profile:
		lacks = missingChoice{"There is no profile yet.", pageLink{"Create one", Root + "profiles"}}
		var profiles []compare.Profile
		profiles, err = v.profiles()
		for _, profile := range profiles {
			choices = append(choices, inputOption{Value: profile.Name, Label: profile.Name})
		}
	}
	// The package or profile of a draft may be gone, or be named without its URL.
	if own := d.shown.Get(d.main[0]); d.stored != nil && own != "" && !slices.ContainsFunc(choices, func(o inputOption) bool { return o.Value == own }) {
		return append([]inputOption{{Value: own, Label: "Unchanged: " + describePlanChange(&d.stored.Plan)}}, choices...), err
	}
	if len(choices) == 0 {
		p.Lacks = &lacks
	}
	return append([]inputOption{{Label: "Choose one"}}, choices...), err
}

// addPreview asks the API what the posted plan would do, and returns the plan with its defaults. A
// refusal becomes the error of the form, and the plan is nil then.
func (p *campaignFormPage) addPreview(v *visit, d *campaignDraft) *campaign.Plan {
	var preview campaign.Preview
	body, err := d.body()
	if err == nil {
		err = v.do(http.MethodPost, campaign.Path+"/preview", body, &preview)
	}
	if err != nil {
		v.formError = cmp.Or(v.formError, asPageError(err))
		return nil
	}
	p.Preview = newCampaignPreview(&preview, v.clock)
	p.Hidden = append(p.Hidden, hiddenInput("previewed", digestOf(body)), hiddenInput("fingerprint", preview.Fingerprint))
	for _, in := range confirmInputs(preview.Fit, planWarning(&preview.Plan)) {
		if in.Type == "hidden" {
			p.Hidden = append(p.Hidden, in)
		} else {
			p.Confirm = append(p.Confirm, fieldView{fieldSpec: fieldSpec{Label: in.Label, Hint: in.Hint}, Name: in.Name, Type: in.Type})
		}
	}
	return &preview.Plan
}

// addFields adds the fields with what was typed, and moves the error of the form to its field. The folds
// sum up the plan, unless that is nil.
func (p *campaignFormPage) addFields(v *visit, d *campaignDraft, choices []inputOption, plan *campaign.Plan) {
	var wrong, problem string
	if v.formError != nil {
		wrong, problem = locatePlanError(d.names, v.formError)
	}
	if wrong != "" {
		v.formError = &pageError{Status: v.formError.Status, Message: "Nothing was saved. Correct the field “" + campaignFields[wrong].Label + "”."}
	}
	views := func(names []string) (list []fieldView) {
		for _, name := range names {
			f := fieldView{fieldSpec: campaignFields[name], Name: name, Value: d.typed.Get(name)}
			f.Type = map[valueKind]string{switchValue: "checkbox", numberValue: "number", timeValue: "datetime-local"}[f.kind]
			if f.Type = cmp.Or(f.Type, "text"); name == wrong {
				f.Problem = problem
			}
			if name == "targets.filter" && d.keepsTargets() {
				f.Hint = "A search filter as in the device list. If empty, the campaign still targets " + describeTargets(v, &d.stored.Targets).Name + "."
			}
			if slices.Contains(d.names, name) {
				list = append(list, f)
			}
		}
		return list
	}
	p.Main = views(d.main)
	p.Main[0].Options = choices
	for _, fold := range campaignFolds {
		f := fieldFold{Name: fold.name, Fields: views(strings.Fields(fold.fields))}
		f.Open = d.rulesOnly || slices.Contains(strings.Fields(fold.fields), wrong)
		if plan != nil {
			f.Summary = fold.describe(plan)
		}
		if f.Fields != nil {
			p.Folds = append(p.Folds, f)
		}
	}
}
