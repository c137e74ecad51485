package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["alarms"] = page{show: showFleetAlarms, acts: map[string]act{
		"ack": alarmTo("ACKNOWLEDGED"), "reopen": alarmTo("ACTIVE"), "clear": alarmTo("CLEARED"),
		"ackall": changeFoundAlarms("ACKNOWLEDGED"),
	}}
	pages["alarms/clear"] = page{show: askToClearAlarms, acts: map[string]act{
		"confirm": afterTypedCount(changeFoundAlarms("CLEARED")),
	}}
	mainMenu.add(menuItem{order: 30, name: "Alarms", address: "alarms", needs: access.DataRead, icon: "alarm", section: "alarms", onPhone: true})
}

var severityOrder = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

// shownAlarmGroups bounds the groups above the list.
const shownAlarmGroups = 6

// alarmChoice is the filter of the page. An empty Status is all that are not cleared.
type alarmChoice struct{ Status, Severity, Type string }

func alarmChoiceOf(q url.Values) (alarmChoice, error) {
	c := alarmChoice{strings.ToUpper(q.Get("status")), strings.ToUpper(q.Get("severity")), strings.TrimSpace(q.Get("type"))}
	switch {
	case !slices.Contains([]string{"", "ACTIVE", "ACKNOWLEDGED", "CLEARED"}, c.Status):
		return c, &fault{Status: http.StatusBadRequest, Message: "status is one of ACTIVE, ACKNOWLEDGED and CLEARED."}
	case c.Severity != "" && !slices.Contains(severityOrder, c.Severity):
		return c, &fault{Status: http.StatusBadRequest, Message: "severity is one of " + strings.Join(severityOrder, ", ") + "."}
	case strings.Contains(c.Type, ","): // the API would read two types
		return c, &fault{Status: http.StatusBadRequest, Message: "The filter takes one type, without a comma."}
	}
	return c, nil
}

