package ui

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/format"
	"dormouse/node/client"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/campaigns"] = page{show: showCampaigns}
	searchItems.add(menuItem{order: 91, name: "Campaigns", address: "firmware/campaigns", needs: access.OperationRead, keywords: "rollout waves canary firmware update"})
	searchItems.add(menuItem{order: 92, name: "New campaign", address: "firmware/campaigns/new", needs: createCampaignPermissions, keywords: "start rollout"})
}

const (
	campaignsAddress = Root + "firmware/campaigns"
	// createCampaignPermissions are the permissions that the form of a new campaign needs.
	createCampaignPermissions = access.InventoryRead | access.OperationRead | access.OperationCreate
	// maxActiveCampaigns is how many campaigns a tenant can have under way.
	maxActiveCampaigns = 100
	// maxSearchedCampaigns is how many of the newest campaigns the search field knows by name.
	maxSearchedCampaigns = 50
	// menuCountTimeout limits how long a page waits for the count in its menu.
	menuCountTimeout = 100 * time.Millisecond
)

func campaignAddress(id int64) string { return fmt.Sprint(campaignsAddress, "/", id) }

// newCampaignAddress returns the URL of the form for a new campaign, or "" if the user cannot
// create one.
func (v *visit) newCampaignAddress(params url.Values) string {
	if !v.can(createCampaignPermissions) || v.campaignObstacle() != "" {
		return ""
	}
	return withQuery(campaignsAddress+"/new", params)
}

// campaignRow is a campaign as lists show it.
type campaignRow struct {
	ID                  int64
	Name, Address       string
	What, Who           string
	State               state
	Headline, Text, Sum string
	Bar                 []bulkBarSegment
	Created             words.Moment
	NeedsPerson         bool
}

func newCampaignRow(v *visit, c *campaign.Campaign) campaignRow {
	return campaignRow{
		ID: c.ID, Name: c.Name, Address: campaignAddress(c.ID), What: describePlanChange(&c.Plan), Who: v.shortActor(c.Creator),
		State: campaignState(c), Headline: campaignHeadline(v, c), Text: campaignDetail(c, v.clock), Sum: campaignSum(c), Bar: campaignBar(&c.Counts),
		Created: v.clock.Moment(c.Created), NeedsPerson: needsPerson(c),
	}
}

// shortActor returns a user's name without the tenant, if that is the visitor's.
func (v *visit) shortActor(actor string) string { return strings.TrimPrefix(actor, v.user.Tenant+"/") }

type campaignsPage struct {
	Sentence, New string
	Obstacle      string
	Rows          []campaignRow
	Pager         listPager
}

func showCampaigns(v *visit) (view, error) {
	if obstacle := v.campaignObstacle(); obstacle != "" {
		return view{template: "campaigns", title: "Campaigns", section: "firmware", data: campaignsPage{Sentence: "No campaigns yet", Obstacle: obstacle}}, nil
	}
	list, pager, err := getPagedList[campaign.Campaign](v, campaign.Path, nil, campaign.ListName)
	if err != nil {
		return view{}, err
	}
	active, err := v.activeCampaigns()
	p := campaignsPage{Sentence: active.sentence(), New: v.newCampaignAddress(nil), Pager: pager}
	for i := range list {
		p.Rows = append(p.Rows, newCampaignRow(v, &list[i]))
	}
	if len(list) == 0 && pager.First == "" {
		p.Sentence = "No campaigns yet"
	}
	return view{template: "campaigns", title: "Campaigns", section: "firmware", data: p}, err
}

// activeCampaigns are those that were started and have not ended, the newest first.
type activeCampaigns []campaignRow

// activeCampaigns reads the campaigns under way. A user who may not see them gets none. It returns by
// the deadline of the visit even if the store does not, so that no page waits for an election.
func (v *visit) activeCampaigns() (activeCampaigns, error) {
	if !v.can(access.OperationRead) || v.campaignObstacle() != "" {
		return nil, nil
	}
	var list []campaign.Campaign
	api, ctx, read := v.api(), v.Context(), make(chan error, 1)
	go func() {
		states := fmt.Sprintf("%s,%s,%s,%s", campaign.Scheduled, campaign.Running, campaign.Paused, campaign.Stopping)
		page, err := client.GetPage[campaign.Campaign](ctx, api, campaign.Path, campaign.ListName, url.Values{"state": {states}, "pageSize": {strconv.Itoa(maxActiveCampaigns)}})
		if err == nil {
			list = page.Items
		}
		read <- err
	}()
	select {
	case <-ctx.Done():
		return nil, &pageError{Status: http.StatusServiceUnavailable, Kind: "campaigns/Timeout", Message: "Loading the campaigns timed out."}
	case err := <-read:
		var active activeCampaigns
		for i := range list {
			active = append(active, newCampaignRow(v, &list[i]))
		}
		return active, err
	}
}

// campaignObstacle says why the cluster cannot have campaigns yet, or returns "".
func (v *visit) campaignObstacle() string { return v.formatObstacle(format.Third, "have campaigns") }

// Waiting returns the campaigns that go on only when a person acts.
func (a activeCampaigns) Waiting() []campaignRow {
	return slices.DeleteFunc(slices.Clone(a), func(r campaignRow) bool { return !r.NeedsPerson })
}

// describeWaiting returns a text such as "2 campaigns wait for you", or "".
func (a activeCampaigns) describeWaiting() string {
	n := int64(len(a.Waiting()))
	if n == 0 {
		return ""
	}
	return words.Count(n, "campaign") + oneOrMany(n, " is", " are") + " waiting for you"
}

func (a activeCampaigns) sentence() string {
	switch n := int64(len(a)); {
	case n == 0:
		return "No campaign is under way"
	case len(a.Waiting()) > 0:
		return a.describeWaiting()
	default:
		return words.Count(n, "campaign") + oneOrMany(n, " is", " are") + " under way"
	}
}

// activeCampaignsWithin is activeCampaigns for a page that can do without them.
func (v *visit) activeCampaignsWithin(d time.Duration) activeCampaigns {
	v, cancel := withTimeout(v, d)
	defer cancel()
	active, _ := v.activeCampaigns()
	return active
}

// countActiveCampaigns returns the count for the main menu. It is "" for none, and if the answer is late.
func countActiveCampaigns(v *visit) string {
	if n := len(v.activeCampaignsWithin(menuCountTimeout)); n > 0 {
		return strconv.Itoa(n)
	}
	return ""
}

// newestCampaigns returns campaigns for the search field, which can do without them.
func (v *visit) newestCampaigns() []campaign.Campaign {
	v, cancel := withTimeout(v, sidebarTimeout)
	defer cancel()
	list, _, _ := getListPage[campaign.Campaign](v, campaign.Path, campaign.ListName, url.Values{"pageSize": {strconv.Itoa(maxSearchedCampaigns)}})
	return list
}

// pausedCampaignLink returns a link to the campaign whose pause has raised an alarm of that type.
// For other alarms the link is empty.
func (v *visit) pausedCampaignLink(alarmType string) pageLink {
	number, is := strings.CutPrefix(alarmType, campaign.AlarmType)
	id, err := strconv.ParseInt(number, 10, 64)
	if !is || err != nil || !v.can(access.OperationRead) {
		return pageLink{}
	}
	return pageLink{"Open the campaign", campaignAddress(id)}
}
