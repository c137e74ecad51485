package overview

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/clusterview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// overviewPage shows what needs attention today.
type overviewPage struct {
	Sentence, Detail    string
	AsOf                words.Moment
	Missing             []string // notes on what the figures leave out
	HasGaps             bool     // the figures leave out the devices of some shards
	Reload              bool     // the browser still shows the getting-started page, and must reload
	CanAdd, CanPutAside bool

	Problems, Aside []fleetview.ProblemRow
	OpenAlarms      fleetview.AlarmSummary
	UnknownDevices  string             // how many unknown devices were rejected, "" for none
	FullHandshakes  *fullHandshakeList // nil if no device makes too many full handshakes
	Pinned          pinnedList
	Campaigns       campaignview.Active
	CheckIns        checkInChart
	Only            *onlyDevice // set if the tenant has exactly one device
	Changes         []changeLine
	CanAudit        bool
	HasAudit        bool // the audit log could be read

	States, Alarms, Operations []fleetview.CountRow // nil if the user may not see them
	Cluster                    string
	CanOperateCluster          bool
	WaitingRoom                *clusterview.WaitingRoomView // nil if the user may not see it

	severeAlarms      string // see describeSevereAlarms
	failingDeliveries string // see addFailing
}

// onlyDevice is the single device of a tenant, with its last messages.
type onlyDevice struct {
	fleetview.DeviceRow
	Messages []deviceview.MessageRow
}

// changeLine is a change that a user or the cluster made.
type changeLine struct {
	At       words.Moment
	Audit    *auditlog.Line
	Repeated bool   // the same user repeated this action
	Text     string // used if Audit is nil

	time time.Time
}

// maxChanges limits the list "What changed today".
const maxChanges = 8

// showOverview shows the overview, or the getting-started page if the tenant has no device.
func showOverview(v *web.Visit, vocabulary auditlog.Vocabulary) (web.View, error) {
	o, err := fleetview.LoadSummary(v)
	if err != nil {
		return web.View{}, err
	}
	// Only whether known is 0 matters: it decides between the two pages.
	known := o.Total + int64(len(o.Missing)) // shards that do not respond may have devices
	if o.Counting > 0 && known == 0 {
		if some, err := hasDevices(v); some || err != nil {
			known = 1
		}
	}
	wasEmpty := v.ValueAtLoad(fleetview.CountParameter, known) == 0
	if known == 0 {
		return showGettingStarted(v)
	}
	v.PaceByDevices(o.Total)
	p := newOverviewPage(&o, v.Clock)
	p.Reload = wasEmpty
	p.CanAdd = v.Can(access.DeviceAdmin)
	p.CanPutAside = v.Can(access.InventoryWrite)
	p.CanAudit = v.Can(access.AuditRead)
	p.CanOperateCluster = v.Can(access.PlatformAdmin)
	p.Pinned = newPinnedList(v)
	p.addBlockedSchedules(o.BlockedSchedules)
	p.readSidebars(v, vocabulary, o.Total == 1 && !p.HasGaps)
	title := "Overview"
	urgent := cmp.Or(p.severeAlarms, p.Campaigns.DescribeWaiting(), p.failingDeliveries)
	if n := countProblemDevices(&o); n > 0 {
		title = words.Count(n, "device") + human.OneOrMany(n, " needs", " need") + " attention"
	} else if urgent != "" {
		title = urgent
	}
	p.Sentence = headline(&o, urgent)
	return web.View{Template: "overview", Title: title, Section: "overview", Data: p}, nil
}

// readSidebars adds the parts that need further API requests. If a request fails, the page omits that part
// and says so, because users need the overview most when something is broken.
func (p *overviewPage) readSidebars(v *web.Visit, vocabulary auditlog.Vocabulary, single bool) {
	v, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	for _, side := range []struct {
		name   string
		wanted bool
		read   func(*web.Visit) error
	}{
		{"The cluster", p.CanOperateCluster, p.readCluster},
		{"The device", single, p.readOnlyDevice},
		{"The list of rejected devices", true, p.readUnknownDevices},
		{"The campaigns", true, p.readCampaigns},
		{"The alarms", v.Can(access.DataRead), p.readAlarms},
		{"The subscriptions", v.Can(access.TenantAdmin), p.readSubscriptions},
		{"The reports", v.Can(access.TenantAdmin), p.readReports},
		{"The audit log", p.CanAudit, func(v *web.Visit) error { return p.readAudit(v, vocabulary) }},
	} {
		if !side.wanted {
			continue
		}
		if err := side.read(v); err != nil {
			p.Missing = append(p.Missing, side.name+" cannot be loaded at the moment. "+web.AsError(err).Message)
		}
	}
	slices.SortStableFunc(p.Changes, func(a, b changeLine) int { return b.time.Compare(a.time) })
	p.Changes = p.Changes[:min(len(p.Changes), maxChanges)]
}

