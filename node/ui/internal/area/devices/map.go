package ui

import (
	"strconv"
	"strings"

	"dormouse/actors/access"
	filter "dormouse/codec/words"
	"dormouse/node/internal/devicedata/geo"
	"dormouse/node/ui/words"
)

func init() {
	pages["map"] = page{show: showMap}
	mainMenu.add(menuItem{
		order: 22, name: "Map", address: "map", needs: access.InventoryRead, icon: "map", section: "map", keywords: "location position track gps",
		link: (*visit).mapOfFilter,
	})
}

// mapMovedHeader marks the requests with which fleetmap.js loads another view. They need only the live
// parts of the page.
const mapMovedHeader = "X-Map-Moved"

// mapPage shows the devices that match a filter on a map. Its script draws a marker for each row of
// the table of clusters, so the map and the table always agree.
type mapPage struct {
	Sentence string
	Filter   filterField
	Address  string // of this view; the script ignores updates for a view that it has left
	Bounds   string // of the devices in the view, or ""
	All      string // link to the map that fits all matching devices
	List     string // link to the same devices in the device list

	Matching, Placed int64  // the matching devices, and those of them with a position
	InView           string // such as "12 devices"
	Outside          string // the number of devices outside the view, or ""
	States           []stateCount
	Alarmed          []stateCount // the devices in the view with open alarms, by their highest severity
	Clusters         []clusterRow
	Devices          []mapDeviceRow
	Next, First      string
	Missing          []string
	Filtered, CanAdd bool
}

// stateCount is the number of devices in one state.
type stateCount struct {
	state
	Count   string
	Address string // link to the same view with only these devices
}

// clusterRow is a marker of the map.
type clusterRow struct {
	Position string
	Bounds   string
	Name     string // of the device, or the number of devices
	Address  string // link to the device, or to the map of the cluster
	States   []stateCount
	Alarmed  []stateCount
}

type mapDeviceRow struct {
	ID, Name, Address, Position string
	State                       state
	Alarm                       alarmMark
}

// showMap shows the clusters and one page of the devices in the box of the URL. Without a box it
// shows all devices.
func showMap(v *visit) (view, error) {
	q := v.URL.Query()
	typed, box, zoom, after := q.Get("q"), q.Get("bbox"), q.Get("zoom"), q.Get("after")
	search, err := filter.Parse(typed)
	if err != nil {
		return view{}, invalidInput("%s", filterBounds)
	}
	m, err := v.loadMap(search, box, zoom, after)
	if err != nil {
		return view{}, err
	}
	p := &mapPage{
		Filter: newFilterField(typed, search.Unknown), Address: v.URL.RequestURI(), All: mapAddress("q", typed), List: devicesAddress(typed),
		Placed: m.Count + m.Outside, Matching: m.Count + m.Outside + m.WithoutPosition, InView: words.Count(m.Count, "device"),
		Missing: describeGaps(m.Gaps), Filtered: len(search.Words) > 0, CanAdd: v.can(access.DeviceAdmin),
	}
	v.paceByDevices(p.Matching)
	p.Sentence = mapHeadline(&m, p.Filtered)
	if m.Bounds != nil {
		p.Bounds = m.Bounds.String()
	}
	if m.Outside > 0 {
		p.Outside = words.Number(m.Outside)
	}
	otherWords := withoutKey(search, filter.State)
	p.States = countStates(m.States, func(name string) string {
		return mapAddress("q", strings.TrimSpace(otherWords.String()+" state:"+name), "bbox", box)
	})
	p.Alarmed = countAlarmedDevices(m.Alarms, func(selection string) string {
		return mapAddress("q", strings.TrimSpace(search.String()+" "+selection), "bbox", box)
	})
	for _, c := range m.Clusters {
		p.Clusters = append(p.Clusters, newClusterRow(&c, typed))
	}
	for _, d := range m.Devices {
		if d.Position != nil {
			p.Devices = append(p.Devices, mapDeviceRow{d.ID, d.Name, deviceAddress(d.ID, "location"), formatPosition(d.Position.Lat, d.Position.Lng), deviceStates[d.State], v.newAlarmMark(&d)})
		}
	}
	if m.Cursor != "" {
		p.Next = mapAddress("q", typed, "bbox", box, "after", m.Cursor)
	}
	if after != "" {
		p.First = mapAddress("q", typed, "bbox", box)
	}
	if streamOf(v.Request) == nil && v.Header.Get(mapMovedHeader) == "" {
		err = v.completeMapFilter(&p.Filter, search)
	}
	return view{template: "map", title: "Map", section: "map", hasMap: true, data: p}, err
}

