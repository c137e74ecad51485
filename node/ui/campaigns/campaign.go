package campaigns

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

const (
	// maxUnderWayRows is how many devices in progress the page of a campaign shows.
	maxUnderWayRows = 10
	// underWayTimeout limits how long the page waits for the list of those devices. The page's live
	// update stream waits longer, and delivers the list later.
	underWayTimeout = 150 * time.Millisecond
)

func campaignPath(v *web.Visit) string {
	return rollout.Path + "/" + url.PathEscape(v.PathValue("campaign"))
}

// loadCampaign reads the campaign that the URL names.
func loadCampaign(v *web.Visit) (*rollout.Campaign, error) {
	c := new(rollout.Campaign)
	return c, v.Get(campaignPath(v), nil, c)
}

// campaignPage holds the data for the page of one campaign.
type campaignPage struct {
	campaignview.Row
	Title    string
	Buttons  []campaignButton
	Waves    waveTable
	Failures []causeRow
	TakenOut []causeRow
	Forecast *forecastChart
	UnderWay *underWayList // nil if no device is in progress
	Plan     []planFact
	Changes  []web.Link // links to the forms that change the campaign
}

// causeRow summarizes the devices that failed, or were taken out of the campaign, for the same cause.
type causeRow struct {
	Count, Address       string
	Text, Shared, Advice string
	Exclude              web.Link
}

// underWayList lists the first devices that have an unfinished operation.
type underWayList struct {
	All     web.Link
	Devices []campaignDeviceRow
	Late    bool // the devices could not be read in time
}

// planFact is a labelled description of one part of the campaign's plan.
type planFact struct {
	Label string
	web.Link
}

func showCampaign(v *web.Visit) (web.View, error) {
	c, err := loadCampaign(v)
	if err != nil {
		return web.View{}, err
	}
	p := newCampaignPage(v, c)
	if n := campaignview.UnderWayGroup.Count(&c.Counts); n > 0 {
		p.UnderWay = readUnderWay(v, c)
	}
	return web.View{Template: "campaign", Title: p.Title, Section: "campaigns", Data: p}, nil
}

func newCampaignPage(v *web.Visit, c *rollout.Campaign) *campaignPage {
	n := &c.Counts
	c.Plan = *withGroupNames(v, c.Plan)
	p := &campaignPage{
		Row: campaignview.NewRow(v, c), Waves: newWaveTable(c, v.Clock), Plan: planFacts(v, c),
		Forecast: newForecastChart(c.Forecast, n.Total-n.Failed-n.Skipped-n.Cancelled-n.Removed, v.Clock),
	}
	p.Title = p.State.Word + ": " + c.Name
	mayChange := v.Can(access.OperationCreate)
	if mayChange {
		p.Buttons = campaignButtons(c, v.LoadTime())
	}
	if mayChange && mayChangePlan(c) && c.State != rollout.Draft {
		p.Changes = []web.Link{
			{Name: "Change limits", Address: p.Address + "/edit"},
			{Name: "Exclude devices", Address: p.Address + "/exclude"},
		}
	}
	for i := range c.Causes {
		cause := &c.Causes[i]
		row := causeRow{
			Count:   words.Number(cause.Count),
			Address: campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{Cause: string(cause.Cause)}),
			Text:    cause.Text, Shared: view.DescribeShared(cause), Advice: cause.Advice,
		}
		if s := cause.Shared; s != nil && p.Changes != nil && !slices.Contains(c.Exclusions, s.Filter) {
			row.Exclude = web.Link{
				Name:    "Exclude " + view.TraitName(s) + "…",
				Address: p.Address + "/exclude?q=" + url.QueryEscape(s.Filter),
			}
		}
		if cause.Bad {
			p.Failures = append(p.Failures, row)
		} else {
			p.TakenOut = append(p.TakenOut, row)
		}
	}
	return p
}

