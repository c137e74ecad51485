package ui

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/front/devicelist"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices"] = page{show: showDevices}
	mainMenu.add(menuItem{order: 20, name: "Devices", address: "devices", needs: access.InventoryRead, icon: "devices", section: "devices", onPhone: true})
	searchItems.add(menuItem{order: 40, name: "Silent devices", address: "devices?q=state:late,lost", needs: access.InventoryRead, keywords: "late lost offline missing"})
}

const (
	// pageSize is the number of rows on a page of most lists.
	pageSize = 50
	// fewDevices is the number of devices below which the list hides its filter and tabs.
	fewDevices = 10
	// noticeableAge is the age of an order from which the list tells it.
	noticeableAge = 3 * time.Second
)

// devicesPage lists the devices that match a filter.
type devicesPage struct {
	Sentence    string
	Alarmed     []stateCount // the devices with open alarms, by their highest severity
	Shared      *commonTrait // what the late or lost devices have in common
	Lacking     []pageLink   // the devices without a value that the filter looks at
	Few         bool
	CanAdd      bool
	Filter      filterField
	Groups      groupNavigation
	Tabs        []tab
	Rows        []deviceRow
	NameHead    columnHead
	Heads       []columnHead
	Columns     string         // the parameter "columns" of the address, which links pass on
	Chosen      bool           // the columns are not the default ones
	Choose      string         // link to the form that chooses them
	OrderAsOf   words.Moment   // set if the order is older than the rows
	Counting    bool           // some devices are missing for a moment, so the page loads itself again
	WordMatches []wordMatches  // what each filter word finds, if together they find nothing
	Next        string         // link to the next page, or "" on the last one
	First       string         // link to the first page, or "" on that page
	File        string         // link to the CSV file
	Missing     []string       // notes on devices that the list leaves out
	News        newDevicesNote // devices added since the page was loaded

	Selectable string // the number of devices, if the user may send them commands
	CanAudit   bool
	CanKeep    bool
	Keeping    keepingDevices
	Map        string // link to these devices on the map
	Chart      string // link to the chart of these devices, if the user may read data
}

// newDevicesNote announces devices that were added since the page was loaded. Reload is set if the
// list was empty then, and makes the browser reload it at once.
type newDevicesNote struct {
	Count, Address string
	Reload         bool
}

// deviceCountParameter names the URL parameter in which a page's stream remembers the initial
// number of devices.
const deviceCountParameter = "devices"

// tab is a link in a row of tabs, with an optional count.
type tab struct {
	ID, Name, Address string
	Count             string
	Here              bool
}

// showDevices lists one page of the devices that match the filter. If none matches, it shows what
// each filter word finds alone. If many are late or lost, it shows what they have in common.
func showDevices(v *visit) (view, error) {
	typed, after := v.URL.Query().Get("q"), v.URL.Query().Get("after")
	search, err := filter.Parse(typed)
	if err != nil {
		return view{}, &pageError{Status: 400, Message: filterBounds}
	}
	if own := strings.Join(v.preferences.DeviceColumns, ","); own != "" && !v.URL.Query().Has("columns") && streamOf(v.Request) == nil {
		if _, err := devicelist.ParseColumns(own); err == nil { // the API stores any names
			return view{redirect: withColumns(v.URL.RequestURI(), own)}, nil
		}
	}
	columns, chosen, err := columnsInAddress(v)
	if err != nil {
		return view{}, err
	}
	columns, leftOut := readableColumns(v, columns)
	sorted := search
	if !search.Sorted { // the order by next check-in, the default of the API, changes all the time
		sorted = search.SortedBy(filter.Name, lwm2m.Path{})
	}
	shown := columns.WithSearch(&sorted)
	found, err := v.findDevicesWith(shown, sorted.String(), after, pageSize)
	if err != nil && v.URL.Query().Has("columns") && !search.Needs().Has(filter.LastValue) && asPageError(err).Status == http.StatusUnprocessableEntity {
		return view{template: "device-columns-refused", title: "Columns of the device list", section: "devices", status: http.StatusUnprocessableEntity, data: asPageError(err)}, nil
	}
	if err != nil {
		return view{}, err
	}
	all, err := v.countDevices(withoutKey(search, filter.State))
	if err != nil {
		return view{}, err
	}
	v.paceByDevices(all.Total)
	p := devicesPage{
		CanAdd: v.can(access.DeviceAdmin), Filter: newFilterField(typed, search.Unknown), Tabs: stateTabs(search, all),
		Sentence: deviceListHeadline(search, found.Count, all.By),
		Missing:  describeGaps(found.Gaps), Counting: found.Counting > 0,
		Columns: strings.Join(v.URL.Query()["columns"], ","), Chosen: chosen || len(shown) > len(columns), Choose: withQuery(Root+"devices/columns", nonEmptyQuery("q", typed)),
	}
	if leftOut != "" {
		p.Missing = append(p.Missing, leftOut)
	}
	if slices.Contains(agingOrders, sorted.Order.Ascending()) && v.clock.Now.Sub(found.AsOf) > noticeableAge {
		p.OrderAsOf = v.clock.Moment(found.AsOf)
	}
	p.CanAudit, p.CanKeep, p.Keeping = v.can(access.AuditRead), v.desiredFormAddress() != "", v.newKeepingDevices(search, all)
	p.Map = v.mapOfFilter()
	if v.can(dataNeeds) {
		p.Chart = dataAddress(nil, "q", (&filter.Search{Words: search.Words}).String())
	}
	if v.can(access.OperationCreate) && found.Count.Total > 1 {
		p.Selectable = words.Count(found.Count.Total, "device")
	}
	p.Filter.Complete = filterSuggestions(search, all)
	for i, wrong := range p.Filter.Wrong {
		if wrong.Address != "" {
			p.Filter.Wrong[i].Address = p.Link(wrong.Address)
		}
	}
	p.Few = len(search.Words) == 0 && len(search.Unknown) == 0 && !search.Sorted && found.Count.Total < fewDevices && after == ""
	inFile := p.fillTable(v, shown, sorted, &found)
	for i := range p.Rows {
		p.Rows[i].Alarm = v.newAlarmMark(&found.Devices[i])
	}
	if !search.Needs().Has(filter.State) { // the counts are those of all states
		p.Alarmed = countAlarmedDevices(all.By[backend.WorstAlarm], func(selection string) string {
			return p.Link(devicesAddress(strings.TrimSpace(search.String() + " " + selection)))
		})
	}
	if after != "" || found.Cursor != "" { // another page may show a column that is empty here
		inFile = shown
	}
	p.File = withColumns(withQuery(Root+"devices.csv", nonEmptyQuery("q", sorted.String())), columnsParameter(inFile))
	if totalAtLoad := v.valueAtLoad(deviceCountParameter, found.Count.Total); found.Count.Total > totalAtLoad {
		p.News = newDevicesNote{Count: words.Count(found.Count.Total-totalAtLoad, "new device"), Address: p.Link(devicesAddress(typed)), Reload: totalAtLoad == 0}
	}
	if live := streamOf(v.Request); live != nil {
		p.Rows = append(p.Rows, v.rowsThatLeftThePage(live, p.Rows)...)
		return view{template: "devices", data: p}, nil // a stream does not refresh the rest
	}
	if found.Cursor != "" {
		p.Next = withQuery(Root+"devices", nonEmptyQuery("q", typed, "after", found.Cursor))
	}
	if after != "" {
		p.First = devicesAddress(typed)
	}
	if p.Groups, err = v.groupNavigation(search, all.By[filter.Group.String()]); err != nil {
		return view{}, err
	}
	if p.Lacking, err = v.countLackingValues(search); err != nil {
		return view{}, err
	}
	if len(p.Rows) == 0 && len(search.Words) > 0 && after == "" {
		p.WordMatches, err = v.explainEmptyResult(search)
	} else if !p.Few && after == "" {
		p.Shared, err = v.loadCommonTrait(search, all)
	}
	return view{template: "devices", title: p.Sentence, section: "devices", data: p}, err
}