// loadMap asks the API for a map. It leaves out unknown words, which the page marks. The devices
// are listed by name unless the search has another order, so that live updates do not move them.
func (v *visit) loadMap(search filter.Search, box, zoom, after string) (m geo.Map, err error) {
	if search.Order == filter.Next {
		search.Order = filter.Name
	}
	err = v.get(geo.MapPath, nonEmptyQuery("q", search.String(), "bbox", box, "zoom", zoom, "cursor", after, "pageSize", strconv.Itoa(pageSize)), &m)
	return m, err
}

// completeMapFilter adds suggestions to the filter field, and makes its corrections lead to the map.
func (v *visit) completeMapFilter(f *filterField, search filter.Search) error {
	for i := range f.Wrong {
		f.Wrong[i].Address = strings.Replace(f.Wrong[i].Address, Root+"devices", Root+"map", 1)
	}
	all, err := v.countDevices(withoutKey(search, filter.State))
	f.Complete = filterSuggestions(search, all)
	return err
}

// mapHeadline says how many matching devices are on the map, how many in view have open alarms, and how
// many have no position.
func mapHeadline(m *geo.Map, filtered bool) string {
	placed, where := m.Count+m.Outside, " of them"
	if m.Outside > 0 {
		where = " in view"
	}
	onMap := words.Count(placed, "device") + " on the map"
	if alarmed := describeAlarmedDevices(m.Alarms, where); alarmed != "" {
		onMap += ", " + alarmed
	}
	switch {
	case placed > 0 && m.WithoutPosition > 0:
		return onMap + ", " + words.Number(m.WithoutPosition) + " without a position"
	case placed > 0:
		return onMap
	case !m.Gaps.None():
		return "The map is not complete yet"
	case m.WithoutPosition > 0:
		return words.Count(m.WithoutPosition, "device") + " without a position"
	case filtered:
		return "No devices match the filter"
	}
	return "No devices on the map yet"
}

// countStates lists the states that have devices, those that need attention first. link returns the
// address for a state, and may be nil.
func countStates(counts map[string]int64, link func(name string) string) (list []stateCount) {
	for _, name := range deviceStateOrder {
		if counts[name] == 0 {
			continue
		}
		s := stateCount{state: deviceStates[name], Count: words.Number(counts[name])}
		if link != nil {
			s.Address = link(name)
		}
		list = append(list, s)
	}
	return list
}

func newClusterRow(c *geo.Cluster, typed string) clusterRow {
	r := clusterRow{Position: formatPosition(c.Lat, c.Lng), States: countStates(c.States, nil), Alarmed: countAlarmedDevices(c.Alarms, nil)}
	if c.Count == 1 {
		r.Name, r.Address = c.Name, deviceAddress(c.ID, "location")
		return r
	}
	r.Bounds = c.Bounds.String()
	r.Name, r.Address = words.Count(c.Count, "device"), mapAddress("q", typed, "bbox", r.Bounds)
	return r
}

// mapOfFilter returns the URL of the map. From the device list and from the chart of many devices, it
// has their filter, without the order.
func (v *visit) mapOfFilter() string {
	var search filter.Search
	if v.URL.Path == Root+"devices" || v.URL.Path == Root+"data" {
		search, _ = filter.Parse(v.URL.Query().Get("q")) // that page tells what is wrong with it
	}
	return mapAddress("q", (&filter.Search{Words: search.Words}).String())
}

// mapAddress returns the URL of the map with pairs of parameter and value.
func mapAddress(pairs ...string) string {
	return withQuery(Root+"map", nonEmptyQuery(pairs...))
}
