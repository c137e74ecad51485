package ui

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/internal/domain/participant"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/front/hazard"
	"dormouse/node/ui/words"
)

func init() {
	const below = "firmware/campaigns/{campaign}/"
	pages[below+"start"] = page{show: confirmCampaignStart, actions: map[string]formAction{"start": startDraft}}
	pages[below+"next"] = page{show: confirmNextWave, actions: map[string]formAction{"confirm": openNextWave}}
	pages[below+"stop"] = page{show: confirmCampaignStop, actions: map[string]formAction{"confirm": campaignAction("stop")}}
	pages[below+"remove"] = page{show: confirmCampaignRemoval, actions: map[string]formAction{"confirm": removeCampaign}}
	pages[below+"exclude"] = page{show: showExclusionForm, actions: map[string]formAction{"exclude": changeAction(excludeFromCampaign)}}
}

// campaignButton is a link to a page that asks first, or else posts the action Do.
type campaignButton struct {
	Label, Style string
	Address, Do  string
	Inputs       []input // hidden ones
}

// campaignButtons returns the buttons that suit the state of a campaign, the main one last. The
// time at which the page was loaded makes the key against a double click.
func campaignButtons(c *campaign.Campaign, loaded time.Time) (list []campaignButton) {
	link := func(label, style, below string) {
		list = append(list, campaignButton{Label: label, Style: style, Address: campaignAddress(c.ID) + below})
	}
	post := func(label, style, do string, inputs ...input) {
		list = append(list, campaignButton{Label: label, Style: style, Do: do, Inputs: inputs})
	}
	switch c.State {
	case campaign.Draft:
		link("Remove…", "danger", "/remove")
		link("Edit", "", "/edit")
		link("Preview and start…", "main", "/start")
	case campaign.Scheduled, campaign.Running:
		link("Stop permanently…", "danger", "/stop")
		if c.NextWave > 0 && !c.WaitsForPerson && c.State == campaign.Running {
			link("Open "+waveName(c.WaveToOpen())+" now…", "", fmt.Sprint("/next?wave=", c.NextWave))
		}
		post("Pause", "", "pause")
		if c.NextWave > 0 && c.WaitsForPerson {
			post("Open "+waveName(c.WaveToOpen()), "main", "next", hiddenInput("wave", strconv.Itoa(c.NextWave)))
		}
	case campaign.Paused:
		link("Stop permanently…", "danger", "/stop")
		seen := hiddenInput("pause", pauseStamp(c))
		switch cause := suspectCause(c); {
		case c.MayRepeat():
			post("Resume, even if devices get the change twice", "", "resume", seen, hiddenInput("rerun", "true"))
		case c.Pause == nil || c.Pause.Kind == campaign.ByPerson || c.Pause.Kind == campaign.ByRestore || c.Pause.Kind == campaign.ByGroup:
			post("Resume", "main", "resume", seen)
		case cause == nil: // nothing speaks for going on, so it is no main button
			post("Resume anyway", "", "resume", seen)
		default:
			post("Resume with all devices", "", "resume", seen)
			post("Resume without "+traitName(cause.Shared), "main", "resume", seen, hiddenInput("without", cause.Shared.Filter))
		}
	case campaign.Ended:
		link("Remove…", "danger", "/remove")
		if c.Counts.Failed > 0 {
			post("Try the failed ones again", "", "retry", hiddenInput("once", fmt.Sprint("retry-", c.ID, "-", loaded.UnixNano())))
		}
	}
	return list
}

// pauseStamp identifies the pause of a campaign. It is "" for none.
func pauseStamp(c *campaign.Campaign) string {
	if c.State != campaign.Paused || c.Pause == nil {
		return ""
	}
	return strconv.FormatInt(c.Pause.Time.UnixMilli(), 10)
}

func (v *visit) campaignPageAddress() string {
	return campaignsAddress + strings.TrimPrefix(campaignPath(v), campaign.Path)
}

// campaignAction returns the action that posts a verb without a body, and leads to the campaign.
func campaignAction(verb string) formAction {
	return func(v *visit) (string, error) {
		return v.campaignPageAddress(), v.do(http.MethodPost, campaignPath(v)+"/"+verb, nil, nil)
	}
}

// resumeCampaign ends the pause that the user has seen. It first excludes the devices that the field
// "without" names, so that none of them gets a permit.
func resumeCampaign(v *visit) (string, error) {
	c, err := v.campaign()
	if err != nil {
		return "", err
	}
	if now := pauseStamp(c); now != "" && now != v.formText("pause") {
		return "", &pageError{Status: http.StatusConflict, Message: "The campaign was not resumed, because it has paused again since you loaded the page. Read the new reason before you resume it."}
	}
	if without := v.formText("without"); without != "" {
		if err := v.do(http.MethodPost, campaignPath(v)+"/exclude", map[string]string{"filter": without}, nil); err != nil {
			return "", err
		}
	}
	if v.formText("rerun") != "" {
		return v.campaignPageAddress(), v.do(http.MethodPost, campaignPath(v)+"/resume", map[string]bool{"rerunOperations": true}, nil)
	}
	return campaignAction("resume")(v)
}

