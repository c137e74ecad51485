package devices

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// noticeableAge is the age beyond which the list shows when its sort order was computed.
const noticeableAge = 3 * time.Second

// devicesPage lists the devices that match a filter.
type devicesPage struct {
	Sentence    string
	Alarmed     []web.StateCount // the devices with open alarms, by their highest severity
	Shared      *commonTrait     // what the late or lost devices have in common
	Lacking     []web.Link       // the devices that have no value for a resource that the filter tests
	Few         bool
	CanAdd      bool
	Filter      fleetview.FilterField
	Groups      groupNavigation
	Tabs        []web.Tab
	Rows        []fleetview.DeviceRow
	NameHead    columnHead
	Heads       []columnHead
	Columns     string         // the URL parameter "columns", which the page's links preserve
	Chosen      bool           // the columns are not the default ones
	Choose      string         // link to the form that chooses them
	OrderAsOf   words.Moment   // set if the order is older than the rows
	Counting    bool           // some devices are temporarily missing, so the page reloads itself
	HasGaps     bool           // some devices are missing, temporarily or not
	WordMatches []wordMatches  // what each filter word finds, if together they find nothing
	Next        string         // link to the next page, or "" on the last one
	First       string         // link to the first page, or "" on that page
	File        string         // link to the CSV file
	Missing     []string       // notes on devices that the list leaves out
	News        newDevicesNote // devices added since the page was loaded

	Selectable string // the number of devices, if the user may send them commands
	CanAudit   bool
	CanKeep    bool
	Keeping    campaignview.KeepingDevices
	Map        string // link to these devices on the map
	Chart      string // link to the chart of these devices, if the user may read data
}

// newDevicesNote announces devices that were added since the page was loaded. Reload is set if the
// list was empty then, and makes the browser reload it at once.
type newDevicesNote struct {
	Count, Address string
	Reload         bool
}