func (c alarmChoice) values() url.Values {
	q := url.Values{}
	for name, value := range map[string]string{"status": c.Status, "severity": c.Severity, "type": c.Type} {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q
}

// address is that of the list, or of a page below it, with this filter.
func (c alarmChoice) address(below string) string {
	return strings.TrimSuffix(Root+"alarms"+below+"?"+c.values().Encode(), "?")
}

// query is the filter as the API takes it.
func (c alarmChoice) query() url.Values {
	q := c.values()
	if c.Status == "" {
		q.Set("resolved", "false")
	}
	return q
}

func (c alarmChoice) fits(g *backend.AlarmGroup) bool {
	return (c.Severity == "" || c.Severity == g.Severity) && (c.Type == "" || c.Type == g.Type)
}

// count is how many open alarms the filter finds, and how many of them are not acknowledged.
func (c alarmChoice) count(all *backend.AlarmGroups) (found, active int64) {
	for i := range all.Groups {
		if g := &all.Groups[i]; c.fits(g) {
			found, active = found+g.Count, active+g.Active
		}
	}
	switch {
	case c == alarmChoice{}:
		return all.Total, active
	case c.Status == "":
		return found, active
	case c.Status == "ACTIVE":
		return active, active
	case c.Status == "ACKNOWLEDGED":
		return found - active, 0
	}
	return 0, 0
}

// fleetAlarmsPage is the alarms of all devices.
type fleetAlarmsPage struct {
	Sentence, Detail string
	Choice           alarmChoice
	Severities       []option
	Types            []string
	Groups           []problemRow
	Tabs             []tab
	Rows             []fleetAlarmRow
	New              int // since the page was loaded
	Next             string
	CanChange        bool

	Loaded               string // alarms made later are not acknowledged with the others
	Found, Active        string // "" for none
	ClearAll, AckRequest string
}

type fleetAlarmRow struct {
	alarmRow
	Device named
}

func showFleetAlarms(v *visit) (view, error) {
	choice, err := alarmChoiceOf(v.URL.Query())
	if err != nil {
		return view{}, err
	}
	var all backend.AlarmGroups
	if err := v.get(backend.AlarmGroupsPath, nil, &all); err != nil {
		return view{}, err
	}
	v.pause(2*time.Second + time.Duration(all.Total)*time.Millisecond) // each look reads all open alarms
	p := fleetAlarmsOf(choice, &all, v.clock)
	p.CanChange = v.can(access.DataWrite)
	p.AckRequest = v.asRequest(http.MethodPut, choice.changePath("ACKNOWLEDGED"), map[string]any{"status": "ACKNOWLEDGED"})
	// Cleared alarms lie among the events: that list is too dear to keep live.
	if choice.Status != "CLEARED" || partsOf(v.Request) == nil {
		err = p.list(v)
	}
	return view{template: "fleet-alarms", title: p.Sentence, section: "alarms", data: p}, err
}

func fleetAlarmsOf(choice alarmChoice, all *backend.AlarmGroups, c words.Clock) *fleetAlarmsPage {
	p := &fleetAlarmsPage{
		Choice: choice, Sentence: alarmSentence(int(all.Total), false), ClearAll: choice.address("/clear"),
		Severities: options([]string{choice.Severity}, "", "Any severity", "CRITICAL", "Critical", "MAJOR", "Major", "MINOR", "Minor", "WARNING", "Warning"),
	}
	if n, _ := (alarmChoice{Severity: "CRITICAL"}).count(all); n > 0 {
		p.Sentence += ", " + words.Number(n) + " critical"
	}
	if _, n := (alarmChoice{}).count(all); n > 0 {
		p.Detail = words.Number(n) + oneOrMany(n, " is", " are") + " not acknowledged yet."
	}
	found, active := choice.count(all)
	if found > 0 {
		p.Found = words.Number(found)
	}
	if active > 0 {
		p.Active = words.Number(active)
	}
	for _, o := range options([]string{choice.Status}, "", "Open", "ACTIVE", "New", "ACKNOWLEDGED", "Acknowledged", "CLEARED", "Cleared") {
		other := alarmChoice{o.Value, choice.Severity, choice.Type}
		t := tab{ID: o.Word, Name: o.Word, Address: other.address(""), Here: o.Chosen}
		if n, _ := other.count(all); o.Value != "CLEARED" {
			t.Count = words.Number(n)
		}
		p.Tabs = append(p.Tabs, t)
	}
	for i := range all.Groups {
		g := &all.Groups[i]
		if len(p.Types) < perList && !slices.Contains(p.Types, g.Type) {
			p.Types = append(p.Types, g.Type)
		}
		if all.Total >= fewDevices && choice.fits(g) && choice.Type == "" && len(p.Groups) < shownAlarmGroups {
			p.Groups = append(p.Groups, alarmGroupRow(g, c))
		}
	}
	return p
}

func alarmGroupRow(g *backend.AlarmGroup, c words.Clock) problemRow {
	severity := severities[g.Severity]
	return problemRow{
		State: severity, Count: words.Number(g.Count), Title: clipText(g.Text, 120), Button: "See " + words.Number(g.Count),
		Text:    severity.Word + ", type " + g.Type + ". First: " + c.At(g.First) + ". Last: " + c.At(g.Last) + ".",
		Address: alarmChoice{Severity: g.Severity, Type: g.Type}.address(""),
	}
}

// list reads a page of alarms, the newest first.
func (p *fleetAlarmsPage) list(v *visit) error {
	type sourced struct {
		alarm
		Source struct{ ID, Name string }
	}
	q := p.Choice.query()
	q.Set("pageSize", strconv.Itoa(perList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := listed[sourced](v, platform.AlarmsPath, platform.AlarmsList, q)
	if next != "" {
		p.Next = v.addressWith("after", next)
	}
	loaded := v.loaded()
	p.Loaded = loaded.UTC().Format(time.RFC3339Nano)
	for _, a := range found {
		if a.CreationTime.After(loaded) {
			p.New++
			continue
		}
		row := fleetAlarmRow{alarmRowOf(&a.alarm, v.clock), v.sourceLink(a.Source.ID, a.Source.Name, "alarms")}
		row.Text = clipText(row.Text, 300)
		if path, is := mappingPath(a.Type); is && v.can(access.ProtocolRead) && partsOf(v.Request) == nil {
			if d, err := v.device(a.Source.ID); err == nil {
				row.Mend, row.MendBy = v.mend(path, d)
			}
		}
		p.Rows = append(p.Rows, row)
	}
	return err
}

// sourceLink leads to a tab of a device. Other managed objects have no page, and no address.
func (v *visit) sourceLink(id, name, tab string) named {
	link := named{Name: cmp.Or(name, "Object "+id)}
	if v.get(platform.DeviceAddress(id, "rhythm"), nil, nil) == nil {
		link.Address = deviceAddress(id, tab)
	}
	return link
}

// changePath is where the API gives a status to all alarms that the filter finds.
func (c alarmChoice) changePath(to string) string {
	if to == "ACKNOWLEDGED" {
		c.Status = "ACTIVE"
	}
	return platform.AlarmsPath + "?" + c.query().Encode()
}

// changeFoundAlarms changes the alarms that the filter found when the form was written.
func changeFoundAlarms(to string) act {
	return func(v *visit) (string, error) {
		choice, err := alarmChoiceOf(v.URL.Query())
		if err != nil {
			return "", err
		}
		short, cancel := within(v, patience*2/3) // the page needs the rest
		defer cancel()
		path := choice.changePath(to) + "&createdTo=" + url.QueryEscape(v.PostFormValue("before"))
		if err = short.ask(http.MethodPut, path, map[string]string{"status": to}, nil); err != nil && short.Context().Err() != nil {
			err = &fault{Status: http.StatusAccepted, Message: "These are too many alarms for one request. Those shown here are left: press again."}
		}
		return choice.address(""), err
	}
}

func askToClearAlarms(v *visit) (view, error) {
	choice, err := alarmChoiceOf(v.URL.Query())
	if err != nil {
		return view{}, err
	}
	var n int64
	if err := v.get(platform.AlarmsPath+"/count", choice.query(), &n); err != nil {
		return view{}, err
	}
	return v.confirm(access.DataWrite, "alarms", confirmation{
		Question: "Clear " + words.Count(n, "alarm") + "?", Button: "Clear " + words.Count(n, "alarm"), Count: n,
		Effect:  "They move to the history of their devices. Alarms that are raised from now on stay open.",
		Back:    named{"Alarms", choice.address("")},
		Command: v.asRequest(http.MethodPut, choice.changePath("CLEARED"), map[string]any{"status": "CLEARED"}),
	})
}