// openNextWave opens the wave that the form or the URL names. It is no error if that wave is open
// already, as after a double click.
func openNextWave(v *visit) (string, error) {
	wave, err := strconv.Atoi(v.FormValue("wave"))
	if err != nil {
		return "", invalidInput("The request does not specify which wave of the campaign to open.")
	}
	err = v.do(http.MethodPost, campaignPath(v)+"/next", map[string]int{"wave": wave}, nil)
	if err != nil && asPageError(err).Status == http.StatusConflict {
		if c, _ := v.campaign(); wave > 0 && wave < len(c.Progress) && c.Progress[wave].State != campaign.WaveClosed {
			err = nil
		}
	}
	return v.campaignPageAddress(), err
}

// retryCampaign makes a draft for the devices that have failed, and leads to it.
var retryCampaign = changeAction(func(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPost, path: campaignPath(v) + "/retry", onAnswer: createdCampaignAddress}, nil
})

func createdCampaignAddress(answer []byte) (string, error) {
	var made struct{ ID int64 }
	err := json.Unmarshal(answer, &made)
	return campaignAddress(made.ID), err
}

func removeCampaign(v *visit) (string, error) {
	if err := v.do(http.MethodDelete, campaignPath(v), nil, nil); err != nil && !isNotFound(err) {
		return "", err
	}
	return campaignsAddress, nil
}

// confirmOnCampaign returns a page that asks before an action on the campaign of the URL.
func confirmOnCampaign(ask func(*visit, *campaign.Campaign) confirmation) func(*visit) (view, error) {
	return func(v *visit) (view, error) {
		c, err := v.campaign()
		if err != nil {
			return view{}, err
		}
		asked := ask(v, c)
		asked.Back = pageLink{c.Name, campaignAddress(c.ID)}
		return v.confirmationView(access.OperationCreate, "firmware", asked)
	}
}

var confirmCampaignStop = confirmOnCampaign(func(v *visit, c *campaign.Campaign) confirmation {
	asked := confirmation{
		Question: "Stop " + c.Name + " permanently?", Button: "Stop permanently", Command: v.cliCommand(fmt.Sprint("campaigns stop ", c.ID)),
		Effect: "This cancels the campaign for up to " + words.Count(c.Counts.Planned+underWayGroup.count(&c.Counts), "device") +
			". Devices that were already told to install will finish installing. Unlike a pause, this cannot be undone.",
	}
	if c.State == campaign.Draft || !mayChangePlan(c) {
		asked.Obstacle = "The campaign is not running."
	}
	return asked
})

var confirmCampaignRemoval = confirmOnCampaign(func(v *visit, c *campaign.Campaign) confirmation {
	asked := confirmation{
		Question: "Remove " + c.Name + "?", Button: "Remove the campaign", Command: v.cliCommand(fmt.Sprint("campaigns remove ", c.ID)),
		Effect: "This deletes the campaign's plan and results, and cannot be undone. Changes already made on devices are not reverted.",
	}
	if c.State != campaign.Draft && c.State != campaign.Ended {
		asked.Obstacle = "Only a draft or a campaign that has ended can be removed. Stop the campaign first."
	}
	return asked
})

var confirmNextWave = confirmOnCampaign(func(v *visit, c *campaign.Campaign) confirmation {
	wave := c.NextWave
	if wave < 1 || wave >= len(c.Progress) || v.URL.Query().Get("wave") != strconv.Itoa(wave) {
		return confirmation{Question: "Open a wave of " + c.Name + "?", Obstacle: "That wave cannot be opened, because it is not the next wave. See the campaign's page for its current progress."}
	}
	opens := c.WaveToOpen()
	return confirmation{
		Question: "Open " + waveName(opens) + " of " + c.Name + " now?", Button: "Open " + waveName(opens),
		Effect: strings.TrimSpace(localizeSoak(c.Progress[wave-1].Waits, c, v.clock) +
			" If you open the wave now, the change is sent to up to " + words.Count(c.Progress[opens].Counts.Planned, "more device") + "."),
		Command: v.curlCommand(http.MethodPost, campaignPath(v)+"/next", map[string]any{"wave": wave}),
	}
})

// campaignStepPage is a form about one campaign, with a preview if it starts a draft.
type campaignStepPage struct {
	Back            pageLink
	Heading, Effect string
	Form            *changeForm
	Preview         *campaignPreview
}

