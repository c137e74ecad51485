package campaigns

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// campaignButton is a button on the page of a campaign. It either links to another page (Address), such
// as a confirmation, or posts the action Do.
type campaignButton struct {
	Label, Style string
	Address, Do  string
	Inputs       []web.Input // hidden inputs that are posted with the action
}

// campaignButtons returns the buttons for the campaign's current state, with the main button last. The
// time at which the page was loaded is part of the idempotency key that guards against a double click.
func campaignButtons(c *rollout.Campaign, loaded time.Time) (list []campaignButton) {
	link := func(label, style, below string) {
		list = append(list, campaignButton{Label: label, Style: style, Address: campaignview.Address(c.ID) + below})
	}
	post := func(label, style, do string, inputs ...web.Input) {
		list = append(list, campaignButton{Label: label, Style: style, Do: do, Inputs: inputs})
	}
	switch c.State {
	case rollout.Draft:
		link("Remove…", "danger", "/remove")
		link("Edit", "", "/edit")
		link("Preview and start…", "main", "/start")
	case rollout.Scheduled, rollout.Running:
		link("Stop permanently…", "danger", "/stop")
		if c.NextWave > 0 && !c.WaitsForPerson && c.State == rollout.Running {
			link("Open "+campaignview.WaveName(c.WaveToOpen())+" now…", "", fmt.Sprint("/next?wave=", c.NextWave))
		}
		post("Pause", "", "pause")
		if c.NextWave > 0 && c.WaitsForPerson {
			post("Open "+campaignview.WaveName(c.WaveToOpen()), "main", "next",
				web.HiddenInput("wave", strconv.Itoa(c.NextWave)))
		}
	case rollout.Paused:
		link("Stop permanently…", "danger", "/stop")
		seen := web.HiddenInput("pause", pauseStamp(c))
		switch cause := campaignview.SuspectCause(c); {
		case c.MayRepeat():
			post("Resume, even if devices get the change twice", "", "resume", seen, web.HiddenInput("rerun", "true"))
		case c.Pause == nil || c.Pause.Kind == rollout.ByPerson || c.Pause.Kind == rollout.ByRestore ||
			c.Pause.Kind == rollout.ByGroup:
			post("Resume", "main", "resume", seen)
		case cause == nil: // nothing suggests that resuming is safe, so this is not a main button
			post("Resume anyway", "", "resume", seen)
		default:
			post("Resume with all devices", "", "resume", seen)
			post("Resume without "+view.TraitName(cause.Shared), "main", "resume", seen,
				web.HiddenInput("without", cause.Shared.Filter))
		}
	case rollout.Ended:
		link("Remove…", "danger", "/remove")
		if c.Counts.Failed > 0 {
			post("Try the failed ones again", "", "retry",
				web.HiddenInput("once", fmt.Sprint("retry-", c.ID, "-", loaded.UnixNano())))
		}
	}
	return list
}

// pauseStamp returns a value that identifies the campaign's current pause, or "" if the campaign is not
// paused.
func pauseStamp(c *rollout.Campaign) string {
	if c.State != rollout.Paused || c.Pause == nil {
		return ""
	}
	return strconv.FormatInt(c.Pause.Time.UnixMilli(), 10)
}

func campaignPageAddress(v *web.Visit) string {
	return campaignview.ListAddress + strings.TrimPrefix(campaignPath(v), rollout.Path)
}

// campaignAction returns a form action that posts a verb, such as "pause", to the campaign's API
// without a body, and then redirects to the campaign's page.
func campaignAction(verb string) web.FormAction {
	return func(v *web.Visit) (string, error) {
		return campaignPageAddress(v), v.Do(http.MethodPost, campaignPath(v)+"/"+verb, nil, nil)
	}
}

// namingCampaign returns an action whose message names the campaign of the page's address.
func namingCampaign(action web.FormAction) web.FormAction {
	return func(v *web.Visit) (string, error) {
		c, _ := loadCampaign(v) // the action decides whether a missing campaign is an error
		v.Subject = cmp.Or(c.Name, v.PathValue("campaign"))
		return action(v)
	}
}

