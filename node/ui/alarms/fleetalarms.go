package alarms

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// parseAlarmFilter reads and checks the filter in a URL.
func parseAlarmFilter(q url.Values) (fleetview.AlarmFilter, error) {
	c := fleetview.AlarmFilter{
		Status: strings.ToUpper(q.Get("status")), Severity: strings.ToUpper(q.Get("severity")),
		Type: strings.TrimSpace(q.Get("type")), Group: strings.TrimSpace(q.Get("group")), Search: strings.TrimSpace(q.Get("q")),
	}
	switch {
	case !slices.Contains([]string{"", "ACTIVE", "ACKNOWLEDGED", "CLEARED"}, c.Status):
		return c, web.NewError(http.StatusBadRequest, "The URL parameter “status” must be ACTIVE, ACKNOWLEDGED or CLEARED.")
	case c.Severity != "" && !slices.Contains(web.SeverityOrder, c.Severity):
		return c, web.NewError(http.StatusBadRequest,
			"The URL parameter “severity” must be one of "+strings.Join(web.SeverityOrder, ", ")+".")
	case !fleetview.CanSelectType(c.Type):
		return c, web.NewError(http.StatusBadRequest,
			"The filter accepts only one alarm type, so the type must not contain a comma.")
	}
	return c, nil
}

// fleetAlarmsPage lists the alarms of all devices.
type fleetAlarmsPage struct {
	Sentence, Detail string
	Choice           fleetview.AlarmFilter
	Severities       []web.Choice
	Types            []web.Choice
	HasAllTypes      bool // Types is complete, so the user need not type one
	DeviceGroups     []web.Choice
	DeviceGroup      web.Link // the selected device group, if there is one
	Groups           alarmGroups
	Tabs             []web.Tab
	Rows             alarmRows
	New              int // number of alarms raised since the page was loaded
	Next             string
	CanChange        bool
	CanSeeRules      bool
	CanSearch        bool
	SearchProblem    string   // why the API has rejected the search
	Meant            web.Link // the search for a group whose name was typed as plain text

	AsOf        string // see formatAsOf
	FoundCount  int64  // the number of matching alarms
	ActiveCount int64  // the number of matching alarms that are not acknowledged
	AckRequest  string
}

// alarmGroups is the section "By type".
type alarmGroups struct {
	Rows    []fleetview.ProblemRow
	HasMore bool
}

// maxRowAttributes limits the attributes of a device in a row of the list.
const maxRowAttributes = 4

// showFleetAlarms shows the counts of all open alarms, and one page of those that match the filter.
func showFleetAlarms(v *web.Visit) (web.View, error) {
	choice, err := parseAlarmFilter(v.URL.Query())
	if err != nil {
		return web.View{}, err
	}
	var all api.AlarmGroups
	if err := v.Get(api.AlarmGroupsPath, web.NonEmptyQuery("group", choice.Group), &all); err != nil {
		return web.View{}, err
	}
	began := time.Now()
	chosen, err := choice.CompleteCounts(v, &all)
	// Each refresh reads all open alarms, and a search may read all devices.
	v.SetRefreshPause(2*time.Second + time.Duration(all.Total)*time.Millisecond + 10*time.Since(began))
	searchProblem := ""
	switch {
	case err != nil && choice.Search != "" && web.AsError(err).Status < http.StatusInternalServerError:
		searchProblem = web.AsError(err).Message
		chosen = &api.AlarmGroups{}
	case err != nil:
		return web.View{}, err
	}
	p := newFleetAlarmsPage(choice, &all, chosen, v.Clock)
	p.SearchProblem = searchProblem
	p.CanSearch = v.CanInScope(access.InventoryRead)
	p.addDeviceGroups(v)
	p.addMeantGroup(v)
	p.CanChange = v.CanInScope(access.DataWrite)
	p.CanSeeRules = v.Can(web.DataPermissions)
	p.AckRequest = web.CurlCommand(v, http.MethodPut, choice.ChangePath("ACKNOWLEDGED"),
		platform.AlarmChangeJSON{Status: "ACKNOWLEDGED"})
	// Cleared alarms are stored among the events, so that list is too costly to refresh.
	view := web.View{Template: "fleet-alarms", Title: p.Sentence, Section: "alarms", Data: p}
	if searchProblem != "" || choice.Status == "CLEARED" && web.StreamOf(v.Request) != nil {
		return view, nil
	}
	return view, p.addRows(v)
}

// newFleetAlarmsPage builds the heading, the tabs and the groups from the counts of open alarms.
// The counts in chosen are complete for the filter. The caller adds the rows.
func newFleetAlarmsPage(choice fleetview.AlarmFilter, all, chosen *api.AlarmGroups, c words.Clock) *fleetAlarmsPage {
	p := &fleetAlarmsPage{
		Choice: choice,
		Severities: web.NewChoices([]string{choice.Severity}, "", "Any severity",
			"CRITICAL", "Critical", "MAJOR", "Major", "MINOR", "Minor", "WARNING", "Warning"),
	}
	p.addHeading(all, chosen)
	found, active := choice.Count(chosen)
	p.FoundCount = found
	p.ActiveCount = active
	statuses := web.NewChoices([]string{choice.Status},
		"", "Open", "ACTIVE", "New", "ACKNOWLEDGED", "Acknowledged", "CLEARED", "Cleared")
	for _, o := range statuses {
		other := choice
		other.Status = o.Value
		t := web.Tab{ID: o.Name, Name: o.Name, Address: other.Address(""), Here: o.Chosen}
		if n, _ := other.Count(chosen); o.Value != "CLEARED" {
			t.Count = words.Number(n)
		}
		p.Tabs = append(p.Tabs, t)
	}
	p.addTypes(all)
	if all.Total >= fleetview.FewDevices && choice.Type == "" && choice.Search == "" && choice.Status != "CLEARED" {
		p.addGroups(all, c)
	}
	return p
}