// readUnderWay reads the first devices that are in progress. Running devices come before sleeping ones.
func readUnderWay(v *web.Visit, c *rollout.Campaign) *underWayList {
	limit := underWayTimeout
	if web.StreamOf(v.Request) != nil {
		limit = web.SidebarTimeout
	}
	v, cancel := web.WithTimeout(v, limit)
	defer cancel()
	all := client.CampaignDeviceFilter{States: campaignview.UnderWayGroup.States}
	list := &underWayList{
		All: web.Link{
			Name:    "All " + words.Number(campaignview.UnderWayGroup.Count(&c.Counts)),
			Address: campaignDevicesAddress(c.ID, all),
		},
	}
	for i, count := range []int64{c.Counts.Running, c.Counts.Asleep} {
		wanted := min(count, int64(maxUnderWayRows-len(list.Devices)))
		if wanted == 0 {
			continue
		}
		query := url.Values{"state": {campaignview.UnderWayGroup.States[i]}, "pageSize": {strconv.FormatInt(wanted, 10)}}
		devices, _, err := web.GetListPage[rollout.Device](v, campaignPath(v)+"/devices", "devices", query)
		list.Devices = append(list.Devices, campaignDeviceRows(c, devices, v.Clock)...)
		list.Late = list.Late ||
			err != nil
	}
	return list
}

// planFacts describes the plan of a campaign, and says who created it.
func planFacts(v *web.Visit, c *rollout.Campaign) (facts []planFact) {
	add := func(label, text, address string) {
		if text != "" {
			facts = append(facts, planFact{label, web.Link{Name: text, Address: address}})
		}
	}
	stamp := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return v.Clock.Stamp(t)
	}
	add("Sends", view.DescribePlanChange(&c.Plan), "")
	if c.Profile != nil {
		add("Revision", fmt.Sprint(c.Profile.Revision, ". Later changes to the profile are not sent."), "")
		if v.Can(access.InventoryRead | access.DataRead) {
			add("Profile", "The profile's current values, and the devices that have drifted", web.Root+"profiles")
		}
	}
	targets := describeTargets(v, &c.Targets)
	add("To", targets.Name, targets.Address)
	if c.Targets.Dynamic {
		add("New devices", "Devices that match the filter later are added until the campaign ends.", "")
	}
	if c.Requires != "" {
		add("Only to", rollout.DescribeFilter(fleetview.NameGroups(v, c.Requires)), web.DevicesURL(c.Requires))
	}
	for _, filter := range c.Exclusions {
		add("Not to", rollout.DescribeFilter(fleetview.NameGroups(v, filter)), web.DevicesURL(filter))
	}
	for _, fold := range campaignFolds {
		add(fold.name, fold.describe(&c.Plan), "")
	}
	add("Note", c.Note, "")
	add("Created", stamp(c.Created)+", by "+v.ShortActor(c.Creator), "")
	if c.State == rollout.Draft || c.State == rollout.Scheduled {
		add("Not before", stamp(c.Start), "")
	} else {
		add("Started", stamp(c.Started), "")
	}
	if c.State == rollout.Ended {
		add("Ended", stamp(c.Ended), "")
	} else {
		add("Stops", cmp.Or(stamp(c.End), human.Duration(rollout.DefaultLifetime)+" after its start")+
			" at the latest", "")
	}
	return facts
}

// withGroupNames returns a plan for display, in whose waves the groups have their names.
func withGroupNames(v *web.Visit, p rollout.Plan) *rollout.Plan {
	p.Waves = slices.Clone(p.Waves)
	for i := range p.Waves {
		p.Waves[i].Filter = fleetview.NameGroups(v, p.Waves[i].Filter)
	}
	return &p
}

// describeTargets says how the devices were selected, with a link if there is a page for that.
func describeTargets(v *web.Visit, t *rollout.Targets) web.Link {
	if t.FailedParent != 0 { // the page of a bulk operation leads to its campaign
		return web.Link{Name: view.DescribeTargets(t), Address: web.BulkURL(t.FailedParent)}
	}
	if t.Filter == "" && t.Group == 0 {
		return web.Link{Name: view.DescribeTargets(t)}
	}
	if t.Filter != "" && t.Filter != platform.AllDevices {
		return web.Link{Name: rollout.DescribeFilter(fleetview.NameGroups(v, t.Filter)), Address: web.DevicesURL(t.Filter)}
	}
	b := platform.BulkOperation{Filter: t.Filter}
	if t.Group != 0 {
		b.Group = t.Group.String()
	}
	return deviceview.DescribeSource(v, &b)
}
