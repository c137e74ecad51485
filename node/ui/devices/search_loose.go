package devices

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// looseMatcher returns the matcher for the plain terms of a search. It returns nil if there are none, or if the
// search is invalid.
func looseMatcher(v *web.Visit, typed string) *searchindex.LooseMatcher {
	search, err := search.Parse(typed)
	if err != nil || len(search.Unknown) > 0 {
		return nil
	}
	m, _ := searchindex.SplitLoose(search)
	return m
}

// addLooseMatches adds one page of the devices that have the typed text anywhere, with the best matches first. Each row
// shows the serial number and the attributes in which the text was found.
func (p *searchPage) addLooseMatches(v *web.Visit, m *searchindex.LooseMatcher, size int) (found api.Found, err error) {
	err = v.Get(platform.DevicesPath, web.NonEmptyQuery("q", p.Typed, "loose", "true", "withAttributes", "true",
		"pageSize", strconv.Itoa(size), "cursor", v.URL.Query().Get("after")), &found)
	preferInService(found.Devices)
	for i := range found.Devices {
		d := &found.Devices[i]
		row := fleetview.NewDeviceRow(d, v.Clock)
		if d.Serial != "" && d.Serial != d.Endpoint && m.OccursIn(d.Serial) {
			row.Matched = append(row.Matched, "Serial number "+d.Serial)
		}
		for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
			if m.OccursIn(d.Attributes[name]) {
				row.Matched = append(row.Matched, d.Attributes[name])
			}
		}
		p.Rows = append(p.Rows, row)
	}
	p.Missing = fleetview.DescribeGaps(found.Gaps)
	p.Counting = found.Counting > 0
	return found, err
}

// preferInService moves a device before the replaced ones that have its name and directly precede it.
func preferInService(devices []api.FoundDevice) {
	for i := len(devices) - 1; i > 0; i-- {
		a, b := &devices[i-1], &devices[i]
		if a.Name == b.Name && !a.ReplacedAt.IsZero() && b.ReplacedAt.IsZero() {
			*a, *b = *b, *a
		}
	}
}

// maxDevicesToList is the size of the largest fleet in which Enter opens the device list for a plain text. That list
// scans all devices up to five more times, which would take more than a second in a larger fleet.
const maxDevicesToList = 250_000

// showMatches responds to the Enter key. It opens the device list if that shows all suggested devices, and does so
// quickly. Otherwise it lists the matches, or opens the only device that matches a single word. Several words can
// match by accident: a house number may be found in the serial number of a neighbour.
func showMatches(v *web.Visit, typed string) (web.View, error) {
	toList := web.View{Redirect: web.DevicesURL(typed)}
	m := looseMatcher(v, typed)
	if m == nil {
		return toList, nil
	}
	p := searchPage{Typed: typed}
	found, err := p.addLooseMatches(v, m, web.PageSize)
	if err != nil {
		return toList, err
	}
	p.Pages = findPages(v, typed)
	if found.Count.Total == 0 && len(p.Pages) > 0 {
		p.Sentence = words.Count(int64(len(p.Pages)), "page") + " found for “" + typed + "”"
		return web.View{Template: "search-matches", Title: p.Sentence, Section: "devices", Data: p}, nil
	}
	total, listed := found.Count.Total, countInDeviceList(typed, found.Devices)
	opensList := false
	if found.None() && listed == int64(len(found.Devices)) {
		opensList, err = listShowsAllQuickly(v, typed, &found)
	}
	switch {
	case err != nil || opensList:
		return toList, err
	case found.None() && total == 1 && len(p.Rows) == 1 && len(strings.Fields(typed)) == 1:
		return web.View{Redirect: web.DeviceURL(p.Rows[0].ID, "")}, nil
	case listed > 0:
		p.List = web.Link{Name: "Use the text as a filter", Address: toList.Redirect}
	}
	if found.Cursor != "" {
		p.Next = v.AddressWith("after", found.Cursor)
	}
	p.Sentence = words.Count(total, "device") + human.OneOrMany(total, " matches", " match") + " “" + typed + "”"
	return web.View{Template: "search-matches", Title: p.Sentence, Section: "devices", Data: p}, nil
}

// countInDeviceList returns how many of the devices the device list shows for a text. If no name matches, that list
// looks for the text in the attributes.
func countInDeviceList(typed string, devices []api.FoundDevice) int64 {
	byName, _ := search.Parse(typed) // the API has accepted this text
	byName.Words = slices.DeleteFunc(byName.Words, func(w search.Word) bool { return w.Key != search.Free })
	byAttribute, _ := byName.InAttributes()
	return cmp.Or(countMatching(byName, devices), countMatching(byAttribute, devices))
}

// listShowsAllQuickly reports whether the fleet is small enough for the device list, and whether that list, which has
// all matches of this page, also has those of the other pages.
func listShowsAllQuickly(v *web.Visit, typed string, matches *api.Found) (bool, error) {
	var fleet api.Found // a loose search needs only the tables that are already loaded
	switch err := v.Get(platform.DevicesPath, web.NonEmptyQuery("q", "*", "loose", "true", "pageSize", "1"), &fleet); {
	case err != nil || fleet.Count.Total > maxDevicesToList:
		return false, err
	case matches.Count.Total == int64(len(matches.Devices)):
		return true, nil
	}
	listed, err := fleetview.FindDevices(v, typed, "", 1)
	return listed.Count.Total >= matches.Count.Total, err
}

// countMatching counts the devices that match a search by names or attributes.
func countMatching(s search.Search, devices []api.FoundDevice) (n int64) {
	for i := range devices {
		d := &devices[i]
		texts := search.Device{Name: d.Name, Endpoint: d.Endpoint, Serial: d.Serial, Attributes: attributes.Read(attributes.Encode(d.Attributes))}
		if s.Match(&texts, nil, time.Time{}) {
			n++
		}
	}
	return n
}
