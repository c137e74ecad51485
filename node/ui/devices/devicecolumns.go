package devices

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// defaultColumns are shown to users who have not chosen any. A default column is hidden if no device on the page
// has a value for it.
var defaultColumns = mustParseColumns("state,next,waiting,signal,battery,fw")

func mustParseColumns(text string) view.Columns {
	list, err := view.ParseColumns(text)
	if err != nil {
		panic("ui: " + err.Error())
	}
	return list
}

// columnsInAddress returns the columns that the URL parameter "columns" names. If the URL selects none, it returns
// the default columns, and chosen is false.
func columnsInAddress(v *web.Visit) (list view.Columns, chosen bool, err error) {
	text := strings.Join(v.URL.Query()["columns"], ",")
	if text == "" || text == web.DefaultColumnsName {
		return defaultColumns, false, nil
	}
	if list, err = view.ParseColumns(text); err != nil {
		return nil, false, web.InvalidInput("%s.", err)
	}
	return list, true, nil
}

// columnsParameter returns the value of the URL parameter "columns" for a list of columns. An empty list gives
// "name".
func columnsParameter(list view.Columns) string { return cmp.Or(list.String(), "name") }

// withColumns adds the parameter "columns" to an address of the list, unless columns is empty.
func withColumns(address, columns string) string {
	if columns == "" {
		return address
	}
	separator := "?"
	if strings.Contains(address, "?") {
		separator = "&"
	}
	return address + separator + "columns=" +
		strings.NewReplacer("%2C", ",", "%2F", "/").Replace(url.QueryEscape(columns))
}

// readableColumns removes the resource columns if the user may not read values, so that a link from a colleague
// with more permissions still works. note explains the removal, and is empty if nothing was removed.
func readableColumns(v *web.Visit, list view.Columns) (_ view.Columns, note string) {
	isResource := func(c view.Column) bool { return c.Order == search.ByValue }
	if v.CanInScope(access.DataRead) || !slices.ContainsFunc(list, isResource) {
		return list, ""
	}
	return slices.DeleteFunc(slices.Clone(list), isResource), "Columns with resource values are hidden, because you " +
		"do not have permission to read device data."
}

// columnHead is the header of a column of the device list.
type columnHead struct {
	Title   string
	Path    string // the resource path, for a column of resource values
	Sort    string // the value of aria-sort, if the list is sorted by this column
	Address string // link to the list sorted by it, or "" if the cluster cannot do that yet
	Class   string
}

// highestFirst are the sort orders that a first click sorts in descending order, because the high values matter
// most.
var highestFirst = []search.Order{search.ByAlarms, search.ByWaiting, search.BySeen}

// newColumnHead returns the header of a column. Its link sorts by the column, or reverses the current order.
func newColumnHead(v *web.Visit, c view.Column, s search.Search, resources []api.Resource) columnHead {
	h := columnHead{Title: c.Title, Class: columnClass(c)}
	if i := slices.IndexFunc(resources, func(r api.Resource) bool { return r.Path == c.Name }); i >= 0 {
		h.Title = resourceTitle(&resources[i])
		h.Path = c.Name
	}
	next := c.Order
	switch {
	case c.Sorts(&s) && s.Order.Descending():
		h.Sort = "descending"
	case c.Sorts(&s):
		h.Sort = "ascending"
		next = next.Reversed()
	case slices.Contains(highestFirst, next):
		next = next.Reversed()
	}
	if h.Sort != "" {
		h.Class += " sorted"
	}
	sorted := s.SortedBy(next, c.Resource)
	sorted.Attribute = c.Attribute
	h.Address = web.DevicesURL(sorted.String())
	return h
}

// resourceTitle returns a display name for a resource, such as "Battery Level" or "Temperature 1". A resource name
// that many objects share is prefixed with the name of the object.
func resourceTitle(r *api.Resource) string {
	path, _ := lwm2m.ParsePath(r.Path) // the API writes valid paths
	const lastReusableResource = 26240
	object := r.Object
	if path.Instance() > 0 {
		object += " " + strconv.Itoa(int(path.Instance()))
	}
	name := r.Name
	if path.Len() > 3 {
		name += " " + strconv.Itoa(int(path.ResourceInstance()))
	}
	switch id := path.Resource(); {
	case r.Name == "":
		return "Resource"
	case id == objectview.SensorValue:
		return object
	case id >= objectview.FirstReusableResource && id <= lastReusableResource || path.Instance() > 0:
		return object + ": " + name
	}
	return name
}