// addGroups adds the most severe groups of open alarms that match the filter, and says whether there are more.
func (p *fleetAlarmsPage) addGroups(all *api.AlarmGroups, c words.Clock) {
	for i := range all.Groups {
		g := &all.Groups[i]
		switch {
		case !p.Choice.Matches(g):
		case len(p.Groups.Rows) < fleetview.MaxAlarmGroups:
			p.Groups.Rows = append(p.Groups.Rows, fleetview.AlarmGroupRow(g, p.Choice.Group, c))
		default:
			p.Groups.HasMore = true
		}
	}
}

// addHeading counts the open alarms that match the chosen severity and type, whichever tab is shown.
func (p *fleetAlarmsPage) addHeading(all, chosen *api.AlarmGroups) {
	open := p.Choice
	open.Status = ""
	found, active := open.Count(chosen)
	critical, _ := fleetview.AlarmFilter{Severity: "CRITICAL"}.Count(all)
	p.Sentence = alarmSentence(int(all.Total), false)
	switch {
	case found < all.Total:
		p.Sentence = words.Number(found) + " of " + p.Sentence
	case critical > 0:
		p.Sentence += ", " + words.Number(critical) + " critical"
	}
	if active > 0 {
		p.Detail = words.Number(active) + human.OneOrMany(active, " is", " are") + " not acknowledged yet."
	}
}

// Found describes the matching alarms; see describeAll.
func (p *fleetAlarmsPage) Found() string { return describeAll(p.FoundCount) }

// Active describes the matching alarms that are not acknowledged; see describeAll.
func (p *fleetAlarmsPage) Active() string { return describeAll(p.ActiveCount) }

// describeAll returns the end of a button's label, such as "all 3" or "1 alarm". It returns "" for no alarms.
func describeAll(alarms int64) string {
	switch alarms {
	case 0:
		return ""
	case 1:
		return "1 alarm"
	}
	return "all " + words.Number(alarms)
}

// addTypes adds the options for the type of alarm: the chosen type, and the types of the open alarms.
func (p *fleetAlarmsPage) addTypes(all *api.AlarmGroups) {
	add := func(kind string) {
		listed := slices.ContainsFunc(p.Types, func(c web.Choice) bool { return c.Value == kind })
		if kind != "" && fleetview.CanSelectType(kind) && !listed && len(p.Types) < web.RowsPerList {
			p.Types = append(p.Types, web.Choice{
				Value: kind, Name: fleetview.AlarmTypeName(kind), Chosen: kind == p.Choice.Type,
			})
		}
	}
	add(p.Choice.Type)
	for _, g := range all.Groups {
		add(g.Type)
	}
	p.HasAllTypes = p.Choice.Status != "CLEARED" && len(all.Groups) < web.RowsPerList
}

// DescribeFilter names the search, and the chosen severity, device group and type. It returns "" if none is chosen.
func (p *fleetAlarmsPage) DescribeFilter() string {
	var names []string
	if p.Choice.Search != "" {
		names = append(names, "“"+p.Choice.Search+"”")
	}
	for _, c := range slices.Concat(p.Severities, p.DeviceGroups, p.Types) {
		if c.Chosen && c.Value != "" {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, ", ")
}

// ClearAll returns the address of the page that confirms "Clear all".
func (p *fleetAlarmsPage) ClearAll() string {
	q := p.Choice.Values()
	q.Set("asOf", p.AsOf)
	return web.WithQuery(web.Root+"alarms/clear", q)
}

// addRows reads one page of alarms, newest first. Those created after the page was loaded are only
// counted.
func (p *fleetAlarmsPage) addRows(v *web.Visit) error {
	q := p.Choice.APIQuery()
	q.Set("pageSize", strconv.Itoa(web.RowsPerList))
	q.Set("cursor", v.URL.Query().Get("after"))
	found, next, err := web.GetListPage[platform.AlarmJSON](v, platform.AlarmsPath, platform.AlarmsList, q)
	if next != "" {
		p.Next = v.AddressWith("after", next)
	}
	found, kept := keepChangedAlarms(v, found)
	var shelves shelfFinder
	loaded := v.LoadTime()
	p.AsOf = formatAsOf(loaded)
	var sources []string
	for _, a := range found {
		sources = append(sources, a.Source.ID)
	}
	devices, _ := deviceview.LoadDevices(v, sources) // a row whose device cannot be read has no links
	showsMappings := v.Can(access.ProtocolRead) && web.StreamOf(v.Request) == nil
	for _, a := range found {
		if a.Created.After(loaded) {
			p.New++
			continue
		}
		row := newAlarmRow(v, &a, &shelves)
		row.Device = deviceview.SourceLink(devices, a.Source.ID, a.Source.Name, "alarms")
		if d := devices[a.Source.ID]; d != nil {
			row.Attributes = d.MainAttributes(maxRowAttributes)
		}
		row.Text = human.Clip(row.Text, 300)
		if path, is := mappingAlarmPath(a.Type); is && showsMappings && devices[a.Source.ID] != nil {
			row.MappingAddress, row.MappingLabel = mappingLink(v, path, devices[a.Source.ID])
		}
		kept.place(&row, len(p.Rows))
		row.IsWatched = row.IsWatched && p.Choice.Status != "CLEARED"
		p.Rows = append(p.Rows, row)
	}
	return err
}
