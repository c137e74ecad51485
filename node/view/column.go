package view

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// A Column describes one property that the device list shows for each device. The device's name is
// always shown, and is not a Column.
type Column struct {
	Name      string // the name that users type, such as "battery" or a resource path
	Title     string // empty for a resource, whose name comes from the API
	Order     search.Order
	Resource  lwm2m.Path // for search.ByValue
	Attribute string     // for search.ByAttribute
}

// StandardColumns lists the predefined columns, which are all columns other than resource values and attributes.
var StandardColumns = []Column{
	{Name: "state", Title: "State", Order: search.ByState},
	{Name: "next", Title: "Check-ins in 24 h, and next", Order: search.Next},
	{Name: "seen", Title: "Last seen", Order: search.BySeen},
	{Name: "alarms", Title: "Open alarms", Order: search.ByAlarms},
	{Name: "waiting", Title: "Waiting", Order: search.ByWaiting},
	{Name: "signal", Title: "Signal", Order: search.BySignal},
	{Name: "battery", Title: "Battery", Order: search.ByBattery},
	{Name: "fw", Title: "Firmware", Order: search.ByFirmware},
	{Name: "hw", Title: "Hardware", Order: search.ByHardware},
	{Name: "type", Title: "Type", Order: search.ByType},
	{Name: "group", Title: "Group", Order: search.ByGroup},
	{Name: "cell", Title: "Radio cell", Order: search.ByCell},
	{Name: "serial", Title: "Serial number", Order: search.BySerial},
}

// MaxResourceColumns is the maximum number of columns that show resource values. The API can return one more
// value, which is reserved for the resource by which the list is sorted.
const MaxResourceColumns = api.MaxFoundValues - 1

// Columns are the columns of a list, from left to right.
type Columns []Column

// ParseColumns parses a comma-separated list of column names for the device list. The names are those that
// the search term "sort:" accepts. It skips duplicates, and also the name, endpoint and ID, which every list
// includes anyway. Errors are written for users.
func ParseColumns(text string) (list Columns, err error) {
	resources := 0
	for name := range strings.SplitSeq(text, ",") {
		name = strings.TrimSpace(name)
		if name == "" {
			continue
		}
		s, err := search.Parse("sort:" + search.Quote(name))
		if err == nil && s.Sorted && (s.Order == search.Name || s.Order == search.ByEndpoint || s.Order == search.ByID) {
			continue
		}
		c, found := columnOf(&s)
		if err != nil || !found || s.Order.Descending() {
			return nil, fmt.Errorf("%.80q is not a valid column. The columns are %s, attributes such as attr.address, and resource paths such as /3303/0/5700", name, strings.ReplaceAll(Columns(StandardColumns).String(), ",", ", "))
		}
		if slices.Contains(list, c) {
			continue
		}
		list = append(list, c)
		if c.Order == search.ByValue {
			resources++
		}
		if list.countAttributes() > attributes.MaxCount {
			return nil, fmt.Errorf("cannot add %q, because a list shows at most %d attributes", name, attributes.MaxCount)
		}
		if resources > MaxResourceColumns {
			return nil, fmt.Errorf("cannot add %q, because a list shows at most %d resources", name, MaxResourceColumns)
		}
	}
	return list, nil
}

func resourceColumn(path lwm2m.Path) Column {
	return Column{Name: path.String(), Order: search.ByValue, Resource: path}
}

// columnOf returns the column by which a search is sorted. found is false if no column corresponds to
// the sort order.
func columnOf(s *search.Search) (c Column, found bool) {
	if s.Order.Ascending() == search.ByValue {
		return resourceColumn(s.Resource), true
	}
	if s.Order.Ascending() == search.ByAttribute {
		return AttributeColumn(s.Attribute), true
	}
	i := slices.IndexFunc(StandardColumns, func(c Column) bool { return c.Sorts(s) })
	return StandardColumns[max(i, 0)], i >= 0
}

// Sorts reports whether the search s is sorted by this column, in either direction.
func (c Column) Sorts(s *search.Search) bool {
	return s.Sorted && s.Order.Ascending() == c.Order && s.Resource == c.Resource && s.Attribute == c.Attribute
}

// WithSearch returns the list extended by the columns that are relevant to the search s. It adds the column
// by which s is sorted, so that the order is visible. It also adds a column for each resource and attribute that s
// filters on, up to the limits for such columns.
func (list Columns) WithSearch(s *search.Search) Columns {
	if c, found := columnOf(s); found && !slices.Contains(list, c) {
		list = append(slices.Clone(list), c)
	}
	for _, path := range s.Resources() {
		resources := slices.DeleteFunc(slices.Clone(list), func(c Column) bool { return c.Order != search.ByValue })
		if c := resourceColumn(path); len(resources) < MaxResourceColumns && !slices.Contains(list, c) {
			list = append(slices.Clone(list), c)
		}
	}
	return list.withFilteredAttributes(s)
}

