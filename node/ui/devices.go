package ui

import (
	"net/url"
	"slices"
	"strconv"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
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
)

// devicesPage lists the devices that match a filter.
type devicesPage struct {
	Sentence    string
	Shared      *commonTrait // what the late or lost devices have in common
	Few         bool
	CanAdd      bool
	Filter      filterField
	Groups      groupNavigation
	Tabs        []tab
	Rows        []deviceRow
	Columns     optionalColumns
	WordMatches []wordMatches  // what each filter word finds, if together they find nothing
	Next        string         // link to the next page, or "" on the last one
	First       string         // link to the first page, or "" on that page
	File        string         // link to the CSV file
	Missing     []string       // notes on devices that the list leaves out
	News        newDevicesNote // devices added since the page was loaded

	Selectable string // the number of devices, if the user may send them commands
	CanAudit   bool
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

// optionalColumns says which optional columns have a value for some device on the page.
type optionalColumns struct{ Strip, Signal, Battery, Firmware bool }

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
		return view{}, &pageError{Status: 400, Message: "A filter has at most " + strconv.Itoa(filter.MaxWords) + " words."}
	}
	found, err := v.findDevices(typed, after, pageSize)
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
		Sentence: deviceListHeadline(search, found.Count, all.By[filter.State.String()]),
		File:     devicesAddress(".csv", typed, ""), Missing: describeGaps(found.Gaps),
	}
	p.CanAudit = v.can(access.AuditRead)
	if v.can(dataNeeds) {
		p.Chart = dataAddress(nil, "q", (&filter.Search{Words: search.Words}).String())
	}
	if v.can(access.OperationCreate) && found.Count.Total > 1 {
		p.Selectable = words.Count(found.Count.Total, "device")
	}
	p.Filter.Complete = filterSuggestions(search, all)
	p.Few = len(search.Words) == 0 && len(search.Unknown) == 0 && found.Count.Total < fewDevices && after == ""
	for i := range found.Devices {
		r := newDeviceRow(&found.Devices[i], v.clock)
		p.Rows, p.Columns = append(p.Rows, r), p.Columns.addFilledBy(&r)
	}
	if totalAtLoad := v.valueAtLoad(deviceCountParameter, found.Count.Total); found.Count.Total > totalAtLoad {
		p.News = newDevicesNote{Count: words.Count(found.Count.Total-totalAtLoad, "new device"), Address: devicesAddress("", typed, ""), Reload: totalAtLoad == 0}
	}
	if live := streamOf(v.Request); live != nil {
		p.Rows = append(p.Rows, v.rowsThatLeftThePage(live, p.Rows)...)
		return view{template: "devices", data: p}, nil // a stream does not refresh the rest
	}
	if found.Cursor != "" {
		p.Next = devicesAddress("", typed, found.Cursor)
	}
	if after != "" {
		p.First = devicesAddress("", typed, "")
	}
	if p.Groups, err = v.groupNavigation(search, all.By[filter.Group.String()]); err != nil {
		return view{}, err
	}
	if len(p.Rows) == 0 && len(search.Words) > 0 && after == "" {
		p.WordMatches, err = v.explainEmptyResult(search)
	} else if !p.Few && after == "" {
		p.Shared, err = v.loadCommonTrait(search, all)
	}
	return view{template: "devices", title: p.Sentence, section: "devices", data: p}, err
}

// addFilledBy returns c plus the columns for which the row has a value.
func (c optionalColumns) addFilledBy(r *deviceRow) optionalColumns {
	return optionalColumns{c.Strip || r.Strip.Means != "", c.Signal || r.Signal != "", c.Battery || r.Battery != "", c.Firmware || r.Firmware != ""}
}

// devicesAddress returns the URL of the device list with a filter and a cursor. The extension is ""
// for the page, and ".csv" for the file.
func devicesAddress(extension, typed, after string) string {
	query := url.Values{}
	if typed != "" {
		query.Set("q", typed)
	}
	if after != "" {
		query.Set("after", after)
	}
	if len(query) == 0 {
		return Root + "devices" + extension
	}
	return Root + "devices" + extension + "?" + query.Encode()
}

// findDevices reads one page of the devices that match the filter words.
func (v *visit) findDevices(typed, after string, size int) (f backend.Found, err error) {
	query := url.Values{"q": {typed}, "pageSize": {strconv.Itoa(size)}}
	if after != "" {
		query.Set("cursor", after)
	}
	err = v.get(platform.DevicesPath, query, &f)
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
	list := []tab{{ID: "all", Name: "All", Address: devicesAddress("", otherWords.String(), ""), Count: words.Number(all.Total), Here: len(stateWords) == 0}}
	for _, name := range deviceStateOrder {
		word := filter.Word{Key: filter.State, Values: []filter.Value{{Text: name, Place: slices.Index(filter.States, name)}}}
		here := len(stateWords) == 1 && !stateWords[0].Not && len(stateWords[0].Values) == 1 && stateWords[0].Values[0].Place == word.Values[0].Place
		n := all.By[filter.State.String()][name]
		if n == 0 && !here {
			continue
		}
		narrowed := otherWords
		narrowed.Words = append(slices.Clone(otherWords.Words), word)
		list = append(list, tab{ID: name, Name: deviceStates[name].Word, Address: devicesAddress("", narrowed.String(), ""), Count: words.Number(n), Here: here})
	}
	return list
}

// describeGaps returns a sentence for each part of the fleet that an answer leaves out.
func describeGaps(g backend.Gaps) (list []string) {
	if g.Counting > 0 {
		list = append(list, "Some devices are still being counted. The list will be complete in a moment.")
	}
	for _, m := range g.Missing {
		what := words.Count(int64(len(m.Shards)), "shard") + " did not answer: their devices are missing here. "
		if m.Node != "" {
			what = "Node " + m.Node + " did not answer: its devices are missing here. "
		}
		list = append(list, what+m.Reason)
	}
	return list
}