// midnight returns the start of the day in the user's time zone, the given number of days after
// today.
func midnight(c words.Clock, days int) time.Time {
	year, month, day := c.Now.In(web.ZoneOf(c)).Date()
	return time.Date(year, month, day+days, 0, 0, 0, 0, web.ZoneOf(c))
}

// readAudit adds today's audit entries.
func (p *overviewPage) readAudit(v *web.Visit, vocabulary auditlog.Vocabulary) error {
	lines, err := auditlog.LoadLines(v, vocabulary, url.Values{
		"dateFrom": {midnight(v.Clock, 0).Format(time.RFC3339)}, "pageSize": {"50"},
	})
	p.Changes = append(p.Changes, changesOf(lines, v.Clock)...)
	p.HasAudit = err == nil
	return err
}

// changesOf turns audit entries into changes. It skips sign-ins, and merges a run of equal actions by one user.
func changesOf(lines []auditlog.Line, c words.Clock) (changes []changeLine) {
	for i, line := range lines {
		switch last := len(changes) - 1; {
		case strings.HasPrefix(line.Did, "signed "): // signing in or out changes nothing
		case last >= 0 && changes[last].Audit.IsLike(&line):
			changes[last].Repeated = true
		default:
			changes = append(changes, changeLine{At: c.Moment(line.At), Audit: &lines[i], time: line.At})
		}
	}
	return changes
}

func (p *overviewPage) readCluster(v *web.Visit) error {
	var c clusterview.State
	if err := c.ReadNodes(v); err != nil {
		return err
	}
	p.Cluster = c.Summary()
	p.WaitingRoom = clusterview.NewWaitingRoomView(v.Clock, slices.Collect(maps.Values(c.Statuses))...)
	for _, note := range c.Changes() {
		if note.Time.After(midnight(v.Clock, 0)) {
			p.Changes = append(p.Changes, changeLine{At: v.Clock.Moment(note.Time), Text: note.Text, time: note.Time})
		}
	}
	return nil
}

func (p *overviewPage) readOnlyDevice(v *web.Visit) error {
	found, err := fleetview.FindDevices(v, "", "", 1)
	if err != nil || len(found.Devices) == 0 {
		return err
	}
	p.Only = &onlyDevice{DeviceRow: fleetview.NewDeviceRow(&found.Devices[0], v.Clock)}
	log, err := deviceview.LoadMessages(v, p.Only.ID, 0, 5)
	if err != nil && web.AsError(err).Status == http.StatusForbidden {
		return nil
	}
	p.Only.Messages = deviceview.MessageRows(log.Messages, nil, v.Clock)
	return err
}

func (p *overviewPage) readUnknownDevices(v *web.Visit) error {
	list, err := fleetview.LoadRejections(v, fleetview.MaxRejectionRows)
	unknown := map[string]bool{}
	for _, refusal := range list.Refusals {
		if refusal.Device == "" {
			unknown[refusal.Who] = true
		}
	}
	if n := int64(len(unknown)); n > 0 {
		p.UnknownDevices = words.Count(n, "unknown device") + human.OneOrMany(n, " was", " were") +
			" rejected recently."
	}
	return err
}

func (p *overviewPage) readCampaigns(v *web.Visit) (err error) {
	p.Campaigns, err = campaignview.LoadActive(v)
	return err
}

// readAlarms adds the groups of open alarms, and their number for each severity. It must follow readCampaigns.
func (p *overviewPage) readAlarms(v *web.Visit) error {
	var all api.AlarmGroups
	if err := v.Get(api.AlarmGroupsPath, nil, &all); err != nil {
		return err
	}
	var waiting []int64
	for _, c := range p.Campaigns.Waiting() {
		waiting = append(waiting, c.ID)
	}
	others := fleetview.MergeAlarms(&all, p.Problems, waiting...)
	if describeSevereAlarms(others) != "" {
		p.severeAlarms = describeSevereAlarms(&all)
	}
	p.OpenAlarms = fleetview.SummarizeAlarms(others, v.Clock)
	p.Problems = append(p.Problems, p.OpenAlarms.Rows...)
	for _, severity := range web.SeverityOrder {
		one := fleetview.AlarmFilter{Severity: severity}
		if n, _ := one.Count(&all); n > 0 {
			p.Alarms = append(p.Alarms, fleetview.CountRow{
				State: web.SeverityLooks[severity], Count: words.Number(n), Address: one.Address(""),
			})
		}
	}
	if p.Alarms == nil {
		p.Alarms = []fleetview.CountRow{
			{State: web.Look{Icon: "s-done", Kind: "ok", Word: "No open alarms"}, Address: web.Root + "alarms"},
		}
	}
	return nil
}

// setProblemAside dismisses a problem until tomorrow or permanently, or shows a dismissed problem again.
func setProblemAside(v *web.Visit) (string, error) {
	change := api.AsideChange{ID: v.PostFormValue("id"), Aside: new(v.PostFormValue("do") != "back")}
	if v.PostFormValue("do") == "tomorrow" {
		change.Until = midnight(v.Clock, 1)
	}
	return web.Root, v.Do(http.MethodPut, api.AsidePath, change, nil)
}
