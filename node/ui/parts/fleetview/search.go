package fleetview

import (
	"net/url"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// FewDevices is the size of a fleet below which lists hide their filters and groupings.
const FewDevices = 10

// CountParameter is the URL parameter that tells a page's event stream how many devices there were when the
// browser loaded the page.
const CountParameter = "devices"

// FindDevices reads one page of the devices that match the filter terms.
func FindDevices(v *web.Visit, typed, after string, size int) (f api.Found, err error) {
	return FindDevicesWith(v, nil, typed, after, size)
}

// FindDevicesWith is like FindDevices, but also requests the data for the given additional columns.
func FindDevicesWith(v *web.Visit, columns view.Columns, typed, after string, size int) (f api.Found, err error) {
	err = v.Get(platform.DevicesPath, columns.Query(typed, after, size), &f)
	return f, err
}

// CountDevices counts the devices that match a search, both in total and by state, type and so on.
func CountDevices(v *web.Visit, s search.Search) (c api.Census, err error) {
	err = v.Get(platform.DevicesPath+"/count", url.Values{"q": {s.String()}}, &c)
	return c, err
}

// WithoutKey returns a copy of a search without the terms that have the given key.
func WithoutKey(s search.Search, key search.Key) search.Search {
	s.Words = slices.DeleteFunc(slices.Clone(s.Words), func(w search.Word) bool { return w.Key == key })
	return s
}

// DescribeGaps returns a sentence for each part of the fleet that a response leaves out.
func DescribeGaps(g api.Gaps) (list []string) {
	if g.Counting > 0 {
		list = append(list, "Some devices are still being counted. The list will be complete in a moment.")
	}
	for _, m := range g.Missing {
		what := words.Count(int64(len(m.Shards)), "shard") + " did not respond, so some devices are missing here. "
		if m.Node != "" {
			what = "The devices of node " + m.Node + " are missing here. "
		}
		list = append(list, what+m.Reason)
	}
	return list
}

// MaxHits limits the devices that the search field suggests.
const MaxHits = 8

// IDByEndpoint returns the ID of the device with that endpoint name, or "" if there is none.
func IDByEndpoint(v *web.Visit, endpoint string) (string, error) {
	if endpoint == "" {
		return "", nil
	}
	id, err := v.API().DeviceID(v.Context(), endpoint)
	if web.IsNotFound(err) {
		return "", nil
	}
	return id, err
}
