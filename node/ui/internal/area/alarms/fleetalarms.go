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
	"dormouse/node/internal/devicedata/suggest"
	"dormouse/node/ui/words"
)

func init() {
	pages["alarms"] = page{show: showFleetAlarms, actions: map[string]formAction{
		"ack": setAlarmStatus("ACKNOWLEDGED"), "reopen": setAlarmStatus("ACTIVE"), "clear": setAlarmStatus("CLEARED"),
		"ackall": setStatusOfMatchingAlarms("ACKNOWLEDGED"),
	}}
	pages["alarms/clear"] = page{show: confirmClearAlarms, actions: map[string]formAction{
		"confirm": requireTypedCount(setStatusOfMatchingAlarms("CLEARED")),
	}}
	mainMenu.add(menuItem{order: 30, name: "Alarms", address: "alarms", needs: access.DataRead, icon: "alarm", section: "alarms", onPhone: true})
}

var severityOrder = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

// maxAlarmGroups limits the groups of alarms above the list.
const maxAlarmGroups = 6

// alarmFilter is the filter of the alarm list. An empty Status selects all alarms that are not
// cleared.
type alarmFilter struct{ Status, Severity, Type string }

// parseAlarmFilter reads and checks the filter in a URL.
func parseAlarmFilter(q url.Values) (alarmFilter, error) {
	c := alarmFilter{strings.ToUpper(q.Get("status")), strings.ToUpper(q.Get("severity")), strings.TrimSpace(q.Get("type"))}
	switch {
	case !slices.Contains([]string{"", "ACTIVE", "ACKNOWLEDGED", "CLEARED"}, c.Status):
		return c, &pageError{Status: http.StatusBadRequest, Message: "The URL parameter “status” must be ACTIVE, ACKNOWLEDGED or CLEARED."}
	case c.Severity != "" && !slices.Contains(severityOrder, c.Severity):
		return c, &pageError{Status: http.StatusBadRequest, Message: "The URL parameter “severity” must be one of " + strings.Join(severityOrder, ", ") + "."}
	case strings.Contains(c.Type, ","): // the API would read two types
		return c, &pageError{Status: http.StatusBadRequest, Message: "The filter accepts only one alarm type, so the type must not contain a comma."}
	}
	return c, nil
}

func (c alarmFilter) values() url.Values {
	return nonEmptyQuery("status", c.Status, "severity", c.Severity, "type", c.Type)
}

// address returns the URL of the alarm list, or of a page below it, with this filter.
func (c alarmFilter) address(below string) string {
	return withQuery(Root+"alarms"+below, c.values())
}

// apiQuery returns the filter as parameters for the API.
func (c alarmFilter) apiQuery() url.Values {
	q := c.values()
	if c.Status == "" {
		q.Set("resolved", "false")
	}
	return q
}

func (c alarmFilter) matches(g *backend.AlarmGroup) bool {
	return (c.Severity == "" || c.Severity == g.Severity) && (c.Type == "" || c.Type == g.Type)
}

