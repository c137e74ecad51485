package campaigns

import (
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
)

type campaignsPage struct {
	Sentence, New string
	Rows          []campaignview.Row
	Pager         web.Pager
}

func showCampaigns(v *web.Visit) (web.View, error) {
	list, pager, err := web.LoadPagedList[rollout.Campaign](v, rollout.Path, nil, rollout.ListName)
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
