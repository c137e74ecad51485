package devices

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/front/devicelist"
	"dormouse/node/ui/internal/kit/desiredstate"
	"dormouse/node/ui/internal/kit/devicepage"
	"dormouse/node/ui/internal/kit/devicerow"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/fleetsummary"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/statelook"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// noticeableAge is the age beyond which the list shows when its sort order was computed.
const noticeableAge = 3 * time.Second

// devicesPage lists the devices that match a filter.
type devicesPage struct {
	Sentence    string
	Alarmed     []statelook.StateCount // the devices with open alarms, by their highest severity
	Shared      *commonTrait           // what the late or lost devices have in common
	Lacking     []web.Link             // the devices that have no value for a resource that the filter tests
	Few         bool
	CanAdd      bool
	Filter      devicesearch.FilterField
	Groups      groupNavigation
	Tabs        []web.Tab
	Rows        []devicerow.Row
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
	Keeping    desiredstate.KeepingDevices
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
	search, err := filter.Parse(typed)
	if err != nil {
		return web.View{}, &web.Error{Status: 400, Message: devicesearch.FilterLimitsMessage}
	}
	if own := strings.Join(v.Preferences.DeviceColumns, ","); own != "" && !v.URL.Query().Has("columns") &&
		web.StreamOf(v.Request) == nil {
		if _, err := devicelist.ParseColumns(own); err == nil { // the API does not validate stored names
			return web.View{Redirect: withColumns(v.URL.RequestURI(), own)}, nil
		}
	}
	columns, chosen, err := columnsInAddress(v)
	if err != nil {
		return web.View{}, err
	}
	columns, leftOut := readableColumns(v, columns)
	sorted := search
	// Sort by name unless the filter says otherwise. The API's default, the next check-in, changes constantly.
	if !search.Sorted {
		sorted = search.SortedBy(filter.Name, lwm2m.Path{})
	}
	shown := columns.WithSearch(&sorted)
	find := devicesearch.FindWith
	if devicesearch.SearchesAllAttributes(search) {
		find = devicesearch.FindWithAttributes
	}
	found, err := find(v, shown, sorted.String(), after, web.PageSize)
	if err != nil && v.URL.Query().Has("columns") && !search.Needs().Has(filter.LastValue) &&
		web.AsError(err).Status == http.StatusUnprocessableEntity {
		return web.View{
			Template: "device-columns-refused", Title: "Columns of the device list", Section: "devices",
			Status: http.StatusUnprocessableEntity, Data: web.AsError(err),
		}, nil
	}
	if err != nil {
		return web.View{}, err
	}
	all, err := devicesearch.Count(v, devicesearch.WithoutKey(search, filter.State))
	if err != nil {
		return web.View{}, err
	}
	v.PaceByDevices(all.Total)
	p := devicesPage{
		CanAdd: v.Can(access.DeviceAdmin), Filter: devicesearch.NewFilterField(typed, search.Unknown),
		Tabs:     stateTabs(search, all),
		Sentence: deviceListHeadline(devicesearch.WithGroupName(v, search), found.Count, all.By),
		Missing:  devicesearch.DescribeGaps(found.Gaps), Counting: found.Counting > 0, HasGaps: !found.None(),
		Columns: strings.Join(v.URL.Query()["columns"], ","), Chosen: chosen || len(shown) > len(columns),
		Choose: web.WithQuery(web.Root+"devices/columns", web.NonEmptyQuery("q", typed)),
	}
	if leftOut != "" {
		p.Missing = append(p.Missing, leftOut)
	}
	if slices.Contains(agingOrders, sorted.Order.Ascending()) && v.Clock.Now.Sub(found.AsOf) > noticeableAge {
		p.OrderAsOf = v.Clock.Moment(found.AsOf)
	}
	p.CanAudit = v.Can(access.AuditRead)
	p.CanKeep = desiredstate.FormAddress(v) != ""
	p.Keeping = desiredstate.NewKeepingDevices(v, search, all)
	p.Map = pageurl.MapOfFilter(v)
	if v.CanInScope(pageurl.DataPermissions) {
		p.Chart = pageurl.Data(nil, "q", (&filter.Search{Words: search.Words}).String())
	}
	if v.Can(access.OperationCreate) && found.Count.Total > 1 {
		p.Selectable = words.Count(found.Count.Total, "device")
	}
	p.Filter.Complete = devicesearch.FilterSuggestions(search, all)
	for i, wrong := range p.Filter.Wrong {
		if wrong.Address != "" {
			p.Filter.Wrong[i].Address = p.Link(wrong.Address)
		}
	}
	p.Few = len(search.Words) == 0 && len(search.Unknown) == 0 && !search.Sorted &&
		found.Count.Total < devicesearch.FewDevices && after == ""
	inFile := p.fillTable(v, shown, sorted, &found)
	marks := devicerow.NewAlarmMarks(v, found.Devices)
	for i := range p.Rows {
		p.Rows[i].Alarm = marks[i]
		p.Rows[i].Matched = devicesearch.MatchedAttributes(search, &found.Devices[i])
	}
	if !search.Needs().Has(filter.State) { // these counts cover all states
		p.Alarmed = devicerow.CountAlarmedDevices(all.By[backend.WorstAlarm], func(selection string) string {
			return p.Link(pageurl.Devices(strings.TrimSpace(search.String() + " " + selection)))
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
	if totalAtLoad := v.ValueAtLoad(devicesearch.CountParameter, baseline); found.Count.Total > totalAtLoad {
		p.News = newDevicesNote{
			Count: words.Count(found.Count.Total-totalAtLoad, "new device"), Address: p.Link(pageurl.Devices(typed)),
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
		p.First = pageurl.Devices(typed)
	}
	if p.Groups, err = loadGroupNavigation(v, search, all.By); err != nil {
		return web.View{}, err
	}
	if p.Lacking, err = countLackingValues(v, search); err != nil {
		return web.View{}, err
	}
	switch inAttributes, err := countInAttributes(v, search); {
	case err != nil:
		return web.View{}, err
	case inAttributes != nil && found.Count.Total == 0 && found.None():
		return web.View{Redirect: p.Link(inAttributes.Address)}, nil
	case inAttributes != nil:
		p.Lacking = append(p.Lacking, *inAttributes)
	}
	if len(p.Rows) == 0 && len(search.Words) > 0 && after == "" && !p.HasGaps {
		p.WordMatches, err = explainEmptyResult(v, search)
	} else if !p.Few && after == "" {
		p.Shared, err = loadCommonTrait(v, search, all)
	}
	return web.View{Template: "devices", Title: p.Sentence, Section: "devices", Data: p}, err
}

// Link adds the page's columns to an address of the list.
func (p devicesPage) Link(address string) string { return withColumns(address, p.Columns) }

// stateTabs returns a tab for each state that has devices, and for the selected state. The tab "Awake" is also there
// while all devices sleep, so that the tabs of an open page do not move with every check-in.
func stateTabs(s filter.Search, all backend.Census) []web.Tab {
	byState := all.By[filter.State.String()]
	otherWords := devicesearch.WithoutKey(s, filter.State)
	stateWords := slices.DeleteFunc(slices.Clone(s.Words), func(w filter.Word) bool { return w.Key != filter.State })
	list := []web.Tab{
		{
			ID: "all", Name: "All", Address: pageurl.Devices(otherWords.String()), Count: fleetsummary.DescribeCount(all.Total, !all.None()),
			Here: len(stateWords) == 0,
		},
	}
	for _, name := range statelook.DeviceOrder {
		word := filter.Word{
			Key: filter.State, Values: []filter.Value{{Text: name, Place: slices.Index(filter.States, name)}},
		}
		here := len(stateWords) == 1 && !stateWords[0].Not && len(stateWords[0].Values) == 1 &&
			stateWords[0].Values[0].Place == word.Values[0].Place
		n := byState[name]
		isExpected := name == "awake" && byState["asleep"] > 0
		if n == 0 && !here && !isExpected {
			continue
		}
		narrowed := otherWords
		narrowed.Words = append(slices.Clone(otherWords.Words), word)
		list = append(list, web.Tab{
			ID: name, Name: statelook.Devices[name].Word, Address: pageurl.Devices(narrowed.String()),
			Count: fleetsummary.DescribeCount(n, !all.None()), Here: here,
		})
	}
	return list
}

// rhythmColumns are the columns that rowsThatLeftThePage keeps up to date.
var rhythmColumns = mustParseColumns("state,next,waiting")

// rowsThatLeftThePage returns fresh rows for the devices that the browser still shows but that have
// left this page of the list. For example, a device moves to the end when it checks in.
func rowsThatLeftThePage(v *web.Visit, live *web.Stream, current []devicerow.Row) (list []devicerow.Row) {
	onPage := map[string]bool{}
	for i := range current {
		onPage[current[i].ID] = true
	}
	for name := range live.Initial {
		id, is := strings.CutPrefix(name, "state-")
		if !is || onPage[id] {
			continue
		}
		r, err := devicepage.LoadRhythm(v, id)
		if err != nil {
			continue // the device is deleted or its node is down: the browser keeps the old row
		}
		d := backend.FoundDevice{
			ID: id, State: r.State, Since: r.Since, AwakeUntil: r.AwakeUntil, Next: r.Next, LastContact: r.LastContact,
			Waiting: r.Waiting,
		}
		for _, h := range r.Hours {
			if h.Heard {
				d.Hours += "1"
			} else {
				d.Hours += "0"
			}
		}
		row := devicerow.New(&d, v.Clock)
		row.HasLeftPage = true
		for _, c := range rhythmColumns {
			cell, _ := newDeviceCell(c, &d, &row, v.Clock)
			row.Cells = append(row.Cells, cell)
		}
		list = append(list, row)
	}
	return list
}
