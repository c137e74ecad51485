package campaigns

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/campaign"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

func campaignDevicesAddress(id int64, f client.CampaignDeviceFilter) string {
	return web.WithQuery(campaignview.Address(id)+"/devices", f.Query())
}

// campaignDevicesPage lists the devices behind one of the counts on a campaign's page.
type campaignDevicesPage struct {
	Back           web.Link
	Sentence, File string
	Tabs, Waves    []web.Tab
	Devices        []campaignDeviceRow
	Pager          web.Pager
}

type campaignDeviceRow struct {
	Device             web.Link
	Traits, Wave       string
	State              web.Look
	Phase, Says        string
	Since              words.Moment
	Operation, Attempt string
}

// participantStates holds the icon, style and wording for each state of a device in a campaign.
var participantStates = map[string]web.Look{
	"planned": {Icon: "s-never", Kind: "idle", Word: "Not started", Means: "The device's wave is not open."},
	"asleep":  {Icon: "s-asleep", Kind: "sleep", Word: "Asleep", Means: "The device continues at its next check-in."},
	"running": {Icon: "s-sent", Kind: "ok", Word: "Running"},
	"silent": {
		Icon: "s-late", Kind: "late", Word: "Silent", Means: "The device has not sent a message since the change.",
	},
	"succeeded": {Icon: "s-done", Kind: "ok"},
	"failed":    {Icon: "s-failed", Kind: "bad", Word: "Failed"},
	"skipped":   {Icon: "s-held", Kind: "idle", Word: "Skipped"},
	"cancelled": {Icon: "s-left", Kind: "idle", Word: "Cancelled"},
	"removed":   {Icon: "s-left", Kind: "idle", Word: "Removed"},
}

func campaignDeviceRows(c *rollout.Campaign, devices []rollout.Device, clock words.Clock) (rows []campaignDeviceRow) {
	for _, d := range devices {
		row := campaignDeviceRow{
			Device: web.Link{Name: "Device " + d.ID}, Wave: strings.TrimPrefix(campaignview.WaveName(d.Wave), "the "),
			State: participantStates[d.State],
			Phase: d.Phase, Since: clock.Moment(d.Since), Operation: d.Operation,
		}
		if d.Name != "" {
			row.Device = web.Link{Name: d.Name, Address: web.DeviceURL(d.ID, "")}
		}
		if d.Waiting != "" && slices.Contains(campaignview.UnderWayGroup.States, d.State) {
			row.State = web.Look{Icon: "s-wait", Kind: "sleep", Word: "Waiting"}
		} else if d.State == "planned" && d.Wave < len(c.Progress) && c.Progress[d.Wave].State != rollout.WaveClosed {
			row.State.Means = "The device is waiting for its turn or for a retry."
		}
		cause, _ := campaign.Cause(d.Cause).Text()
		row.State.Word = cmp.Or(row.State.Word, campaignview.SuccessWord(c.Kind))
		row.Says = cmp.Or(d.Waiting, d.Reason,
			cause, row.State.Means)
		if success := view.DescribeSuccess(&d); success != "" {
			row.Says = success
		} else if d.Attempt > 1 {
			row.Attempt = "attempt " + strconv.Itoa(d.Attempt)
		}
		if d.Hardware != "" {
			row.Traits = "hardware " + d.Hardware
		}
		rows = append(rows, row)
	}
	return rows
}

// showCampaignDevices lists one page of the devices that the URL parameters "state", "wave" and "cause"
// select.
func showCampaignDevices(v *web.Visit) (web.View, error) {
	c, err := loadCampaign(v)
	if err != nil {
		return web.View{}, err
	}
	params := v.URL.Query()
	f := client.CampaignDeviceFilter{
		Cause:  params.Get("cause"),
		States: strings.FieldsFunc(strings.ToLower(params.Get("state")), func(r rune) bool { return r == ',' }),
	}
	if typed := params.Get("wave"); typed != "" {
		wave, err := strconv.Atoi(typed)
		if err != nil || wave < 0 || wave >= len(c.Progress) {
			return web.View{}, web.InvalidInput("The campaign has no wave “%s”.", typed)
		}
		f.Wave = &wave
	}
	devices, pager, err := web.LoadPagedList[rollout.Device](v, campaignPath(v)+"/devices", f.Query(), "devices")
	v.PaceByDevices(c.Counts.Total)
	p := newCampaignDevicesPage(c, f)
	p.Devices = campaignDeviceRows(c, devices, v.Clock)
	p.Pager = pager
	file := f.Query()
	file.Set("format", "csv")
	p.File = campaignPath(v) + "/devices?" + file.Encode()
	return web.View{Template: "campaign-devices", Title: p.Sentence, Section: "campaigns", Data: p}, err
}

// newCampaignDevicesPage builds the heading and the tabs for a filter.
func newCampaignDevicesPage(c *rollout.Campaign, f client.CampaignDeviceFilter) *campaignDevicesPage {
	p := &campaignDevicesPage{
		Back: web.Link{Name: c.Name, Address: campaignview.Address(c.ID)}, Sentence: "Devices of " + c.Name,
	}
	counts := &c.Counts
	if f.Wave != nil {
		counts = &c.Progress[*f.Wave].Counts
		p.Sentence = "Devices in " + campaignview.WaveName(*f.Wave) + " of " + c.Name
	}
	addTab := func(name string, count int64, states []string) {
		here := slices.Equal(states, f.States) && f.Cause == ""
		if count > 0 || here {
			address := campaignDevicesAddress(c.ID, client.CampaignDeviceFilter{States: states, Wave: f.Wave})
			p.Tabs = append(p.Tabs, web.Tab{Name: name, Count: words.Number(count), Address: address, Here: here})
		}
	}
	addTab("All", counts.Total, nil)
	for i := range campaignview.CountGroups {
		addTab(campaignview.CountGroups[i].Label(c), campaignview.CountGroups[i].Count(counts),
			campaignview.CountGroups[i].States)
	}
	if at := slices.IndexFunc(c.Causes,
		func(cause rollout.CauseCount) bool { return string(cause.Cause) == f.Cause }); at >= 0 {
		chosen := web.Tab{Name: c.Causes[at].Text, Address: campaignDevicesAddress(c.ID, f), Here: true}
		if f.Wave == nil && len(f.States) == 0 {
			chosen.Count = words.Number(c.Causes[at].Count)
		}
		p.Tabs = append(p.Tabs, chosen)
	}
	other := f
	other.Wave = nil
	p.Waves = []web.Tab{{Name: "All waves", Address: campaignDevicesAddress(c.ID, other), Here: f.Wave == nil}}
	for _, w := range c.Progress {
		other.Wave = &w.Wave
		if w.Counts.Total > 0 {
			p.Waves = append(p.Waves, web.Tab{
				Name: w.Name, Address: campaignDevicesAddress(c.ID, other), Here: f.Wave != nil && *f.Wave == w.Wave,
			})
		}
	}
	return p
}