// count returns how many open alarms match the filter, and how many of those are not acknowledged.
func (c alarmFilter) count(all *backend.AlarmGroups) (found, active int64) {
	for i := range all.Groups {
		if g := &all.Groups[i]; c.matches(g) {
			found, active = found+g.Count, active+g.Active
		}
	}
	switch {
	case c == alarmFilter{}:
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

// fleetAlarmsPage lists the alarms of all devices.
type fleetAlarmsPage struct {
	Sentence, Detail string
	Choice           alarmFilter
	Severities       []choice
	Types            []string
	Groups           []problemRow
	Tabs             []tab
	Rows             []fleetAlarmRow
	New              int // number of alarms raised since the page was loaded
	Next             string
	CanChange        bool
	CanSeeRules      bool

	Loaded               string // when the page was loaded; "acknowledge all" leaves newer alarms alone
	Found, Active        string // counts of matching and of unacknowledged alarms, or "" for 0
	ClearAll, AckRequest string
}

type fleetAlarmRow struct {
	alarmRow
	Device pageLink
}

// showFleetAlarms shows the counts of all open alarms, and one page of those that match the filter.
func showFleetAlarms(v *visit) (view, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return view{}, err
	}
	var all backend.AlarmGroups
	if err := v.get(backend.AlarmGroupsPath, nil, &all); err != nil {
		return view{}, err
	}
	v.setRefreshPause(2*time.Second + time.Duration(all.Total)*time.Millisecond) // each refresh reads all open alarms
	p := newFleetAlarmsPage(choice, &all, v.clock)
	p.CanChange, p.CanSeeRules = v.can(access.DataWrite), v.can(dataNeeds)
	p.AckRequest = v.curlCommand(http.MethodPut, choice.changePath("ACKNOWLEDGED"), map[string]any{"status": "ACKNOWLEDGED"})
	// Cleared alarms are stored among the events, so that list is too costly to refresh.
	if choice.Status != "CLEARED" || streamOf(v.Request) == nil {
		err = p.addRows(v)
	}
	return view{template: "fleet-alarms", title: p.Sentence, section: "alarms", data: p}, err
}

// newFleetAlarmsPage builds the heading, the tabs and the groups from the counts of open alarms.
// The caller adds the rows.
func newFleetAlarmsPage(choice alarmFilter, all *backend.AlarmGroups, c words.Clock) *fleetAlarmsPage {
	p := &fleetAlarmsPage{
		Choice: choice, Sentence: alarmSentence(int(all.Total), false), ClearAll: choice.address("/clear"),
		Severities: newOptions([]string{choice.Severity}, "", "Any severity", "CRITICAL", "Critical", "MAJOR", "Major", "MINOR", "Minor", "WARNING", "Warning"),
	}
	if n, _ := (alarmFilter{Severity: "CRITICAL"}).count(all); n > 0 {
		p.Sentence += ", " + words.Number(n) + " critical"
	}
	if _, n := (alarmFilter{}).count(all); n > 0 {
		p.Detail = words.Number(n) + oneOrMany(n, " is", " are") + " not acknowledged yet."
	}
	found, active := choice.count(all)
	if found > 0 {
		p.Found = words.Number(found)
	}
	if active > 0 {
		p.Active = words.Number(active)
	}
	for _, o := range newOptions([]string{choice.Status}, "", "Open", "ACTIVE", "New", "ACKNOWLEDGED", "Acknowledged", "CLEARED", "Cleared") {
		other := alarmFilter{o.Value, choice.Severity, choice.Type}
		t := tab{ID: o.Name, Name: o.Name, Address: other.address(""), Here: o.Chosen}
		if n, _ := other.count(all); o.Value != "CLEARED" {
			t.Count = words.Number(n)
		}
		p.Tabs = append(p.Tabs, t)
	}
	for i := range all.Groups {
		g := &all.Groups[i]
		if len(p.Types) < rowsPerList && !slices.Contains(p.Types, g.Type) {
			p.Types = append(p.Types, g.Type)
		}
		if all.Total >= fewDevices && choice.matches(g) && choice.Type == "" && len(p.Groups) < maxAlarmGroups {
			p.Groups = append(p.Groups, alarmGroupRow(g, c))
		}
	}
	return p
}

// alarmGroupTitle returns a heading that is true of all alarms of a group. If that is not their text, example
// quotes the newest one, and ends with a space.
func alarmGroupTitle(g *backend.AlarmGroup) (title, example string) {
	text := clipText(g.Text, 120)
	example = "For example: “" + text + "” "
	if rule, _ := ruleOfAlarm(g.Type); rule != "" && g.Count > 1 {
		return "Alarm rule “" + rule + "”", example
	}
	if g.TextsDiffer {
		kind, _, _ := strings.Cut(g.Type, "/") // some types end with a path
		return clipText(cmp.Or(suggest.Phrase(kind), g.Type), 120), example
	}
	return text, ""
}

func alarmGroupRow(g *backend.AlarmGroup, c words.Clock) problemRow {
	severity := severities[g.Severity]
	title, example := alarmGroupTitle(g)
	return problemRow{
		State: severity, Count: words.Number(g.Count), Title: title, Button: "See " + words.Number(g.Count),
		Text:    example + severity.Word + ", type " + g.Type + ". First: " + c.At(g.First) + ". Last: " + c.At(g.Last) + ".",
		Address: alarmFilter{Severity: g.Severity, Type: g.Type}.address(""),
	}
}

// addRows reads one page of alarms, newest first. Those created after the page was loaded are only
// counted.
func (p *fleetAlarmsPage) addRows(v *visit) error {
	q := p.Choice.apiQuery()
	q.Set("pageSize", strconv.Itoa(rowsPerList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := getListPage[alarm](v, platform.AlarmsPath, platform.AlarmsList, q)
	if next != "" {
		p.Next = v.addressWith("after", next)
	}
	var shelves shelfFinder
	loaded := v.loadTime()
	p.Loaded = loaded.UTC().Format(time.RFC3339Nano)
	for _, a := range found {
		if a.CreationTime.After(loaded) {
			p.New++
			continue
		}
		row := fleetAlarmRow{newAlarmRow(v, &a, &shelves), v.sourceLink(a.Source.ID, a.Source.Name, "alarms")}
		row.Text = clipText(row.Text, 300)
		if path, is := mappingAlarmPath(a.Type); is && v.can(access.ProtocolRead) && streamOf(v.Request) == nil {
			if d, err := v.device(a.Source.ID); err == nil {
				row.MappingAddress, row.MappingLabel = v.mappingLink(path, d)
			}
		}
		p.Rows = append(p.Rows, row)
	}
	return err
}

// sourceLink returns a link to a tab of a device. Other managed objects have no page, so their link
// has no address.
func (v *visit) sourceLink(id, name, tab string) pageLink {
	link := pageLink{Name: cmp.Or(name, "Object "+id)}
	if v.get(platform.DeviceAddress(id, "rhythm"), nil, nil) == nil {
		link.Address = deviceAddress(id, tab)
	}
	return link
}

// changePath returns the API path at which a PUT gives all matching alarms a new status.
func (c alarmFilter) changePath(to string) string {
	if to == "ACKNOWLEDGED" {
		c.Status = "ACTIVE"
	}
	return platform.AlarmsPath + "?" + c.apiQuery().Encode()
}

// setStatusOfMatchingAlarms returns the action that changes all alarms that matched the filter when
// the form was rendered.
func setStatusOfMatchingAlarms(to string) formAction {
	return func(v *visit) (string, error) {
		choice, err := parseAlarmFilter(v.URL.Query())
		if err != nil {
			return "", err
		}
		limited, cancel := withTimeout(v, pageTimeout*2/3) // leave time to render the page
		defer cancel()
		path := choice.changePath(to) + "&createdTo=" + url.QueryEscape(v.PostFormValue("before"))
		if err = limited.do(http.MethodPut, path, map[string]string{"status": to}, nil); err != nil && limited.Context().Err() != nil {
			err = &pageError{Status: http.StatusAccepted, Message: "Only some of the alarms were changed, because there are too many for one request. The alarms shown here remain. Press the button again to continue."}
		}
		return choice.address(""), err
	}
}

// confirmClearAlarms counts the alarms that match the filter, and asks before it clears them.
func confirmClearAlarms(v *visit) (view, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return view{}, err
	}
	var n int64
	if err := v.get(platform.AlarmsPath+"/count", choice.apiQuery(), &n); err != nil {
		return view{}, err
	}
	return v.confirmationView(access.DataWrite, "alarms", confirmation{
		Question: "Clear " + words.Count(n, "alarm") + "?", Button: "Clear " + words.Count(n, "alarm"), Count: n,
		Effect:  "The cleared alarms move to the alarm history of their devices. Alarms that are raised from now on stay open.",
		Back:    pageLink{"Alarms", choice.address("")},
		Command: v.curlCommand(http.MethodPut, choice.changePath("CLEARED"), map[string]any{"status": "CLEARED"}),
	})
}