// showDevices lists one page of the devices that match the filter. If none matches, it shows what
// each filter word finds alone. If many are late or lost, it shows what they have in common.
func showDevices(v *web.Visit) (web.View, error) {
	typed := v.URL.Query().Get("q")
	after := v.URL.Query().Get("after")
	parsed, err := search.Parse(typed)
	if err != nil {
		return web.View{}, web.NewError(http.StatusBadRequest, fleetview.FilterLimitsMessage)
	}
	if own := strings.Join(v.Preferences.DeviceColumns, ","); own != "" && !v.URL.Query().Has("columns") &&
		web.StreamOf(v.Request) == nil {
		if _, err := view.ParseColumns(own); err == nil { // the API does not validate stored names
			return web.View{Redirect: withColumns(v.URL.RequestURI(), own)}, nil
		}
	}
	columns, chosen, err := columnsInAddress(v)
	if err != nil {
		return web.View{}, err
	}
	columns, leftOut := readableColumns(v, columns)
	sorted := parsed
	// Sort by name unless the filter says otherwise. The API's default, the next check-in, changes constantly.
	if !parsed.Sorted {
		sorted = parsed.SortedBy(search.Name, lwm2m.Path{})
	}
	shown := columns.WithSearch(&sorted)
	find := fleetview.FindDevicesWith
	if fleetview.SearchesAllAttributes(parsed) {
		find = fleetview.FindWithAttributes
	}
	found, err := find(v, shown, sorted.String(), after, web.PageSize)
	if err != nil && v.URL.Query().Has("columns") && !parsed.Needs().Has(search.LastValue) &&
		web.AsError(err).Status == http.StatusUnprocessableEntity {
		return web.View{
			Template: "device-columns-refused", Title: "Columns of the device list", Section: "devices",
			Status: http.StatusUnprocessableEntity, Data: web.AsError(err),
		}, nil
	}
	if err != nil {
		return web.View{}, err
	}
	all, err := fleetview.CountDevices(v, fleetview.WithoutKey(parsed, search.State))
	if err != nil {
		return web.View{}, err
	}
	v.PaceByDevices(all.Total)
	byState := all.By[search.State.String()]
	replaced := fleetview.CountReplaced(v, fleetview.WithoutKey(parsed, search.State), byState)
	p := devicesPage{
		CanAdd: v.Can(access.DeviceAdmin), Filter: fleetview.LoadFilterField(v, typed, parsed),
		Tabs:     stateTabs(parsed, all, replaced.Total),
		Sentence: deviceListHeadline(fleetview.WithGroupName(v, parsed), found.Count, all.By),
		Missing:  fleetview.DescribeGaps(found.Gaps), Counting: found.Counting > 0, HasGaps: !found.None(),
		Columns: strings.Join(v.URL.Query()["columns"], ","), Chosen: chosen || len(shown) > len(columns),
		Choose: web.WithQuery(web.Root+"devices/columns", web.NonEmptyQuery("q", typed)),
	}
	if found.Unread > 0 {
		p.Missing = append(p.Missing, found.UnreadNote())
	}
	for _, ambiguous := range found.Unknown { // the request had no invalid term
		p.Missing = append(p.Missing, ambiguous.Text)
	}
	if leftOut != "" {
		p.Missing = append(p.Missing, leftOut)
	}
	if slices.Contains(agingOrders, sorted.Order.Ascending()) && v.Clock.Now.Sub(found.AsOf) > noticeableAge {
		p.OrderAsOf = v.Clock.Moment(found.AsOf)
	}
	p.CanAudit = v.Can(access.AuditRead)
	p.CanKeep = campaignview.KeepFormAddress(v) != ""
	p.Keeping = campaignview.NewKeepingDevices(v, parsed, all)
	p.Map = web.MapURLOfFilter(v)
	if v.CanInScope(web.DataPermissions) {
		p.Chart = web.DataURL(nil, "q", (&search.Search{Words: parsed.Words}).String())
	}
	if v.Can(access.OperationCreate) && found.Count.Total > 0 {
		p.Selectable = words.Count(found.Count.Total, "device")
	}
	p.Filter.Complete = fleetview.FilterSuggestions(parsed, all)
	for i, wrong := range p.Filter.Wrong {
		if wrong.Address != "" {
			p.Filter.Wrong[i].Address = p.Link(wrong.Address)
		}
	}
	p.Few = len(parsed.Words) == 0 && len(parsed.Unknown) == 0 && !parsed.Sorted &&
		found.Count.Total < fleetview.FewDevices && after == ""
	inFile := p.fillTable(v, shown, sorted, &found)
	marks := fleetview.NewAlarmMarks(v, found.Devices)
	for i := range p.Rows {
		p.Rows[i].Alarm = marks[i]
		p.Rows[i].Matched = fleetview.MatchedAttributes(parsed, &found.Devices[i])
	}
	if !parsed.Needs().Has(search.State) { // these counts cover all states
		p.Alarmed = fleetview.CountAlarmedDevices(all.By[api.WorstAlarm], func(selection string) string {
			return p.Link(web.DevicesURL(strings.TrimSpace(parsed.String() + " " + selection)))
		})
	}
	if after != "" || found.Cursor != "" { // another page may show a column that is empty here
		inFile = shown
	}
	p.File = withColumns(web.WithQuery(web.Root+"devices.csv", web.NonEmptyQuery("q", sorted.String())),
		columnsParameter(inFile))
	baseline := found.Count.Total
	if !found.Count.Exact { // devices that were missing when the page was loaded are not new
		baseline = math.MaxInt64
	}
	if totalAtLoad := v.ValueAtLoad(fleetview.CountParameter, baseline); found.Count.Total > totalAtLoad {
		p.News = newDevicesNote{
			Count: words.Count(found.Count.Total-totalAtLoad, "new device"), Address: p.Link(web.DevicesURL(typed)),
			Reload: totalAtLoad == 0,
		}
	}
	if live := web.StreamOf(v.Request); live != nil {
		p.Rows = append(p.Rows, rowsThatLeftThePage(v, live, p.Rows)...)
		return web.View{Template: "devices", Data: p}, nil // a stream does not refresh the rest
	}
	if found.Cursor != "" {
		p.Next = web.WithQuery(web.Root+"devices", web.NonEmptyQuery("q", typed, "after", found.Cursor))
	}
	if after != "" {
		p.First = web.DevicesURL(typed)
	}
	if p.Groups, err = loadGroupNavigation(v, parsed, all.By); err != nil {
		return web.View{}, err
	}
	if p.Lacking, err = countLackingValues(v, parsed); err != nil {
		return web.View{}, err
	}
	switch inAttributes, err := countInAttributes(v, parsed); {
	case err != nil:
		return web.View{}, err
	case inAttributes != nil && found.Count.Total == 0 && found.None():
		return web.View{Redirect: p.Link(inAttributes.Address)}, nil
	case inAttributes != nil:
		p.Lacking = append(p.Lacking, *inAttributes)
	}
	if len(p.Rows) == 0 && len(parsed.Words) > 0 && after == "" && !p.HasGaps {
		p.WordMatches, err = explainEmptyResult(v, parsed)
	} else if !p.Few && after == "" {
		p.Shared, err = loadCommonTrait(v, parsed, all)
	}
	return web.View{Template: "devices", Title: p.Sentence, Section: "devices", Data: p}, err
}