// Names returns the names of the columns.
func (list Columns) Names() []string {
	names := make([]string, len(list))
	for i, c := range list {
		names[i] = c.Name
	}
	return names
}

// String returns the comma-separated column names, in the format that ParseColumns accepts.
func (list Columns) String() string { return strings.Join(list.Names(), ",") }

// A Field is one cell of the device list, with its column header, in a form suitable for programs and
// spreadsheets.
type Field struct {
	Header, Text string
	Number       bool // Text is a number in JSON syntax
}

// Fields returns the cells of a device's row: its name, endpoint and ID, followed by the cells of each
// column. A resource column has three cells: value, unit and time. The headers are the same for all
// devices.
func (list Columns) Fields(d *api.FoundDevice) []Field {
	fields := []Field{{Header: "name", Text: d.Name}, {Header: "endpoint", Text: d.Endpoint}, {Header: "id", Text: d.ID}}
	text := func(header, text string) { fields = append(fields, Field{Header: header, Text: text}) }
	moment := func(header string, t time.Time) {
		text(header, "")
		if !t.IsZero() {
			fields[len(fields)-1].Text = t.UTC().Format(time.RFC3339)
		}
	}
	number := func(header string, n *int64) {
		text(header, "")
		if n != nil {
			fields[len(fields)-1] = Field{header, strconv.FormatInt(*n, 10), true}
		}
	}
	for _, c := range list {
		switch c.Order {
		case search.ByState:
			text("state", d.State)
			moment("since", d.Since)
		case search.Next:
			moment("next", d.Next)
		case search.BySeen:
			moment("last heard", d.LastContact)
		case search.ByAlarms:
			number("open alarms", new(d.OpenAlarms()))
		case search.ByWaiting:
			number("waiting", &d.Waiting)
		case search.BySignal:
			number("signal dBm", d.Signal)
		case search.ByBattery:
			number("battery %", d.Battery)
		case search.ByAttribute:
			text(c.Name, c.Text(d))
		case search.ByValue:
			v := d.Values[c.Name]
			value, isNumber := ValueText(&v)
			fields = append(fields, Field{c.Name, value, isNumber})
			text(c.Name+" unit", v.Unit)
			moment(c.Name+" time", v.Time)
		default:
			text(strings.ToLower(cmp.Or(shortTitles[c.Order], c.Title)), c.Text(d))
		}
	}
	return fields
}

// shortTitles gives the headers that Fields uses instead of the titles of some columns.
var shortTitles = map[search.Order]string{search.ByCell: "cell", search.BySerial: "serial"}

// Text returns a device's value for a plain text column, such as the firmware version. It returns ""
// for all other columns.
func (c Column) Text(d *api.FoundDevice) string {
	switch c.Order {
	case search.ByFirmware:
		return d.Firmware
	case search.ByHardware:
		return d.Hardware
	case search.ByType:
		return d.Type
	case search.ByGroup:
		return strings.Join(d.Groups, ", ")
	case search.ByCell:
		return d.Cell
	case search.BySerial:
		return d.Serial
	case search.ByAttribute:
		return d.Attributes[c.Attribute]
	}
	return ""
}

// ValueText formats a resource value as plain text, and reports whether the text is a number. For an opaque
// value, it shows the server's best guess at what the bytes mean, because the device list is sorted by that
// guess. A multiple-instance resource is shown as "0=3300, 1=5000".
func ValueText(v *api.FoundValue) (text string, isNumber bool) {
	switch {
	case len(v.Instances) > 0:
		var parts []string
		for _, instance := range v.Instances {
			text, _ := ValueText(InstanceValue(v, instance))
			parts = append(parts, fmt.Sprint(instance.ID, "=", text))
		}
		text = strings.Join(parts, ", ")
	case v.Likely != "":
		text = v.Likely
	case json.Unmarshal(v.Value, &text) != nil:
		text = string(v.Value)
		return text, text != "" && text != "true" && text != "false"
	}
	if v.Cut {
		text += "…"
	}
	return text, false
}

// InstanceValue converts one instance of a multiple-instance resource to a standalone value, with the
// type and unit of the resource.
func InstanceValue(of *api.FoundValue, instance api.FoundInstance) *api.FoundValue {
	return &api.FoundValue{Type: of.Type, Unit: of.Unit, Value: instance.Value, Likely: instance.Likely, Cut: instance.Cut}
}