// pauseCampaign pauses a campaign. It offers to undo that only if nothing else has paused the campaign before.
func pauseCampaign(v *web.Visit) (string, error) {
	before, err := loadCampaign(v)
	if err != nil {
		return "", err
	}
	next, err := campaignAction("pause")(v)
	if err != nil {
		return "", err
	}
	v.Outcome.Message = "The campaign “" + words.ClipForSentence(before.Name) + "” has been paused."
	paused, err := loadCampaign(v)
	if err == nil && pauseStamp(before) == "" {
		v.Outcome.Undo = v.UndoBy("resume", "pause", pauseStamp(paused))
	}
	return next, nil
}

// resumeCampaign resumes a campaign, unless it has paused again since the user loaded the page. It
// first excludes the devices that match the filter in the field "without", so that none of them is
// allowed to start.
func resumeCampaign(v *web.Visit) (string, error) {
	c, err := loadCampaign(v)
	if err != nil {
		return "", err
	}
	if now := pauseStamp(c); now != "" && now != v.FormText("pause") {
		return "", web.NewError(http.StatusConflict,
			"The campaign was not resumed, because it has paused again since you loaded the page. "+
				"Read the new reason before you resume it.")
	}
	if without := v.FormText("without"); without != "" {
		if err := v.Do(http.MethodPost, campaignPath(v)+"/exclude", platform.CampaignExclusion{Filter: without},
			nil); err != nil {
			return "", err
		}
	}
	if v.FormText("rerun") != "" {
		return campaignPageAddress(v), v.Do(http.MethodPost, campaignPath(v)+"/resume",
			platform.CampaignResume{Rerun: true}, nil)
	}
	return campaignAction("resume")(v)
}

// openNextWave opens the wave that the form or the URL names. It is not an error if that wave is
// already open, as it is after a double click.
func openNextWave(v *web.Visit) (string, error) {
	wave, err := strconv.Atoi(v.FormValue("wave"))
	if err != nil {
		return "", web.InvalidInput("The request does not specify which wave of the campaign to open.")
	}
	err = v.Do(http.MethodPost, campaignPath(v)+"/next", platform.CampaignWaveRequest{Wave: &wave}, nil)
	if err != nil && web.AsError(err).Status == http.StatusConflict {
		if c, _ := loadCampaign(v); wave > 0 && wave < len(c.Progress) && c.Progress[wave].State != rollout.WaveClosed {
			err = nil
		}
	}
	return campaignPageAddress(v), err
}

// retryCampaign creates a draft campaign for the devices that have failed, and redirects to the draft.
var retryCampaign = web.ChangeAction(func(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{
		Method: http.MethodPost, Path: campaignPath(v) + "/retry", OnAnswer: showStoredCampaign(v),
	}, nil
})

// showStoredCampaign returns the OnAnswer of a change that responds with a campaign. The next page and its message are about
// that campaign.
func showStoredCampaign(v *web.Visit) func(answer []byte) (string, error) {
	return func(answer []byte) (string, error) {
		var stored rollout.Campaign
		err := json.Unmarshal(answer, &stored)
		v.Subject = stored.Name
		return campaignview.Address(stored.ID), err
	}
}

func removeCampaign(v *web.Visit) (string, error) {
	if err := v.Do(http.MethodDelete, campaignPath(v), nil, nil); err != nil && !web.IsNotFound(err) {
		return "", err
	}
	return campaignview.ListAddress, nil
}

// confirmOnCampaign returns a page that asks the user to confirm an action on the campaign that the URL
// names.
func confirmOnCampaign(ask func(*web.Visit, *rollout.Campaign) web.Confirmation) func(*web.Visit) (web.View, error) {
	return func(v *web.Visit) (web.View, error) {
		c, err := loadCampaign(v)
		if err != nil {
			return web.View{}, err
		}
		asked := ask(v, c)
		asked.Back = web.Link{Name: c.Name, Address: campaignview.Address(c.ID)}
		return web.ConfirmationView(v, access.OperationCreate, "campaigns", asked)
	}
}

var confirmCampaignStop = confirmOnCampaign(func(v *web.Visit, c *rollout.Campaign) web.Confirmation {
	asked := web.Confirmation{
		Question: "Stop " + c.Name + " permanently?", Button: "Stop permanently",
		Command: v.CliCommand(fmt.Sprint("campaigns stop ", c.ID)),
		Effect: "This cancels the campaign for up to " +
			words.Count(c.Counts.Planned+campaignview.UnderWayGroup.Count(&c.Counts), "device") +
			". Devices that were already told to install will finish installing. Unlike a pause, this cannot be undone.",
	}
	if c.State == rollout.Draft || !mayChangePlan(c) {
		asked.Obstacle = "The campaign is not running."
	}
	return asked
})