// Link adds the page's columns to an address of the list.
func (p devicesPage) Link(address string) string { return withColumns(address, p.Columns) }

// stateTabs returns a tab for each state that has devices, and for the selected state. The tab "Awake" is also there
// while all devices sleep, so that the tabs of an open page do not move with every check-in.
func stateTabs(s search.Search, all api.Census, replaced int64) []web.Tab {
	byState := fleetview.SplitReplaced(all.By[search.State.String()], replaced)
	otherWords := fleetview.WithoutKey(s, search.State)
	stateWords := slices.DeleteFunc(slices.Clone(s.Words), func(w search.Word) bool { return w.Key != search.State })
	list := []web.Tab{
		{
			ID: "all", Name: "All", Address: web.DevicesURL(otherWords.String()), Count: fleetview.DescribeCount(all.Total, !all.None()),
			Here: len(stateWords) == 0,
		},
	}
	for _, name := range web.DeviceOrder {
		filter, _ := search.Parse(fleetview.StateFilter(byState, name))
		here := strings.EqualFold((&search.Search{Words: stateWords}).String(), filter.String())
		n := byState[name]
		isExpected := name == "awake" && byState["asleep"] > 0
		if n == 0 && !here && !isExpected {
			continue
		}
		narrowed := otherWords
		narrowed.Words = slices.Concat(otherWords.Words, filter.Words)
		list = append(list, web.Tab{
			ID: name, Name: web.DeviceLooks[name].Word, Address: web.DevicesURL(narrowed.String()),
			Count: fleetview.DescribeCount(n, !all.None()), Here: here,
		})
	}
	return list
}

// rhythmColumns are the columns that rowsThatLeftThePage keeps up to date.
var rhythmColumns = mustParseColumns("state,next,waiting")

// rowsThatLeftThePage returns fresh rows for the devices that the browser still shows but that have
// left this page of the list. For example, a device moves to the end when it checks in.
func rowsThatLeftThePage(v *web.Visit, live *web.Stream, current []fleetview.DeviceRow) (list []fleetview.DeviceRow) {
	onPage := map[string]bool{}
	for i := range current {
		onPage[current[i].ID] = true
	}
	for name := range live.Initial {
		id, is := strings.CutPrefix(name, "state-")
		if !is || onPage[id] {
			continue
		}
		r, err := deviceview.LoadRhythm(v, id)
		if err != nil {
			continue // the device is deleted or its node is down: the browser keeps the old row
		}
		d := api.FoundDevice{
			ID: id, State: r.State, Since: r.Since.Time, AwakeUntil: r.AwakeUntil.Time, Next: r.Next.Time, LastContact: r.LastContact.Time,
			Waiting: int64(r.Waiting),
		}
		for _, h := range r.Hours {
			if h.Heard {
				d.Hours += "1"
			} else {
				d.Hours += "0"
			}
		}
		row := fleetview.NewDeviceRow(&d, v.Clock)
		row.HasLeftPage = true
		for _, c := range rhythmColumns {
			cell, _ := newDeviceCell(c, &d, &row, v.Clock)
			row.Cells = append(row.Cells, cell)
		}
		list = append(list, row)
	}
	return list
}
