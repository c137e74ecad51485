package devices

import (
	"strconv"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/service/geo"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// mapMovedHeader marks the requests with which fleetmap.js loads another view. They need only the live
// parts of the page.
const mapMovedHeader = "X-Map-Moved"

// mapPage shows the devices that match a filter on a map. Its script draws a marker for each row of
// the table of clusters, so the map and the table always agree.
type mapPage struct {
	Sentence string
	Filter   fleetview.FilterField
	Address  string // the URL of this view; the script ignores updates for a view that it has left
	Bounds   string // the bounding box of the devices in the view, or ""
	All      string // link to the map that fits all matching devices
	List     string // link to the same devices in the device list

	Matching, Placed int64  // the matching devices, and those of them with a position
	InView           string // such as "12 devices"
	Outside          string // the number of devices outside the view, or ""
	States           []web.StateCount
	Alarmed          []web.StateCount // the devices in the view with open alarms, by their highest severity
	Clusters         []clusterRow
	Devices          []mapDeviceRow
	Next, First      string
	Missing          []string
	Filtered, CanAdd bool
}

// clusterRow is a marker of the map.
type clusterRow struct {
	Position string
	Bounds   string
	Name     string // the device's name, or the number of devices in the cluster
	Address  string // link to the device, or to the map of the cluster
	States   []web.StateCount
	Alarmed  []web.StateCount
}

type mapDeviceRow struct {
	ID, Name, Address, Position string
	StreetAddress               string // shown in place of the position, unless it is ""
	State                       web.Look
	Alarm                       fleetview.AlarmMark
}

// showMap shows the marker clusters and one page of the devices in the URL's bounding box. Without a bounding box
// it shows all devices.
func showMap(v *web.Visit) (web.View, error) {
	q := v.URL.Query()
	typed := q.Get("q")
	box := q.Get("bbox")
	zoom := q.Get("zoom")
	after := q.Get("after")
	parsed, err := search.Parse(typed)
	if err != nil {
		return web.View{}, web.InvalidInput("%s", fleetview.FilterLimitsMessage)
	}
	m, err := loadMap(v, parsed, box, zoom, after)
	if err != nil {
		return web.View{}, err
	}
	p := &mapPage{
		Filter: fleetview.LoadFilterField(v, typed, parsed), Address: v.URL.RequestURI(),
		All: web.MapURL("q", typed), List: web.DevicesURL(typed),
		Placed: m.Count + m.Outside, Matching: m.Count + m.Outside + m.WithoutPosition,
		InView:  describeDevices(m.Count, m.Gaps.None()),
		Missing: fleetview.DescribeGaps(m.Gaps), Filtered: len(parsed.Words) > 0, CanAdd: v.Can(access.DeviceAdmin),
	}
	v.PaceByDevices(p.Matching)
	p.Sentence = mapHeadline(&m, p.Filtered, fleetview.SelectedGroup(fleetview.WithGroupName(v, parsed)))
	if m.Bounds != nil {
		p.Bounds = m.Bounds.String()
	}
	if m.Outside > 0 {
		p.Outside = words.Number(m.Outside)
	}
	otherWords := fleetview.WithoutKey(parsed, search.State)
	states := m.States
	if states["suspended"] > 0 {
		replaced, _ := loadMap(v, fleetview.OnlyReplaced(parsed), box, zoom, "") // see fleetview.CountReplaced
		states = fleetview.SplitReplaced(states, replaced.Count)
	}
	p.States = countStates(states, func(name string) string {
		return web.MapURL("q", strings.TrimSpace(otherWords.String()+" "+fleetview.StateFilter(states, name)), "bbox", box)
	})
	p.Alarmed = fleetview.CountAlarmedDevices(m.Alarms, func(selection string) string {
		return web.MapURL("q", strings.TrimSpace(parsed.String()+" "+selection), "bbox", box)
	})
	for _, c := range m.Clusters {
		p.Clusters = append(p.Clusters, newClusterRow(&c, typed))
	}
	p.Devices = loadMapRows(v, &m)
	if m.Cursor != "" {
		p.Next = web.MapURL("q", typed, "bbox", box, "after", m.Cursor)
	}
	if after != "" {
		p.First = web.MapURL("q", typed, "bbox", box)
	}
	if web.StreamOf(v.Request) == nil && v.Header.Get(mapMovedHeader) == "" {
		err = completeMapFilter(v, &p.Filter, parsed)
	}
	return web.View{Template: "map", Title: "Map", Section: "map", HasMap: true, Data: p}, err
}

// loadMapRows returns the list beside the map, with the alarms and the street addresses of its devices.
func loadMapRows(v *web.Visit, m *geo.Map) (rows []mapDeviceRow) {
	var listed []string
	for _, d := range m.Devices {
		listed = append(listed, d.ID)
	}
	details, _ := deviceview.LoadDevices(v, listed) // a device that cannot be read shows its position
	marks := fleetview.NewAlarmMarks(v, m.Devices)
	for i, d := range m.Devices {
		if d.Position == nil {
			continue
		}
		row := mapDeviceRow{
			ID: d.ID, Name: d.Name, Address: web.DeviceURL(d.ID, "location"),
			Position: deviceview.FormatPosition(d.Position.Lat, d.Position.Lng),
			State:    web.DeviceLooks[d.State], Alarm: marks[i],
		}
		if !d.ReplacedAt.IsZero() {
			row.State = web.ReplacedLook
		}
		if device := details[d.ID]; device != nil {
			row.StreetAddress = device.StreetAddress()
		}
		rows = append(rows, row)
	}
	return rows
}

// loadMap requests a map from the API. It omits unknown filter terms, which the page highlights. Unless the search
// specifies another order, the devices are sorted by name, so that live updates do not reorder them.
func loadMap(v *web.Visit, parsed search.Search, box, zoom, after string) (m geo.Map, err error) {
	if parsed.Order == search.Next {
		parsed.Order = search.Name
	}
	query := web.NonEmptyQuery("q", parsed.String(), "bbox", box, "zoom", zoom, "cursor", after,
		"pageSize", strconv.Itoa(web.PageSize))
	err = v.Get(geo.MapPath, query, &m)
	return m, err
}

// completeMapFilter adds suggestions to the filter field, and points the links that correct the filter at the map
// instead of the device list.
func completeMapFilter(v *web.Visit, f *fleetview.FilterField, parsed search.Search) error {
	for i := range f.Wrong {
		f.Wrong[i].Address = strings.Replace(f.Wrong[i].Address, web.Root+"devices", web.Root+"map", 1)
	}
	all, err := fleetview.CountDevices(v, fleetview.WithoutKey(parsed, search.State))
	f.Complete = fleetview.FilterSuggestions(parsed, all)
	return err
}

// mapHeadline says how many matching devices are on the map, how many in view have open alarms, and how
// many have no position. The group is the name of the one that the filter selects, or "".
func mapHeadline(m *geo.Map, filtered bool, group string) string {
	if group != "" {
		group = " in " + group
	}
	placed := m.Count + m.Outside
	where := " of them"
	if m.Outside > 0 {
		where = " in view"
	}
	onMap := describeDevices(placed, m.Gaps.None()) + group + " on the map"
	if alarmed := fleetview.DescribeAlarmedDevices(m.Alarms, where); alarmed != "" {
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
		return words.Count(m.WithoutPosition, "device") + group + " without a position"
	case filtered:
		return "No devices match the filter"
	}
	return "No devices on the map yet"
}

// countStates lists the states that have devices, those that need attention first. link returns the
// address for a state, and may be nil.
func countStates(counts map[string]int64, link func(name string) string) (list []web.StateCount) {
	for _, name := range web.DeviceOrder {
		if counts[name] == 0 {
			continue
		}
		s := web.StateCount{Look: web.DeviceLooks[name], Count: words.Number(counts[name])}
		if link != nil {
			s.Address = link(name)
		}
		list = append(list, s)
	}
	return list
}

func newClusterRow(c *geo.Cluster, typed string) clusterRow {
	r := clusterRow{
		Position: deviceview.FormatPosition(c.Lat, c.Lng), States: countStates(c.States, nil),
		Alarmed: fleetview.CountAlarmedDevices(c.Alarms, nil),
	}
	if c.Count == 1 {
		r.Name = c.Name
		r.Address = web.DeviceURL(c.ID, "location")
		return r
	}
	r.Bounds = c.Bounds.String()
	r.Name = words.Count(c.Count, "device")
	r.Address = web.MapURL("q", typed, "bbox", r.Bounds)
	return r
}
