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
	// perPage is how many devices a page of the list has.
	perPage = 50
	// fewDevices is how many need neither filter nor tabs.
	fewDevices = 10
)

// devicesPage is the list of devices, as far as a filter finds them.
type devicesPage struct {
	Sentence string
	Shared   *shared // what the bad ones have in common
	Few      bool
	CanAdd   bool
	Filter   filterField
	Groups   groups
	Tabs     []tab
	Rows     []deviceRow
	Columns  columns
	Alone    []aloneWord // what each word finds, where all together find nothing
	Next     string      // address of the next page, "" at the end
	First    string      // of the first page, "" on it
	File     string      // address of the list as a file
	Missing  []string    // what the answer has nothing of
	News     news        // what came since the page was opened

	Selectable string // how many devices the list has, for who may send them commands
	CanAudit   bool
}

// news is how many devices came; Again: nobody has a list yet, so it is loaded at once.
type news struct {
	Count, Address string
	Again          bool
}

// devicesThere is the figure of a stream that news are told by.
const devicesThere = "devices"

// columns are those that some device of the page has something in.
type columns struct{ Strip, Signal, Battery, Firmware bool }

// tab is a state with the number of devices that are in it.
type tab struct {
	ID, Name, Address string
	Count             string
	Here              bool
}

func showDevices(v *visit) (view, error) {
	typed, after := v.URL.Query().Get("q"), v.URL.Query().Get("after")
	search, err := filter.Parse(typed)
	if err != nil {
		return view{}, &fault{Status: 400, Message: "A filter has at most " + strconv.Itoa(filter.MaxWords) + " words."}
	}
	found, err := v.find(typed, after, perPage)
	if err != nil {
		return view{}, err
	}
	all, err := v.census(without(search, filter.State))
	if err != nil {
		return view{}, err
	}
	v.counted(all.Total)
	p := devicesPage{
		CanAdd: v.can(access.DeviceAdmin), Filter: filterFor(typed, search.Unknown), Tabs: tabsOf(search, all),
		Sentence: sentenceOf(search, found.Count, all.By[filter.State.String()]),
		File:     devicesAddress(".csv", typed, ""), Missing: missingOf(found.Gaps),
	}
	p.CanAudit = v.can(access.AuditRead)
	if v.can(access.OperationCreate) && found.Count.Total > 1 {
		p.Selectable = words.Count(found.Count.Total, "device")
	}
	p.Filter.Complete = completionsOf(search, all)
	p.Few = len(search.Words) == 0 && len(search.Unknown) == 0 && found.Count.Total < fewDevices && after == ""
	for i := range found.Devices {
		r := rowOf(&found.Devices[i], v.clock)
		p.Rows, p.Columns = append(p.Rows, r), p.Columns.with(&r)
	}
	if began := v.began(devicesThere, found.Count.Total); found.Count.Total > began {
		p.News = news{words.Count(found.Count.Total-began, "new device"), devicesAddress("", typed, ""), began == 0}
	}
	if live := partsOf(v.Request); live != nil {
		p.Rows = append(p.Rows, v.rowsLeft(live, p.Rows)...)
		return view{template: "devices", data: p}, nil // the rest stands still
	}
	if found.Cursor != "" {
		p.Next = devicesAddress("", typed, found.Cursor)
	}
	if after != "" {
		p.First = devicesAddress("", typed, "")
	}
	if p.Groups, err = v.groups(search, all.By[filter.Group.String()]); err != nil {
		return view{}, err
	}
	if len(p.Rows) == 0 && len(search.Words) > 0 && after == "" {
		p.Alone, err = v.alone(search)
	} else if !p.Few && after == "" {
		p.Shared, err = v.shared(search, all)
	}
	return view{template: "devices", title: p.Sentence, section: "devices", data: p}, err
}

func (c columns) with(r *deviceRow) columns {
	return columns{c.Strip || r.Strip.Means != "", c.Signal || r.Signal != "", c.Battery || r.Battery != "", c.Firmware || r.Firmware != ""}
}

// devicesAddress is that of a list; ending is that of a file.
func devicesAddress(ending, typed, after string) string {
	said := url.Values{}
	if typed != "" {
		said.Set("q", typed)
	}
	if after != "" {
		said.Set("after", after)
	}
	if len(said) == 0 {
		return Root + "devices" + ending
	}
	return Root + "devices" + ending + "?" + said.Encode()
}

// find asks for a page of devices.
func (v *visit) find(typed, after string, size int) (f backend.Found, err error) {
	said := url.Values{"q": {typed}, "pageSize": {strconv.Itoa(size)}}
	if after != "" {
		said.Set("cursor", after)
	}
	err = v.get(platform.DevicesPath, said, &f)
	return f, err
}

// census counts what a search finds.
func (v *visit) census(s filter.Search) (c backend.Census, err error) {
	err = v.get(platform.DevicesPath+"/count", url.Values{"q": {s.String()}}, &c)
	return c, err
}

// without is a search without the words of a key.
func without(s filter.Search, key filter.Key) filter.Search {
	s.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w filter.Word) bool { return w.Key == key })
	return s
}

// tabsOf are the states that there are, and those that are looked for.
func tabsOf(s filter.Search, all backend.Census) []tab {
	rest, chosen := without(s, filter.State), s.Words
	chosen = slices.DeleteFunc(slices.Clone(chosen), func(w filter.Word) bool { return w.Key != filter.State })
	list := []tab{{ID: "all", Name: "All", Address: devicesAddress("", rest.String(), ""), Count: words.Number(all.Total), Here: len(chosen) == 0}}
	for _, name := range deviceOrder {
		one := filter.Word{Key: filter.State, Values: []filter.Value{{Text: name, Place: slices.Index(filter.States, name)}}}
		here := len(chosen) == 1 && !chosen[0].Not && len(chosen[0].Values) == 1 && chosen[0].Values[0].Place == one.Values[0].Place
		n := all.By[filter.State.String()][name]
		if n == 0 && !here {
			continue
		}
		with := rest
		with.Words = append(slices.Clone(rest.Words), one)
		list = append(list, tab{ID: name, Name: deviceStates[name].Word, Address: devicesAddress("", with.String(), ""), Count: words.Number(n), Here: here})
	}
	return list
}

// missingOf puts into words what an answer has nothing of.
func missingOf(g backend.Gaps) (list []string) {
	if g.Counting > 0 {
		list = append(list, "Some devices are still being counted. The list is whole in a moment.")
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