// columnClass returns the CSS class of a column's cells.
func columnClass(c view.Column) string {
	switch c.Order {
	case search.ByState:
		return "is"
	case search.Name:
		return "named"
	case search.Next:
		return "wide"
	case search.ByWaiting, search.ByAlarms, search.BySignal, search.ByBattery, search.ByValue:
		return "r opt"
	}
	return "opt"
}

// plainCell is a text with an optional note and time below it.
type plainCell struct {
	Text, Title string
	Kind        string // colours the text: late or bad
	Note        string
	At          words.Moment
	Outdated    bool // a command may have changed the value since
}

// newDeviceCell formats the cell of one device in one column. empty reports whether there is nothing to show.
func newDeviceCell(
	c view.Column, d *api.FoundDevice, r *fleetview.DeviceRow, clock words.Clock,
) (cell fleetview.Cell, empty bool) {
	var plain plainCell
	switch c.Order {
	case search.ByState:
		return fleetview.Cell{ID: "state-" + d.ID, Template: "state-cell", Of: r.Rhythm}, false
	case search.Next:
		return fleetview.Cell{ID: "strip-" + d.ID, Template: "contact-timeline", Of: r.Strip}, r.Strip.Means == ""
	case search.ByWaiting:
		return fleetview.Cell{ID: "waits-" + d.ID, Template: "waiting-count", Of: r.Waiting}, false
	case search.BySeen:
		plain.At = clock.Moment(d.LastContact)
	case search.ByAlarms:
		plain = newAlarmsCell(d)
	case search.BySignal:
		plain.Text = r.Signal
	case search.ByBattery:
		plain.Text = r.Battery
		if r.BatteryLow {
			plain.Kind = "late"
		}
	case search.ByValue:
		if value, found := d.Values[c.Name]; found {
			plain = newValueCell(&value, clock)
		}
	default:
		plain.Text = c.Text(d)
	}
	id := "cell-" + strings.ReplaceAll(strings.ReplaceAll(c.Name, "/", "_"), ".", "_") + "-" + d.ID
	return fleetview.Cell{ID: id, Template: "plain-cell", Of: plain}, plain.Text == "" && plain.At.Zero()
}

// fillTable adds the column headers and the rows to the page, and returns the columns that it shows. It omits
// default columns that are empty, except for a stream, whose browser may still show them.
func (p *devicesPage) fillTable(
	v *web.Visit, columns view.Columns, s search.Search, found *api.Found,
) (shown view.Columns) {
	for i := range found.Devices {
		p.Rows = append(p.Rows, fleetview.NewDeviceRow(&found.Devices[i], v.Clock))
	}
	p.NameHead = newColumnHead(v, view.Column{Title: "Device", Order: search.Name}, s, nil)
	for _, c := range columns {
		head := newColumnHead(v, c, s, found.Resources)
		cells := make([]fleetview.Cell, len(p.Rows))
		filled := false
		for i := range cells {
			cell, empty := newDeviceCell(c, &found.Devices[i], &p.Rows[i], v.Clock)
			cell.Class = head.Class
			cell.Label = head.Title
			cells[i] = cell
			filled = filled || !empty
		}
		if !filled && !p.Chosen && !c.Sorts(&s) && web.StreamOf(v.Request) == nil {
			continue
		}
		p.Heads = append(p.Heads, head)
		shown = append(shown, c)
		for i := range cells {
			p.Rows[i].Cells = append(p.Rows[i].Cells, cells[i])
		}
	}
	return shown
}

// agingOrders are the sort orders that rely on the last periodic scan of the device states, and so may be out of
// date. All other orders are always current.
var agingOrders = []search.Order{
	search.Next, search.ByState, search.BySeen, search.ByWaiting, search.ByAlarms, search.ByGroup,
}
