package ui

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/campaigns/{campaign}"] = page{show: showCampaign, actions: map[string]formAction{
		"pause": campaignAction("pause"), "resume": resumeCampaign, "next": openNextWave, "retry": retryCampaign,
	}}
}

const (
	// maxUnderWayRows is how many devices under way the page of a campaign shows.
	maxUnderWayRows = 10
	// underWayTimeout limits how long the page waits for them. Its stream waits longer, and
	// brings them later.
	underWayTimeout = 150 * time.Millisecond
)

func campaignPath(v *visit) string {
	return campaign.Path + "/" + url.PathEscape(v.PathValue("campaign"))
}

// campaign reads the campaign of the URL.
func (v *visit) campaign() (*campaign.Campaign, error) {
	c := new(campaign.Campaign)
	return c, v.get(campaignPath(v), nil, c)
}

// campaignPage is one campaign.
type campaignPage struct {
	campaignRow
	Title    string
	Buttons  []campaignButton
	Waves    waveTable
	Failures []causeRow
	TakenOut []causeRow
	Forecast *forecastChart
	UnderWay *underWayList // nil if no device is
	Plan     []planFact
	Changes  []pageLink // to the forms that change it
}

// causeRow is the devices that have one cause.
type causeRow struct {
	Count, Address       string
	Text, Shared, Advice string
	Exclude              pageLink
}

// underWayList is the first devices that have an open operation.
type underWayList struct {
	All     pageLink
	Devices []campaignDeviceRow
	Late    bool // they could not be read in time
}

// planFact is a part of the plan, in words.
type planFact struct {
	Label string
	pageLink
}

func showCampaign(v *visit) (view, error) {
	c, err := v.campaign()
	if err != nil {
		return view{}, err
	}
	p := newCampaignPage(v, c)
	if n := underWayGroup.count(&c.Counts); n > 0 {
		p.UnderWay = readUnderWay(v, c)
	}
	return view{template: "campaign", title: p.Title, section: "firmware", data: p}, nil
}

func newCampaignPage(v *visit, c *campaign.Campaign) *campaignPage {
	n := &c.Counts
	p := &campaignPage{
		campaignRow: newCampaignRow(v, c), Waves: newWaveTable(c, v.clock), Plan: planFacts(v, c),
		Forecast: newForecastChart(c.Forecast, n.Total-n.Failed-n.Skipped-n.Cancelled-n.Removed, v.clock),
	}
	p.Title = p.State.Word + ": " + c.Name
	mayChange := v.can(access.OperationCreate)
	if mayChange {
		p.Buttons = campaignButtons(c, v.loadTime())
	}
	if mayChange && mayChangePlan(c) && c.State != campaign.Draft {
		p.Changes = []pageLink{{"Change limits", p.Address + "/edit"}, {"Exclude devices", p.Address + "/exclude"}}
	}
	for i := range c.Causes {
		cause := &c.Causes[i]
		row := causeRow{
			Count: words.Number(cause.Count), Address: campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{Cause: string(cause.Cause)}),
			Text: cause.Text, Shared: describeShared(cause), Advice: cause.Advice,
		}
		if s := cause.Shared; s != nil && p.Changes != nil && !slices.Contains(c.Exclusions, s.Filter) {
			row.Exclude = pageLink{"Exclude " + traitName(s) + "…", p.Address + "/exclude?q=" + url.QueryEscape(s.Filter)}
		}
		if cause.Bad {
			p.Failures = append(p.Failures, row)
		} else {
			p.TakenOut = append(p.TakenOut, row)
		}
	}
	return p
}

// readUnderWay reads the first devices under way, those that listen before those that sleep.
func readUnderWay(v *visit, c *campaign.Campaign) *underWayList {
	limit := underWayTimeout
	if streamOf(v.Request) != nil {
		limit = sidebarTimeout
	}
	v, cancel := withTimeout(v, limit)
	defer cancel()
	all := client.CampaignDeviceFilter{States: underWayGroup.states}
	list := &underWayList{All: pageLink{"All " + words.Number(underWayGroup.count(&c.Counts)), campaignDevicesAddress(c.ID, all)}}
	for i, count := range []int64{c.Counts.Running, c.Counts.Asleep} {
		wanted := min(count, int64(maxUnderWayRows-len(list.Devices)))
		if wanted == 0 {
			continue
		}
		query := url.Values{"state": {underWayGroup.states[i]}, "pageSize": {strconv.FormatInt(wanted, 10)}}
		devices, _, err := getListPage[campaign.Device](v, campaignPath(v)+"/devices", "devices", query)
		list.Devices, list.Late = append(list.Devices, campaignDeviceRows(c, devices, v.clock)...), list.Late || err != nil
	}
	return list
}

// planFacts describes the plan of a campaign, and who made it.
func planFacts(v *visit, c *campaign.Campaign) (facts []planFact) {
	add := func(label, text, address string) {
		if text != "" {
			facts = append(facts, planFact{label, pageLink{text, address}})
		}
	}
	stamp := func(t time.Time) string {
		if t.IsZero() {
			return ""
		}
		return v.clock.Stamp(t)
	}
	add("Sends", describePlanChange(&c.Plan), "")
	if c.Profile != nil {
		add("Revision", fmt.Sprint(c.Profile.Revision, ". Later changes to the profile are not sent."), "")
		if v.can(access.InventoryRead | access.DataRead) {
			add("Profile", "The profile's current values, and the devices that have drifted", Root+"profiles")
		}
	}
	targets := describeTargets(v, &c.Targets)
	add("To", targets.Name, targets.Address)
	if c.Targets.Dynamic {
		add("New devices", "Devices that match the filter later are added until the campaign ends.", "")
	}
	add("Requires", c.Requires, "")
	for _, filter := range c.Exclusions {
		add("Without", filter, devicesAddress(filter))
	}
	for _, fold := range campaignFolds {
		add(fold.name, fold.describe(&c.Plan), "")
	}
	add("Note", c.Note, "")
	add("Created", stamp(c.Created)+", by "+v.shortActor(c.Creator), "")
	if c.State == campaign.Draft || c.State == campaign.Scheduled {
		add("Not before", stamp(c.Start), "")
	} else {
		add("Started", stamp(c.Started), "")
	}
	if c.State == campaign.Ended {
		add("Ended", stamp(c.Ended), "")
	} else {
		add("Stops", cmp.Or(stamp(c.End), words.Duration(campaign.DefaultLifetime)+" after its start")+" at the latest", "")
	}
	return facts
}

// describeTargets says how the devices were selected, with a link if there is a page for that.
func describeTargets(v *visit, t *campaign.Targets) pageLink {
	if t.FailedParent != 0 { // the page of a bulk operation leads on to its campaign
		return pageLink{fmt.Sprint("the devices that failed in campaign or bulk operation ", t.FailedParent), bulkAddress(t.FailedParent)}
	}
	if t.Filter == "" && t.Group == 0 {
		return pageLink{Name: "individually selected devices"}
	}
	if t.Filter != "" && t.Filter != platform.AllDevices {
		return pageLink{"the devices that match “" + t.Filter + "”", devicesAddress(t.Filter)}
	}
	b := platform.BulkOperation{Filter: t.Filter}
	if t.Group != 0 {
		b.Group = t.Group.String()
	}
	return bulkSource(v, &b)
}
