package data

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// emptyData says why there is no chart.
type emptyData struct {
	Title string
	fleetview.LinkedNote
}

// maxNarrowerFilters limits the filters that the page offers when it has too many devices.
const maxNarrowerFilters = 12

// tooManyDevices suggests filters by group, type, hardware or firmware that match few enough devices for a chart.
func tooManyDevices(parsed search.Search, all *api.Census, q url.Values) *emptyData {
	empty := &emptyData{Title: "Choose fewer devices"}
	empty.Text = "The filter matches " + words.Count(all.Total, "device") + ", but a chart can show at most " +
		words.Number(fleetseries.MaxDevices) +
		". Narrow the filter, for example by group, type or name prefix."
	for _, key := range []search.Key{search.Group, search.Type, search.Hardware, search.Firmware} {
		var links []web.Choice
		for value, n := range all.By[key.String()] {
			word := (&search.Search{Words: []search.Word{{Key: key, Values: []search.Value{{Text: value}}}}}).String()
			if n <= fleetseries.MaxDevices {
				links = append(links, web.Choice{
					Name: word, Value: web.DataURL(q, "q", strings.TrimSpace(parsed.String()+" "+word)),
				})
			}
		}
		slices.SortFunc(links, func(a, b web.Choice) int { return cmp.Compare(a.Name, b.Name) })
		empty.Links = append(empty.Links, links[:min(len(links), maxNarrowerFilters-len(empty.Links))]...)
	}
	return empty
}

// noSeries explains that the filter finds no device, or that its devices have measured nothing.
func noSeries(v *web.Visit, search search.Search, devices int, q url.Values) *emptyData {
	switch {
	case devices == 0 && len(search.Words) > 0:
		links := []web.Choice{
			{Name: "See what each filter term matches", Value: web.DevicesURL(search.String())},
			{Name: "All devices", Value: web.DataURL(q, "q", "")},
		}
		return &emptyData{
			"No matching devices", fleetview.LinkedNote{Text: "No device matches the filter.", Links: links},
		}
	case devices == 0:
		return &emptyData{
			"No devices yet",
			fleetview.LinkedNote{
				Text: "This page charts one measurement series for a group or a filtered set of devices, and lists " +
					"the outliers.",
				Links: []web.Choice{{Name: "Connect a device", Value: web.Root}},
			},
		}
	}
	empty := &emptyData{Title: "No measurements yet"}
	empty.Text = "Values are stored as measurements only if their object is recorded. " +
		"Open a device and choose “Record this” on its Objects tab, or add a device type."
	empty.Links = []web.Choice{{Name: "Open a device", Value: web.DevicesURL(search.String())}}
	if v.Can(access.ProtocolRead) {
		empty.Links = append(empty.Links, web.Choice{Name: "Device types", Value: web.Root + "types"})
	}
	return empty
}

// noValues offers longer ranges for a chart that has nothing to draw.
func noValues(c *fleetseries.Chart, span web.TimeRange, q url.Values) *emptyData {
	empty := &emptyData{Title: "No values in this time range"}
	empty.Text = "None of these devices measured “" + fleetview.SeriesTitle(c.Series) + "” in this time range."
	if len(c.OtherUnits) > 0 {
		empty.Text = "In this time range, these devices measured “" + fleetview.SeriesTitle(c.Series) + "” only in other units."
	}
	for _, r := range web.OfferedRanges {
		if r.Length > span.To.Sub(span.From) {
			empty.Links = append(empty.Links, web.Choice{
				Name:  "Last " + strings.TrimPrefix(r.Words, "1 "),
				Value: web.DataURL(q, "range", r.Name, "from", "", "to", "", "zone", ""),
			})
		}
	}
	empty.Links = empty.Links[max(0, len(empty.Links)-3):]
	return empty
}

// maxNamedInstances limits the series that instanceNotes names.
const maxNamedInstances = 4

// instanceNotes names the series that may be additional instances of the chosen series, and offers to include or
// exclude them. The user has to decide, because names are ambiguous: PM_10 looks like instance 10 of PM.
func instanceNotes(list []fleetseries.SeriesCount, q url.Values) []fleetview.LinkedNote {
	var names []string
	for _, s := range list {
		if fleetseries.IsInstanceOf(s.Series, q.Get("series")) {
			names = append(names, s.Series)
		}
	}
	n := int64(len(names))
	if n == 0 {
		return nil
	}
	text := strings.Join(names[:min(n, maxNamedInstances)], ", ")
	them := human.OneOrMany(n, "it", "them")
	if n > maxNamedInstances {
		text += " and " + words.Number(n-maxNamedInstances) + " more"
	}
	sensors := human.OneOrMany(n, "an additional sensor", "additional sensors")
	if fleetview.JoinsInstances(q) {
		return []fleetview.LinkedNote{
			{
				Text:  "The chart includes " + text + " as " + sensors + " for the same quantity.",
				Links: []web.Choice{{Name: "Leave " + them + " out", Value: web.DataURL(q, "instances", "")}},
			},
		}
	}
	return []fleetview.LinkedNote{
		{
			Text: "The chart does not include " + text + ", which may come from " + sensors +
				" for the same quantity.",
			Links: []web.Choice{{Name: "Include " + them, Value: web.DataURL(q, "instances", "all")}},
		},
	}
}
