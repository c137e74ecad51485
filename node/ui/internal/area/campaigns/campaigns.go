package campaigns

import (
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/internal/kit/campaignview"
	"dormouse/node/ui/internal/kit/web"
)

type campaignsPage struct {
	Sentence, New string
	Rows          []campaignview.Row
	Pager         web.Pager
}

func showCampaigns(v *web.Visit) (web.View, error) {
	list, pager, err := web.LoadPagedList[campaign.Campaign](v, campaign.Path, nil, campaign.ListName)
	if err != nil {
		return web.View{}, err
	}
	active, err := campaignview.LoadActive(v)
	p := campaignsPage{Sentence: active.Sentence(), New: campaignview.NewFormAddress(v, nil), Pager: pager}
	for i := range list {
		p.Rows = append(p.Rows, campaignview.NewRow(v, &list[i]))
	}
	if len(list) == 0 && pager.First == "" {
		p.Sentence = "No campaigns yet"
	}
	return web.View{Template: "campaigns", Title: "Campaigns", Section: "campaigns", Data: p}, err
}