// confirmCampaignStart shows what a draft would do now, and asks before it starts it.
func confirmCampaignStart(v *visit) (view, error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	c, err := v.campaignToChange()
	if err != nil || c.State != campaign.Draft {
		return view{redirect: campaignAddress(c.ID)}, err
	}
	p := campaignStepPage{
		Back: pageLink{c.Name, campaignAddress(c.ID)}, Heading: "Start " + c.Name + "?",
		Effect: "The campaign sends " + describePlanChange(&c.Plan) + ". It targets " + describeTargets(v, &c.Targets).Name + ". " + describeWaves(&c.Plan),
	}
	var preview campaign.Preview
	if streamOf(v.Request) == nil {
		if err := v.do(http.MethodPost, campaign.Path+"/preview?draft="+strconv.FormatInt(c.ID, 10), planToPreview(c), &preview); err != nil {
			return view{}, err
		}
	}
	inputs := append(confirmInputs(preview.Fit, planWarning(&c.Plan)), hiddenInput("previewed", digestOfDraft(c)))
	p.Preview, p.Form = newCampaignPreview(&preview, v.clock), v.newChangeForm("start", "Start", "main", inputs...)
	return view{template: "campaign-step", title: p.Heading, section: "firmware", data: p}, nil
}

// planToPreview returns the plan of a draft for the API's preview. That would refuse a command whose
// secrets are blanked. All commands have the same preview, so a Read takes its place.
func planToPreview(c *campaign.Campaign) campaign.Plan {
	p := c.Plan
	if c.Kind == participant.Command {
		p.Prototype = json.RawMessage(`{"c8y_Command":{"text":"read /3"}}`)
	}
	return p
}

// mayChangePlan reports whether the state of a campaign allows changes and exclusions.
func mayChangePlan(c *campaign.Campaign) bool {
	return c.State != campaign.Stopping && c.State != campaign.Ended
}

// campaignToChange reads the campaign of the URL, for a user who may change it.
func (v *visit) campaignToChange() (*campaign.Campaign, error) {
	c, err := v.campaign()
	if err == nil {
		err = v.user.Must(access.OperationCreate)
	}
	return c, err
}

// planWarning returns the warnings about the hazardous commands of a plan, or "".
func planWarning(p *campaign.Plan) string {
	return clipText(strings.Join(hazard.Warnings(p.Commands(), hazard.Unknown), " "), 500)
}

// checkStart returns an error unless the user has typed what confirmInputs asks for.
func checkStart(v *visit, p *campaign.Plan) error {
	warning := planWarning(p)
	shown, err := v.formNumber("count", "count")
	if err != nil || v.wantsCommand() || warning == "" && shown < minCountToConfirm {
		return err
	}
	if typed, err := v.formNumber("confirm", ""); err != nil || typed != shown {
		return invalidInput("The campaign was not started. %s", strings.TrimSpace(warning+" To confirm, type the number of devices ("+words.Number(shown)+")."))
	}
	return nil
}

// digestOfDraft identifies the plan of a stored campaign.
func digestOfDraft(c *campaign.Campaign) string {
	return digestOf(map[string]any{"plan": c.Plan, "exclusions": c.Exclusions})
}

var startDraft = changeAction(func(v *visit) (apiChange, error) {
	c, err := v.campaign()
	if err == nil && c.State == campaign.Draft && digestOfDraft(c) != v.formText("previewed") && !v.wantsCommand() {
		err = &pageError{Status: http.StatusConflict, Message: "The campaign was not started, because the draft has changed since you previewed it. Check the new preview, and start it again."}
	}
	if err == nil {
		err = checkStart(v, &c.Plan)
	}
	return apiChange{method: http.MethodPost, path: campaignPath(v) + "/start", next: v.campaignPageAddress()}, err
})

func showExclusionForm(v *visit) (view, error) {
	v.setRefreshPause(maxRefreshPause) // it has no live part
	c, err := v.campaignToChange()
	if err != nil || v.Method != http.MethodPost && !mayChangePlan(c) {
		return view{redirect: campaignAddress(c.ID)}, err
	}
	p := campaignStepPage{
		Back: pageLink{c.Name, campaignAddress(c.ID)}, Heading: "Exclude devices from " + c.Name,
		Effect: "Matching devices are permanently excluded from all waves. A device that was already told to install will finish installing. " +
			"A paused campaign stays paused.",
		Form: v.newChangeForm("exclude", "Exclude them", "main", input{
			Name: "filter", Label: "Filter", Required: true, Value: v.URL.Query().Get("q"), Hint: "A search filter as in the device list, such as hw:C or cell:31007.",
		}),
	}
	return view{template: "campaign-step", title: p.Heading, section: "firmware", data: p}, nil
}

func excludeFromCampaign(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPost, path: campaignPath(v) + "/exclude", body: map[string]any{"filter": v.formText("filter")}, next: v.campaignPageAddress()}, nil
}