// Link adds the page's columns to an address of the list.
func (p devicesPage) Link(address string) string { return withColumns(address, p.Columns) }

// devicesAddress returns the URL of the device list with a filter.
func devicesAddress(typed string) string { return withQuery(Root+"devices", nonEmptyQuery("q", typed)) }

// findDevices reads one page of the devices that match the filter words.
func (v *visit) findDevices(typed, after string, size int) (f backend.Found, err error) {
	return v.findDevicesWith(nil, typed, after, size)
}

// findDevicesWith is findDevices with what further columns show.
func (v *visit) findDevicesWith(columns devicelist.Columns, typed, after string, size int) (f backend.Found, err error) {
	err = v.get(platform.DevicesPath, columns.Query(typed, after, size), &f)
	return f, err
}

// countDevices counts the devices that match a search, in all and by state, type and so on.
func (v *visit) countDevices(s filter.Search) (c backend.Census, err error) {
	err = v.get(platform.DevicesPath+"/count", url.Values{"q": {s.String()}}, &c)
	return c, err
}

// withoutKey returns a copy of a search without the words that have the key.
func withoutKey(s filter.Search, key filter.Key) filter.Search {
	s.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w filter.Word) bool { return w.Key == key })
	return s
}

// stateTabs returns a tab for each state that has devices, and for the selected state.
func stateTabs(s filter.Search, all backend.Census) []tab {
	otherWords := withoutKey(s, filter.State)
	stateWords := slices.DeleteFunc(slices.Clone(s.Words), func(w filter.Word) bool { return w.Key != filter.State })
	list := []tab{{ID: "all", Name: "All", Address: devicesAddress(otherWords.String()), Count: words.Number(all.Total), Here: len(stateWords) == 0}}
	for _, name := range deviceStateOrder {
		word := filter.Word{Key: filter.State, Values: []filter.Value{{Text: name, Place: slices.Index(filter.States, name)}}}
		here := len(stateWords) == 1 && !stateWords[0].Not && len(stateWords[0].Values) == 1 && stateWords[0].Values[0].Place == word.Values[0].Place
		n := all.By[filter.State.String()][name]
		if n == 0 && !here {
			continue
		}
		narrowed := otherWords
		narrowed.Words = append(slices.Clone(otherWords.Words), word)
		list = append(list, tab{ID: name, Name: deviceStates[name].Word, Address: devicesAddress(narrowed.String()), Count: words.Number(n), Here: here})
	}
	return list
}

// describeGaps returns a sentence for each part of the fleet that an answer leaves out.
func describeGaps(g backend.Gaps) (list []string) {
	if g.Counting > 0 {
		list = append(list, "Some devices are still being counted. The list will be complete in a moment.")
	}
	for _, m := range g.Missing {
		what := words.Count(int64(len(m.Shards)), "shard") + " did not respond, so some devices are missing here. "
		if m.Node != "" {
			what = "Node " + m.Node + " did not respond, so its devices are missing here. "
		}
		list = append(list, what+m.Reason)
	}
	return list
}