var confirmCampaignRemoval = confirmOnCampaign(func(v *web.Visit, c *rollout.Campaign) web.Confirmation {
	asked := web.Confirmation{
		Question: "Remove " + c.Name + "?", Button: "Remove the campaign",
		Command: v.CliCommand(fmt.Sprint("campaigns remove ", c.ID)),
		Effect: "This deletes the campaign's plan and results, and cannot be undone. " +
			"Changes already made on devices are not reverted.",
	}
	if c.State != rollout.Draft && c.State != rollout.Ended {
		asked.Obstacle = "Only a draft or a campaign that has ended can be removed. Stop the campaign first."
	}
	return asked
})

var confirmNextWave = confirmOnCampaign(func(v *web.Visit, c *rollout.Campaign) web.Confirmation {
	wave := c.NextWave
	if wave < 1 || wave >= len(c.Progress) || v.URL.Query().Get("wave") != strconv.Itoa(wave) {
		return web.Confirmation{
			Question: "Open a wave of " + c.Name + "?",
			Obstacle: "That wave cannot be opened, because it is not the next wave. " +
				"See the campaign's page for its current progress.",
		}
	}
	opens := c.WaveToOpen()
	return web.Confirmation{
		Question: "Open " + campaignview.WaveName(opens) + " of " + c.Name + " now?",
		Button:   "Open " + campaignview.WaveName(opens),
		Effect: strings.TrimSpace(campaignview.DescribeGate(&c.Progress[wave-1], v.Clock) +
			" If you open the wave now, the change is sent to up to " +
			words.Count(c.Progress[opens].Counts.Planned, "more device") + "."),
		Command: web.CurlCommand(v, http.MethodPost, campaignPath(v)+"/next", platform.CampaignWaveRequest{Wave: &wave}),
	}
})

// campaignStepPage is a form about one campaign, with a preview if it starts a draft.
type campaignStepPage struct {
	Plan            *web.ShownPlan // the effects that the form accepts, if there are any
	Back            web.Link
	Heading, Effect string
	Form            *web.ChangeForm
	Preview         *campaignPreview
}

// confirmCampaignStart shows what a draft would do if it started now, and asks the user to confirm the
// start.
func confirmCampaignStart(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	c, err := campaignToChange(v)
	if err != nil || c.State != rollout.Draft {
		return web.View{Redirect: campaignview.Address(c.ID)}, err
	}
	p := campaignStepPage{
		Back: web.Link{Name: c.Name, Address: campaignview.Address(c.ID)}, Heading: "Start " + c.Name + "?",
		Effect: "The campaign sends " + view.DescribePlanChange(&c.Plan) + ". It targets " +
			describeTargets(v, &c.Targets).Name + ". " + campaignview.DescribeWaves(withGroupNames(v, c.Plan)),
	}
	var preview rollout.Preview
	if web.StreamOf(v.Request) == nil {
		p.Plan, err = planOfStart(v)
	}
	if p.Plan != nil {
		preview, err = previewDraft(v, c)
	}
	if err != nil {
		return web.View{}, err
	}
	inputs := append(web.ConfirmInputs(preview.Fit, planWarning(&c.Plan)),
		web.HiddenInput("previewed", digestOfDraft(c)))
	if p.Plan != nil {
		inputs = append(inputs, p.Plan.Input())
	}
	preview.Plan = *withGroupNames(v, preview.Plan)
	p.Preview = newCampaignPreview(&preview, v.Clock)
	p.Form = web.NewChangeForm(v, "start", "Start", "main", inputs...)
	return web.View{Template: "campaign-step", Title: p.Heading, Section: "campaigns", Data: p}, nil
}

// planOfStart returns the effects of starting a draft, so that the user is asked only once. Its token binds the form to the
// devices that are selected now.
func planOfStart(v *web.Visit) (*web.ShownPlan, error) {
	plan, err := v.API().Preview(v.Context(), http.MethodPost, campaignPath(v)+"/start", nil)
	if err != nil {
		return nil, err
	}
	return web.ShowPlan(v, &platform.Plan{Token: plan.Token, Effects: plan.Effects}), nil // the page has the rest
}

