package deviceview

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/devicechange"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// DescribeSource says how the devices of a bulk operation were selected, with a link if there is a page
// for that.
func DescribeSource(v *web.Visit, b *platform.BulkOperation) web.Link {
	switch {
	case b.Filter == platform.AllDevices:
		return web.Link{Name: "all devices", Address: web.DevicesURL("")}
	case b.Filter != "":
		return web.Link{Name: fleetview.NameGroups(v, b.Filter), Address: web.DevicesURL(b.Filter)}
	case b.FailedParent != 0:
		return web.Link{
			Name:    fmt.Sprint("the devices that failed in bulk operation ", b.FailedParent),
			Address: web.BulkURL(b.FailedParent),
		}
	case b.Replaces != 0:
		return web.Link{
			Name: fmt.Sprint("the remaining devices of bulk operation ", b.Replaces), Address: web.BulkURL(b.Replaces),
		}
	case b.Group != "":
		var group platform.Source
		// the group may have been deleted
		_ = v.Get(platform.ObjectsPath+"/"+b.Group, url.Values{"withChildren": {"false"}}, &group)
		return web.Link{Name: "the group " + cmp.Or(group.Name, b.Group)}
	}
	return web.Link{Name: "selected individually"}
}

// MaxNamed is how many selected devices the form shows by name.
const MaxNamed = 8

// ParseFilter returns the search filter of the URL parameter "q" in the form that the API accepts. It returns
// an error if a part of the filter is not understood.
func ParseFilter(v *web.Visit) (string, error) {
	typed := v.URL.Query().Get("q")
	parsed, err := search.ParseStrict(typed)
	if err != nil && !errors.Is(err, search.ErrBounds) {
		err = web.InvalidInput("Correct the filter first. %s", err)
	}
	parsed = parsed.Unsorted()
	if _, invalid := search.ParseStrict(parsed.String()); invalid != nil { // a text such as "or" needs its quotes
		return typed, err
	}
	return cmp.Or(parsed.String(), platform.AllDevices), err
}

// Selection holds the devices that a form applies to: those that were ticked in the device list,
// or else all that match the list's filter.
type Selection struct {
	Filter   string
	List     string     // address of the list that the selection came from
	Devices  []web.Link // the first selected devices
	More     string     // number of selected devices beyond those in Devices
	Missing  []string   // notes on devices that the selection leaves out
	Warnings []string   // about the doubtful terms of the filter
	Spared   int64      // the number of devices that the filter leaves out because one of their facts is unknown
	Count    int64
	IDs      []string // IDs of the first selected devices
}

// Read counts the selected devices and reads the names of the first few. If the devices are selected by a
// filter, it stores at most limit IDs.
func (p *Selection) Read(v *web.Visit, limit int) (err error) {
	params := v.URL.Query()
	p.List = web.DevicesURL(params.Get("q"))
	if params.Has("device") {
		err = p.readTicked(v, params["device"])
	} else {
		err = p.readFiltered(v, limit)
	}
	slices.SortStableFunc(p.Devices, func(a, b web.Link) int { return cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name)) })
	p.Devices = p.Devices[:min(len(p.Devices), MaxNamed)]
	if more := p.Count - int64(len(p.Devices)); more > 0 {
		p.More = words.Number(more)
	}
	return err
}

// readTicked adds the devices that were ticked in the list, and skips those that have since been deleted.
func (p *Selection) readTicked(v *web.Visit, ticked []string) error {
	if len(ticked) > MaxSelectedDevices {
		return web.InvalidInput("You can select at most %d devices individually. "+
			"To include more devices, use a search filter.", MaxSelectedDevices)
	}
	devices, err := LoadDevices(v, ticked)
	if err != nil {
		return err
	}
	for _, id := range ticked {
		if d := devices[id]; d != nil {
			p.add(id, d.Label(d.Name))
		}
	}
	p.Count = int64(len(p.IDs))
	return nil
}

func (p *Selection) readFiltered(v *web.Visit, limit int) (err error) {
	p.Filter, err = ParseFilter(v)
	if err != nil {
		return err
	}
	p.Filter = fleetview.NameGroups(v, p.Filter)
	var found api.Found
	query := url.Values{"q": {v.URL.Query().Get("q")}, "pageSize": {strconv.Itoa(limit)}, "strict": {"true"}}
	query.Set(fleetview.IncludeUnknown, strconv.FormatBool(fleetview.IncludesUnknown(v)))
	err = v.Get(platform.DevicesPath, query, &found)
	p.Spared = found.Spared
	p.Count = found.Count.Total
	p.Warnings = found.Warnings
	p.Missing = fleetview.DescribeGaps(found.Gaps)
	for _, d := range found.Devices {
		if !d.ReplacedAt.IsZero() {
			d.Name += replacedMark
		}
		p.add(d.ID, d.Name)
	}
	return err
}

func (p *Selection) add(id, name string) {
	p.IDs = append(p.IDs, id)
	p.Devices = append(p.Devices, web.Link{Name: name, Address: web.DeviceURL(id, "")})
}

// FilterField describes the field in which a form asks for a search filter.
var FilterField = web.Input{
	Label: "Which devices", Type: "selection", Placeholder: "all devices",
	Hint: "Choose groups, models or attributes, or type a filter such as group:North fw:<4.2.1. Leave empty for all devices.",
}

// MaxSelectedDevices limits the devices that a form names individually.
const MaxSelectedDevices = devicechange.MaxListed
