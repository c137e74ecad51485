// Package devicelist defines the columns of the device list, and reads all pages of that list from the
// API. The web page, its CSV export and the command line all use this package, so they show the same
// data.
package devicelist

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/words"
	"dormouse/internal/attributes"
	"dormouse/node/backend"
)

// A Column describes one property that the device list shows for each device. The device's name is
// always shown, and is not a Column.
type Column struct {
	Name      string // the name that users type, such as "battery" or a resource path
	Title     string // empty for a resource, whose name comes from the API
	Order     words.Order
	Resource  lwm2m.Path // for words.ByValue
	Attribute string     // for words.ByAttribute
}

// Standard lists the predefined columns, which are all columns other than resource values and attributes.
var Standard = []Column{
	{Name: "state", Title: "State", Order: words.ByState},
	{Name: "next", Title: "Check-ins in 24 h, and next", Order: words.Next},
	{Name: "seen", Title: "Last seen", Order: words.BySeen},
	{Name: "alarms", Title: "Open alarms", Order: words.ByAlarms},
	{Name: "waiting", Title: "Waiting", Order: words.ByWaiting},
	{Name: "signal", Title: "Signal", Order: words.BySignal},
	{Name: "battery", Title: "Battery", Order: words.ByBattery},
	{Name: "fw", Title: "Firmware", Order: words.ByFirmware},
	{Name: "hw", Title: "Hardware", Order: words.ByHardware},
	{Name: "type", Title: "Type", Order: words.ByType},
	{Name: "group", Title: "Group", Order: words.ByGroup},
	{Name: "cell", Title: "Radio cell", Order: words.ByCell},
	{Name: "serial", Title: "Serial number", Order: words.BySerial},
}

// MaxResources is the maximum number of columns that show resource values. The API can return one more
// value, which is reserved for the resource by which the list is sorted.
const MaxResources = backend.MaxFoundValues - 1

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
		s, err := words.Parse("sort:" + words.Quote(name))
		if err == nil && s.Sorted && (s.Order == words.Name || s.Order == words.ByEndpoint || s.Order == words.ByID) {
			continue
		}
		c, found := columnOf(&s)
		if err != nil || !found || s.Order.Descending() {
			return nil, fmt.Errorf("%.80q is not a valid column. The columns are %s, attributes such as attr.address, and resource paths such as /3303/0/5700", name, strings.ReplaceAll(Columns(Standard).String(), ",", ", "))
		}
		if slices.Contains(list, c) {
			continue
		}
		list = append(list, c)
		if c.Order == words.ByValue {
			resources++
		}
		if list.countAttributes() > attributes.MaxCount {
			return nil, fmt.Errorf("cannot add %q, because a list shows at most %d attributes", name, attributes.MaxCount)
		}
		if resources > MaxResources {
			return nil, fmt.Errorf("cannot add %q, because a list shows at most %d resources", name, MaxResources)
		}
	}
	return list, nil
}

func resourceColumn(path lwm2m.Path) Column {
	return Column{Name: path.String(), Order: words.ByValue, Resource: path}
}

// columnOf returns the column by which a search is sorted. found is false if no column corresponds to
// the sort order.
func columnOf(s *words.Search) (c Column, found bool) {
	if s.Order.Ascending() == words.ByValue {
		return resourceColumn(s.Resource), true
	}
	if s.Order.Ascending() == words.ByAttribute {
		return AttributeColumn(s.Attribute), true
	}
	i := slices.IndexFunc(Standard, func(c Column) bool { return c.Sorts(s) })
	return Standard[max(i, 0)], i >= 0
}

// Sorts reports whether the search s is sorted by this column, in either direction.
func (c Column) Sorts(s *words.Search) bool {
	return s.Sorted && s.Order.Ascending() == c.Order && s.Resource == c.Resource && s.Attribute == c.Attribute
}

// WithSearch returns the list extended by the columns that are relevant to the search s. It adds the column
// by which s is sorted, so that the order is visible. It also adds a column for each resource and attribute that s
// filters on, up to the limits for such columns.
func (list Columns) WithSearch(s *words.Search) Columns {
	if c, found := columnOf(s); found && !slices.Contains(list, c) {
		list = append(slices.Clone(list), c)
	}
	for _, path := range s.Resources() {
		resources := slices.DeleteFunc(slices.Clone(list), func(c Column) bool { return c.Order != words.ByValue })
		if c := resourceColumn(path); len(resources) < MaxResources && !slices.Contains(list, c) {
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
func (list Columns) Fields(d *backend.FoundDevice) []Field {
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
		case words.ByState:
			text("state", d.State)
			moment("since", d.Since)
		case words.Next:
			moment("next", d.Next)
		case words.BySeen:
			moment("last heard", d.LastContact)
		case words.ByAlarms:
			number("open alarms", new(d.OpenAlarms()))
		case words.ByWaiting:
			number("waiting", &d.Waiting)
		case words.BySignal:
			number("signal dBm", d.Signal)
		case words.ByBattery:
			number("battery %", d.Battery)
		case words.ByAttribute:
			text(c.Name, c.Text(d))
		case words.ByValue:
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
var shortTitles = map[words.Order]string{words.ByCell: "cell", words.BySerial: "serial"}

// Text returns a device's value for a plain text column, such as the firmware version. It returns ""
// for all other columns.
func (c Column) Text(d *backend.FoundDevice) string {
	switch c.Order {
	case words.ByFirmware:
		return d.Firmware
	case words.ByHardware:
		return d.Hardware
	case words.ByType:
		return d.Type
	case words.ByGroup:
		return strings.Join(d.Groups, ", ")
	case words.ByCell:
		return d.Cell
	case words.BySerial:
		return d.Serial
	case words.ByAttribute:
		return d.Attributes[c.Attribute]
	}
	return ""
}

// ValueText formats a resource value as plain text, and reports whether the text is a number. For an opaque
// value, it shows the server's best guess at what the bytes mean, because the device list is sorted by that
// guess. A multiple-instance resource is shown as "0=3300, 1=5000".
func ValueText(v *backend.FoundValue) (text string, isNumber bool) {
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
func InstanceValue(of *backend.FoundValue, instance backend.FoundInstance) *backend.FoundValue {
	return &backend.FoundValue{Type: of.Type, Unit: of.Unit, Value: instance.Value, Likely: instance.Likely, Cut: instance.Cut}
}