func previewDraft(v *web.Visit, c *rollout.Campaign) (preview rollout.Preview, err error) {
	err = v.Do(http.MethodPost, rollout.Path+"/preview?draft="+strconv.FormatInt(c.ID, 10), planToPreview(c), &preview)
	return preview, err
}

// planToPreview returns the plan of a draft in a form that the API can preview. The API would reject a
// command whose secrets are redacted. All commands have the same preview, so a Read replaces the
// draft's command.
func planToPreview(c *rollout.Campaign) rollout.Plan {
	p := c.Plan
	if c.Kind == campaign.Command {
		p.Prototype = json.RawMessage(`{"c8y_Command":{"text":"read /3"}}`)
	}
	return p
}

// mayChangePlan reports whether the state of a campaign allows changes and exclusions.
func mayChangePlan(c *rollout.Campaign) bool {
	return c.State != rollout.Stopping && c.State != rollout.Ended
}

// campaignToChange reads the campaign that the URL names. It returns an error if the user may not
// change the campaign.
func campaignToChange(v *web.Visit) (*rollout.Campaign, error) {
	c, err := loadCampaign(v)
	if err == nil {
		err = v.User.Must(access.OperationCreate)
	}
	return c, err
}

// planWarning returns the warnings about the hazardous commands of a plan, or "".
func planWarning(p *rollout.Plan) string {
	return human.Clip(strings.Join(view.HazardWarnings(p.Commands(), view.UnknownHazard), " "), 500)
}

// digestOfDraft returns a hash of the plan and the exclusions of a stored campaign, to detect changes
// after the preview.
func digestOfDraft(c *rollout.Campaign) string {
	return web.DigestOf([]any{c.Plan, c.Exclusions})
}

var startDraft = web.ChangeAction(func(v *web.Visit) (web.APIChange, error) {
	c, err := loadCampaign(v)
	if err == nil && c.State == rollout.Draft && digestOfDraft(c) != v.FormText("previewed") && !web.WantsCommand(v) {
		err = web.NewError(http.StatusConflict,
			"The campaign was not started, because the draft has changed since you previewed it. "+
				"Check the new preview, and start it again.")
	}
	if err == nil {
		err = web.CheckTypedCount(v, planWarning(&c.Plan))
	}
	return web.APIChange{Method: http.MethodPost, Path: campaignPath(v) + "/start", Next: campaignPageAddress(v)}, err
})

func showExclusionForm(v *web.Visit) (web.View, error) {
	v.SetRefreshPause(web.MaxRefreshPause) // the page has no content that updates live
	c, err := campaignToChange(v)
	if err != nil || v.Method != http.MethodPost && !mayChangePlan(c) {
		return web.View{Redirect: campaignview.Address(c.ID)}, err
	}
	p := campaignStepPage{
		Back: web.Link{Name: c.Name, Address: campaignview.Address(c.ID)}, Heading: "Exclude devices from " + c.Name,
		Effect: "Matching devices are permanently excluded from all waves. " +
			"A device that was already told to install will finish installing. " +
			"A paused campaign stays paused.",
		Form: web.NewChangeForm(v, "exclude", "Exclude them", "main", web.Input{
			Name: "filter", Label: "Filter", Type: "selection", Required: true, Value: v.URL.Query().Get("q"),
			Hint: "A search filter as in the device list, such as hw:C or cell:31007.",
		}),
	}
	return web.View{Template: "campaign-step", Title: p.Heading, Section: "campaigns", Data: p}, nil
}

// excludeFromCampaign first shows how many devices the filter takes out, if there are any.
func excludeFromCampaign(v *web.Visit) (web.APIChange, error) {
	if err := web.SuggestGroup(v, "filter"); err != nil {
		return web.APIChange{}, err
	}
	c := web.APIChange{
		Method: http.MethodPost, Path: campaignPath(v) + "/exclude",
		Body: platform.CampaignExclusion{Filter: v.FormText("filter")},
		Next: campaignPageAddress(v),
	}
	return c, c.RequireSummaryShown(v)
}
