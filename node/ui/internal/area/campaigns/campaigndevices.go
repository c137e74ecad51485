package ui

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dormouse/node/client"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/ui/words"
)

func init() {
	pages["firmware/campaigns/{campaign}/devices"] = page{show: showCampaignDevices}
}

func campaignDevicesAddress(id int64, f client.CampaignDeviceFilter) string {
	return withQuery(campaignAddress(id)+"/devices", f.Query())
}

// campaignDevicesPage lists the devices of a campaign that a figure counts.
type campaignDevicesPage struct {
	Back           pageLink
	Sentence, File string
	Tabs, Waves    []tab
	Devices        []campaignDeviceRow
	Pager          listPager
}

type campaignDeviceRow struct {
	Device             pageLink
	Traits, Wave       string
	State              state
	Phase, Says        string
	Since              words.Moment
	Operation, Attempt string
}

// participantStates holds the look of each state of a device in a campaign.
var participantStates = map[string]state{
	"planned":   {"s-never", "idle", "Not started", "The device's wave is not open."},
	"asleep":    {"s-asleep", "sleep", "Asleep", "The device continues at its next check-in."},
	"running":   {"s-sent", "ok", "Running", ""},
	"silent":    {"s-late", "late", "Silent", "The device has not sent a message since the change."},
	"succeeded": {"s-done", "ok", "", ""},
	"failed":    {"s-failed", "bad", "Failed", ""},
	"skipped":   {"s-held", "idle", "Skipped", ""},
	"cancelled": {"s-left", "idle", "Cancelled", ""},
	"removed":   {"s-left", "idle", "Removed", ""},
}

func campaignDeviceRows(c *campaign.Campaign, devices []campaign.Device, clock words.Clock) (rows []campaignDeviceRow) {
	for _, d := range devices {
		row := campaignDeviceRow{
			Device: pageLink{Name: "Device " + d.ID}, Wave: strings.TrimPrefix(waveName(d.Wave), "the "), State: participantStates[d.State],
			Phase: d.Phase, Since: clock.Moment(d.Since), Operation: d.Operation,
		}
		if d.Name != "" {
			row.Device = pageLink{d.Name, deviceAddress(d.ID, "")}
		}
		if d.Waiting != "" && slices.Contains(underWayGroup.states, d.State) {
			row.State = state{Icon: "s-wait", Kind: "sleep", Word: "Waiting"}
		} else if d.State == "planned" && d.Wave < len(c.Progress) && c.Progress[d.Wave].State != campaign.WaveClosed {
			row.State.Means = "The device is waiting for its turn or for a retry."
		}
		cause, _ := d.Cause.Text()
		row.State.Word, row.Says = cmp.Or(row.State.Word, successWord(c.Kind)), cmp.Or(d.Waiting, d.Reason, cause, row.State.Means)
		switch {
		case d.Already:
			row.Says = "The device needed no change."
		case d.Watched:
			row.Says = "The device is in its monitoring period, and can still be counted as failed."
		case d.Attempt > 1:
			row.Attempt = "attempt " + strconv.Itoa(d.Attempt)
		}
		if d.Hardware != "" {
			row.Traits = "hardware " + d.Hardware
		}
		rows = append(rows, row)
	}
	return rows
}

// showCampaignDevices lists one page of the devices that the parameters state, wave and cause select.
func showCampaignDevices(v *visit) (view, error) {
	c, err := v.campaign()
	if err != nil {
		return view{}, err
	}
	params := v.URL.Query()
	f := client.CampaignDeviceFilter{Cause: params.Get("cause"), States: strings.FieldsFunc(strings.ToLower(params.Get("state")), func(r rune) bool { return r == ',' })}
	if typed := params.Get("wave"); typed != "" {
		wave, err := strconv.Atoi(typed)
		if err != nil || wave < 0 || wave >= len(c.Progress) {
			return view{}, invalidInput("The campaign has no wave “%s”.", typed)
		}
		f.Wave = &wave
	}
	devices, pager, err := getPagedList[campaign.Device](v, campaignPath(v)+"/devices", f.Query(), "devices")
	v.paceByDevices(c.Counts.Total)
	p := newCampaignDevicesPage(c, f)
	p.Devices, p.Pager = campaignDeviceRows(c, devices, v.clock), pager
	file := f.Query()
	file.Set("format", "csv")
	p.File = campaignPath(v) + "/devices?" + file.Encode()
	return view{template: "campaign-devices", title: p.Sentence, section: "firmware", data: p}, err
}

// newCampaignDevicesPage builds the heading and the tabs for a filter.
func newCampaignDevicesPage(c *campaign.Campaign, f client.CampaignDeviceFilter) *campaignDevicesPage {
	p := &campaignDevicesPage{Back: pageLink{c.Name, campaignAddress(c.ID)}, Sentence: "Devices of " + c.Name}
	counts := &c.Counts
	if f.Wave != nil {
		counts, p.Sentence = &c.Progress[*f.Wave].Counts, "Devices in "+waveName(*f.Wave)+" of "+c.Name
	}
	addTab := func(name string, count int64, states []string) {
		here := slices.Equal(states, f.States) && f.Cause == ""
		if count > 0 || here {
			address := campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{States: states, Wave: f.Wave})
			p.Tabs = append(p.Tabs, tab{Name: name, Count: words.Number(count), Address: address, Here: here})
		}
	}
	addTab("All", counts.Total, nil)
	for i := range countGroups {
		addTab(countGroups[i].label(c), countGroups[i].count(counts), countGroups[i].states)
	}
	if at := slices.IndexFunc(c.Causes, func(cause campaign.CauseCount) bool { return string(cause.Cause) == f.Cause }); at >= 0 {
		chosen := tab{Name: c.Causes[at].Text, Address: campaignDevicesAddress(c.ID, f), Here: true}
		if f.Wave == nil && len(f.States) == 0 {
			chosen.Count = words.Number(c.Causes[at].Count)
		}
		p.Tabs = append(p.Tabs, chosen)
	}
	other := f
	other.Wave = nil
	p.Waves = []tab{{Name: "All waves", Address: campaignDevicesAddress(c.ID, other), Here: f.Wave == nil}}
	for _, w := range c.Progress {
		if other.Wave = &w.Wave; w.Counts.Total > 0 {
			p.Waves = append(p.Waves, tab{Name: w.Name, Address: campaignDevicesAddress(c.ID, other), Here: f.Wave != nil && *f.Wave == w.Wave})
		}
	}
	return p
}
