package ui

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["{$}"] = page{show: showOverview, actions: map[string]formAction{
		"tomorrow": setProblemAside, "forever": setProblemAside, "back": setProblemAside,
	}}
	pages["menu"] = page{show: func(*visit) (view, error) {
		return view{template: "more-menu", title: "More", section: "menu"}, nil
	}}
	mainMenu.add(menuItem{order: 10, name: "Overview", needs: access.InventoryRead, icon: "overview", section: "overview", onPhone: true})
}

// overviewPage shows what needs attention today.
type overviewPage struct {
	Sentence, Detail    string
	AsOf                words.Moment
	Missing             []string // notes on what the figures leave out
	Reload              bool     // the browser still shows the getting-started page, and must reload
	CanAdd, CanPutAside bool

	Problems, Aside []problemRow
	UnknownDevices  string // how many unknown devices were refused, "" for none
	Pinned          pinnedList
	Campaigns       activeCampaigns
	CheckIns        checkInChart
	Only            *onlyDevice // set if the tenant has exactly one device
	Changes         []changeLine
	CanAudit        bool

	States, Alarms, Operations []countRow // nil if the user may not see them
	Cluster                    string
	CanOperateCluster          bool
	WaitingRoom                *waitingRoomView // nil if the user may not see it

	severeAlarms string // see describeSevereAlarms
}

// countRow is a count with a link to the list that it counts.
type countRow struct {
	State                state
	Count, Address, Note string
}

// onlyDevice is the single device of a tenant, with its last messages.
type onlyDevice struct {
	deviceRow
	Messages []messageRow
}

// changeLine is a change that a user or the cluster made.
type changeLine struct {
	At       words.Moment
	Audit    *auditLine
	Repeated bool   // the same user repeated this action
	Text     string // used if Audit is nil

	time time.Time
}

const (
	// maxChanges limits the list "What changed today".
	maxChanges = 8
	// sidebarTimeout limits how long the overview waits for its secondary parts.
	sidebarTimeout = 2 * time.Second
)

func (v *visit) overview() (o backend.Overview, err error) {
	err = v.get(backend.OverviewPath, nil, &o)
	return o, err
}

// showOverview shows the overview, or the getting-started page if the tenant has no device.
func showOverview(v *visit) (view, error) {
	o, err := v.overview()
	if err != nil {
		return view{}, err
	}
	// Only whether known is 0 matters: it decides between the two pages.
	known := o.Total + int64(len(o.Missing)) // shards that do not answer may have devices
	if o.Counting > 0 && known == 0 {
		if some, err := v.hasDevices(); some || err != nil {
			known = 1
		}
	}
	wasEmpty := v.valueAtLoad(deviceCountParameter, known) == 0
	if known == 0 {
		return showGettingStarted(v)
	}
	v.paceByDevices(o.Total)
	p := newOverviewPage(&o, v.clock)
	p.Reload, p.CanAdd, p.CanPutAside = wasEmpty, v.can(access.DeviceAdmin), v.can(access.InventoryWrite)
	p.CanAudit, p.CanOperateCluster = v.can(access.AuditRead), v.can(access.PlatformAdmin)
	p.Pinned = newPinnedList(v)
	p.readSidebars(v, o.Total == 1 && o.Gaps.None())
	title, urgent := "Overview", cmp.Or(p.severeAlarms, p.Campaigns.describeWaiting())
	if n := countProblemDevices(&o); n > 0 {
		title = words.Count(n, "device") + oneOrMany(n, " needs", " need") + " attention"
	} else if urgent != "" {
		title = urgent
	}
	p.Sentence = headline(&o, urgent)
	return view{template: "overview", title: title, section: "overview", data: p}, nil
}

// readSidebars adds the parts that need further API requests. If one fails, the page says so and
// comes without it: users need the overview most when something is broken.
func (p *overviewPage) readSidebars(v *visit, single bool) {
	v, cancel := withTimeout(v, sidebarTimeout)
	defer cancel()
	for _, side := range []struct {
		name   string
		wanted bool
		read   func(*visit) error
	}{
		{"The audit log", p.CanAudit, p.readAudit},
		{"The cluster", p.CanOperateCluster, p.readCluster},
		{"The device", single, p.readOnlyDevice},
		{"The list of refusals", true, p.readUnknownDevices},
		{"The alarms", v.can(access.DataRead), p.readAlarms},
		{"The campaigns", true, p.readCampaigns},
	} {
		if !side.wanted {
			continue
		}
		if err := side.read(v); err != nil {
			p.Missing = append(p.Missing, side.name+" cannot be loaded at the moment. "+asPageError(err).Message)
		}
	}
	slices.SortStableFunc(p.Changes, func(a, b changeLine) int { return b.time.Compare(a.time) })
	p.Changes = p.Changes[:min(len(p.Changes), maxChanges)]
}

