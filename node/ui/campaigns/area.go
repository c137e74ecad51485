// Package campaigns has the pages that plan, start, follow and control campaigns.
package campaigns

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	save := web.StoringSelection(saveCampaign, "targets.filter")
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"firmware/campaigns/{campaign}": {Show: showCampaign, Actions: map[string]web.FormAction{
				"pause":  pauseCampaign,
				"resume": namingCampaign(resumeCampaign),
				"next":   namingCampaign(openNextWave),
				"retry":  retryCampaign,
			}},
			"firmware/campaigns/{campaign}/start": {
				Show: confirmCampaignStart, Actions: map[string]web.FormAction{"start": namingCampaign(startDraft)},
			},
			"firmware/campaigns/{campaign}/next":   web.ConfirmationPage(confirmNextWave, namingCampaign(openNextWave)),
			"firmware/campaigns/{campaign}/stop":   web.ConfirmationPage(confirmCampaignStop, namingCampaign(campaignAction("stop"))),
			"firmware/campaigns/{campaign}/remove": web.ConfirmationPage(confirmCampaignRemoval, namingCampaign(removeCampaign)),
			"firmware/campaigns/{campaign}/exclude": {
				Show:    showExclusionForm,
				Actions: map[string]web.FormAction{"exclude": namingCampaign(web.ChangeAction(excludeFromCampaign))},
			},
			"firmware/campaigns/{campaign}/devices": {Show: showCampaignDevices},
			"firmware/campaigns/new": {Show: showCampaignForm, Actions: map[string]web.FormAction{
				"preview": web.ShowFormAgain,
				"save":    save,
				"start":   web.StoringSelection(startNewCampaign, "targets.filter"),
			}},
			"firmware/campaigns/{campaign}/edit": {
				Show: showCampaignForm, Actions: map[string]web.FormAction{"save": save},
			},
			"firmware/campaigns": {Show: showCampaigns},
		},
		MainMenu: web.Menu{
			{
				Order: 55, Name: "Campaigns", Address: "firmware/campaigns", Needs: access.OperationRead, Icon: "waves",
				Section: "campaigns", Count: campaignview.CountActive, Keywords: "rollout waves canary firmware update",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 92, Name: "New campaign", Address: "firmware/campaigns/new",
				Needs: campaignview.CreatePermissions, Keywords: "start rollout",
			},
		},
	}
}
