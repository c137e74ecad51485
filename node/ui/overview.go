package ui

import (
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
	pages["{$}"] = page{show: showOverview, acts: map[string]act{
		"tomorrow": putAside, "forever": putAside, "back": putAside,
	}}
	pages["menu"] = page{show: func(*visit) (view, error) {
		return view{template: "more-menu", title: "More", section: "menu"}, nil
	}}
	mainMenu.add(menuItem{order: 10, name: "Overview", needs: access.InventoryRead, icon: "overview", section: "overview", onPhone: true})
}

// overviewPage answers what is wrong today.
type overviewPage struct {
	Sentence, Detail string
	AsOf             words.Moment
	Missing          []string // what the figures leave out
	Arrived          bool     // the browser still shows the page for a tenant without devices
	CanAdd, CanAside bool

	Problems, Aside []problemRow
	Strangers       string // how many unknown devices were refused, "" for none
	CheckIns        checkInChart
	Only            *onlyDevice // where the tenant has one device
	Changes         []changeLine
	CanAudit        bool

	States, Alarms, Operations []tallyRow // nil for who may not see them
	Cluster                    string
	CanOperateCluster          bool
}

// tallyRow is a figure that leads to what it counts.
type tallyRow struct {
	State                state
	Count, Address, Note string
}

// onlyDevice is the first device of a tenant, with its last messages.
type onlyDevice struct {
	deviceRow
	Messages []messageRow
}

// changeLine is something that a person or the cluster changed.
type changeLine struct {
	At    words.Moment
	Audit *auditLine
	Alike bool   // the same person did the same just before
	Text  string // where Audit is nil

	time time.Time
}

const (
	// maxChanges bounds "What changed today".
	maxChanges = 8
	// sidePatience is how long the overview waits for what stands at its side.
	sidePatience = 2 * time.Second
)

func (v *visit) overview() (o backend.Overview, err error) {
	err = v.get(backend.OverviewPath, nil, &o)
	return o, err
}

func showOverview(v *visit) (view, error) {
	o, err := v.overview()
	if err != nil {
		return view{}, err
	}
	known := o.Total + int64(len(o.Missing)) // shards that do not answer may have devices
	if o.Counting > 0 && known == 0 {
		if some, err := v.anyDevice(); some || err != nil {
			known = 1
		}
	}
	wasEmpty := v.began(devicesThere, known) == 0
	if known == 0 {
		return showFirst(v)
	}
	v.counted(o.Total)
	p := overviewOf(&o, v.clock)
	p.Arrived, p.CanAdd, p.CanAside = wasEmpty, v.can(access.DeviceAdmin), v.can(access.InventoryWrite)
	p.CanAudit, p.CanOperateCluster = v.can(access.AuditRead), v.can(access.PlatformAdmin)
	p.readSides(v, o.Total == 1 && o.Gaps.None())
	title := "Overview"
	if n := needAttention(&o); n > 0 {
		title = words.Number(n) + " " + oneOrMany(n, "needs", "need") + " you"
	}
	return view{template: "overview", title: title, section: "overview", data: p}, nil
}

// readSides adds the parts that other requests answer. One that fails is named, and the
// page comes without it: the overview is needed most when something is broken.
func (p *overviewPage) readSides(v *visit, single bool) {
	v, cancel := within(v, sidePatience)
	defer cancel()
	for _, side := range []struct {
		name   string
		wanted bool
		read   func(*visit) error
	}{
		{"The audit log", p.CanAudit, p.readAudit},
		{"The cluster", p.CanOperateCluster, p.readCluster},
		{"The device", single, p.readOnlyDevice},
		{"The list of refusals", true, p.readStrangers},
		{"The alarms", v.can(access.DataRead), p.readAlarms},
	} {
		if !side.wanted {
			continue
		}
		if err := side.read(v); err != nil {
			p.Missing = append(p.Missing, side.name+" cannot be read now. "+faultOf(err).Message)
		}
	}
	slices.SortStableFunc(p.Changes, func(a, b changeLine) int { return b.time.Compare(a.time) })
	p.Changes = p.Changes[:min(len(p.Changes), maxChanges)]
}

// midnight begins the visitor's day, so many days from today.
func midnight(c words.Clock, days int) time.Time {
	year, month, day := c.Now.In(zoneOf(c)).Date()
	return time.Date(year, month, day+days, 0, 0, 0, 0, zoneOf(c))
}

func (p *overviewPage) readAudit(v *visit) error {
	lines, err := v.auditLines(url.Values{"dateFrom": {midnight(v.clock, 0).Format(time.RFC3339)}, "pageSize": {"50"}})
	for i, line := range lines {
		switch last := len(p.Changes) - 1; {
		case strings.HasPrefix(line.Did, "signed "): // in or out: that changes nothing
		case last >= 0 && p.Changes[last].Audit.Who == line.Who && p.Changes[last].Audit.Did == line.Did:
			p.Changes[last].Alike = true
		default:
			p.Changes = append(p.Changes, changeLine{At: v.clock.Moment(line.At), Audit: &lines[i], time: line.At})
		}
	}
	return err
}

func (p *overviewPage) readCluster(v *visit) error {
	var c clusterState
	if err := c.readNodes(v); err != nil {
		return err
	}
	p.Cluster = c.brief()
	for _, note := range c.changes() {
		if note.Time.After(midnight(v.clock, 0)) {
			p.Changes = append(p.Changes, changeLine{At: v.clock.Moment(note.Time), Text: note.Text, time: note.Time})
		}
	}
	return nil
}

func (p *overviewPage) readOnlyDevice(v *visit) error {
	found, err := v.find("", "", 1)
	if err != nil || len(found.Devices) == 0 {
		return err
	}
	p.Only = &onlyDevice{deviceRow: rowOf(&found.Devices[0], v.clock)}
	log, err := v.messageLog(p.Only.ID, 0, 5)
	if err != nil && faultOf(err).Status == http.StatusForbidden {
		return nil
	}
	p.Only.Messages = messageRows(log.Messages, nil, v.clock)
	return err
}

func (p *overviewPage) readStrangers(v *visit) error {
	list, err := v.knocks(maxKnocks)
	strangers := map[string]bool{}
	for _, k := range list.shown {
		if k.Device == "" {
			strangers[k.Who] = true
		}
	}
	if n := int64(len(strangers)); n > 0 {
		p.Strangers = words.Count(n, "unknown device") + oneOrMany(n, " was", " were") + " refused lately."
	}
	return err
}

func (p *overviewPage) readAlarms(v *visit) error {
	var all backend.AlarmGroups
	if err := v.get(backend.AlarmGroupsPath, nil, &all); err != nil {
		return err
	}
	for _, severity := range severityOrder {
		one := alarmChoice{Severity: severity}
		if n, _ := one.count(&all); n > 0 {
			p.Alarms = append(p.Alarms, tallyRow{State: severities[severity], Count: words.Number(n), Address: one.address("")})
		}
	}
	if p.Alarms == nil {
		p.Alarms = []tallyRow{{State: state{Icon: "s-done", Kind: "ok", Word: "No open alarm"}, Address: Root + "alarms"}}
	}
	return nil
}

// putAside hides a problem until tomorrow or for good, or brings it back.
func putAside(v *visit) (string, error) {
	change := map[string]any{"id": v.PostFormValue("id"), "aside": v.PostFormValue("do") != "back"}
	if v.PostFormValue("do") == "tomorrow" {
		change["until"] = midnight(v.clock, 1)
	}
	return Root, v.ask(http.MethodPut, backend.AsidePath, change, nil)
}