// midnight returns the start of the day in the user's time zone, the given number of days after
// today.
func midnight(c words.Clock, days int) time.Time {
	year, month, day := c.Now.In(zoneOf(c)).Date()
	return time.Date(year, month, day+days, 0, 0, 0, 0, zoneOf(c))
}

// readAudit adds today's audit entries. It skips sign-ins, and merges a run of equal actions by one
// user.
func (p *overviewPage) readAudit(v *visit) error {
	lines, err := v.auditLines(url.Values{"dateFrom": {midnight(v.clock, 0).Format(time.RFC3339)}, "pageSize": {"50"}})
	for i, line := range lines {
		switch last := len(p.Changes) - 1; {
		case strings.HasPrefix(line.Did, "signed "): // signing in or out changes nothing
		case last >= 0 && p.Changes[last].Audit.isLike(&line):
			p.Changes[last].Repeated = true
		default:
			p.Changes = append(p.Changes, changeLine{At: v.clock.Moment(line.At), Audit: &lines[i], time: line.At})
		}
	}
	return err
}

// isLike reports whether the same user did the same, or added another member to the same group.
func (l *auditLine) isLike(other *auditLine) bool {
	bothAdd := strings.HasPrefix(l.Did, "added ") && strings.HasPrefix(other.Did, "added ") && l.What != "" && l.What == other.What
	return l.Who == other.Who && (l.Did == other.Did || bothAdd)
}

func (p *overviewPage) readCluster(v *visit) error {
	var c clusterState
	if err := c.readNodes(v); err != nil {
		return err
	}
	p.Cluster, p.WaitingRoom = c.summary(), newWaitingRoomView(v.clock, slices.Collect(maps.Values(c.statuses))...)
	for _, note := range c.changes() {
		if note.Time.After(midnight(v.clock, 0)) {
			p.Changes = append(p.Changes, changeLine{At: v.clock.Moment(note.Time), Text: note.Text, time: note.Time})
		}
	}
	return nil
}

func (p *overviewPage) readOnlyDevice(v *visit) error {
	found, err := v.findDevices("", "", 1)
	if err != nil || len(found.Devices) == 0 {
		return err
	}
	p.Only = &onlyDevice{deviceRow: newDeviceRow(&found.Devices[0], v.clock)}
	log, err := v.messageLog(p.Only.ID, 0, 5)
	if err != nil && asPageError(err).Status == http.StatusForbidden {
		return nil
	}
	p.Only.Messages = messageRows(log.Messages, nil, v.clock)
	return err
}

func (p *overviewPage) readUnknownDevices(v *visit) error {
	list, err := v.recentRefusals(maxRefusalRows)
	unknown := map[string]bool{}
	for _, refusal := range list.Refusals {
		if refusal.Device == "" {
			unknown[refusal.Who] = true
		}
	}
	if n := int64(len(unknown)); n > 0 {
		p.UnknownDevices = words.Count(n, "unknown device") + oneOrMany(n, " was", " were") + " rejected recently."
	}
	return err
}

func (p *overviewPage) readCampaigns(v *visit) (err error) {
	p.Campaigns, err = v.activeCampaigns()
	return err
}

// readAlarms adds the number of open alarms of each severity.
func (p *overviewPage) readAlarms(v *visit) error {
	var all backend.AlarmGroups
	if err := v.get(backend.AlarmGroupsPath, nil, &all); err != nil {
		return err
	}
	p.severeAlarms = describeSevereAlarms(&all)
	for _, severity := range severityOrder {
		one := alarmFilter{Severity: severity}
		if n, _ := one.count(&all); n > 0 {
			p.Alarms = append(p.Alarms, countRow{State: severities[severity], Count: words.Number(n), Address: one.address("")})
		}
	}
	if p.Alarms == nil {
		p.Alarms = []countRow{{State: state{Icon: "s-done", Kind: "ok", Word: "No open alarms"}, Address: Root + "alarms"}}
	}
	return nil
}

// setProblemAside hides a problem until tomorrow or for good, or shows it again.
func setProblemAside(v *visit) (string, error) {
	change := map[string]any{"id": v.PostFormValue("id"), "aside": v.PostFormValue("do") != "back"}
	if v.PostFormValue("do") == "tomorrow" {
		change["until"] = midnight(v.clock, 1)
	}
	return Root, v.do(http.MethodPut, backend.AsidePath, change, nil)
}
