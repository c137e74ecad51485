package ui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/devicedata/fleetseries"
	"dormouse/node/ui/words"
)

// linkedNote is a sentence with links that lead on.
type linkedNote struct {
	Text  string
	Links []choice // Value is the address
}

// emptyData says why there is no chart.
type emptyData struct {
	Title string
	linkedNote
}

// maxNarrowerFilters limits the filters that the page offers when it has too many devices.
const maxNarrowerFilters = 12

// tooManyDevices offers groups, types and kinds of hardware that are small enough for a chart.
func tooManyDevices(search filter.Search, all *backend.Census, q url.Values) *emptyData {
	empty := &emptyData{Title: "Choose fewer devices"}
	empty.Text = "The filter matches " + words.Count(all.Total, "device") + ", but a chart can show at most " + words.Number(fleetseries.MaxDevices) +
		". Narrow the filter, for example by group, type or name prefix."
	for _, key := range []filter.Key{filter.Group, filter.Type, filter.Hardware, filter.Firmware} {
		var links []choice
		for value, n := range all.By[key.String()] {
			word := (&filter.Search{Words: []filter.Word{{Key: key, Values: []filter.Value{{Text: value}}}}}).String()
			if n <= fleetseries.MaxDevices {
				links = append(links, choice{Name: word, Value: dataAddress(q, "q", strings.TrimSpace(search.String()+" "+word))})
			}
		}
		slices.SortFunc(links, func(a, b choice) int { return cmp.Compare(a.Name, b.Name) })
		empty.Links = append(empty.Links, links[:min(len(links), maxNarrowerFilters-len(empty.Links))]...)
	}
	return empty
}

// noSeries explains that the filter finds no device, or that its devices have measured nothing.
func noSeries(v *visit, search filter.Search, devices int, q url.Values) *emptyData {
	switch {
	case devices == 0 && len(search.Words) > 0:
		links := []choice{{Name: "See what each filter term matches", Value: devicesAddress(search.String())}, {Name: "All devices", Value: dataAddress(q, "q", "")}}
		return &emptyData{"No matching devices", linkedNote{"No device matches the filter.", links}}
	case devices == 0:
		return &emptyData{"No devices yet", linkedNote{"This page charts one measurement series for a group or a filtered set of devices, and lists the outliers.", []choice{{Name: "Connect a device", Value: Root}}}}
	}
	empty := &emptyData{Title: "No measurements yet"}
	empty.Text = "Values are stored as measurements only if their object is recorded. Open a device and choose “Record this” on its Objects tab, or add a device type."
	empty.Links = []choice{{Name: "Open a device", Value: devicesAddress(search.String())}}
	if v.can(access.ProtocolRead) {
		empty.Links = append(empty.Links, choice{Name: "Device types", Value: Root + "types"})
	}
	return empty
}

// noValues offers longer ranges for a chart that has nothing to draw.
func noValues(c *fleetseries.Chart, span timeRange, q url.Values) *emptyData {
	empty := &emptyData{Title: "No values in this time range"}
	empty.Text = "None of these devices measured " + c.Series + " in this time range."
	if len(c.OtherUnits) > 0 {
		empty.Text = "In this time range, these devices measured " + c.Series + " only in other units."
	}
	for _, r := range offeredRanges {
		if r.length > span.To.Sub(span.From) {
			empty.Links = append(empty.Links, choice{Name: "Last " + strings.TrimPrefix(r.words, "1 "), Value: dataAddress(q, "range", r.name, "from", "", "to", "", "zone", "")})
		}
	}
	empty.Links = empty.Links[max(0, len(empty.Links)-3):]
	return empty
}

func gapNotes(g backend.Gaps) (notes []linkedNote) {
	for _, text := range describeGaps(g) {
		notes = append(notes, linkedNote{Text: text})
	}
	return notes
}

// chartNotes says what a chart leaves out: shards that do not answer, and other units.
func chartNotes(c *fleetseries.Chart, q url.Values) []linkedNote {
	notes := gapNotes(c.Gaps)
	for _, other := range c.OtherUnits {
		n, unit := int64(other.Sensors), "in "+words.Unit(other.Unit)
		if other.Unit == fleetseries.NoUnit {
			unit = "without a unit"
		}
		notes = append(notes, linkedNote{
			Text:  words.Count(n, "sensor") + oneOrMany(n, " measures ", " measure ") + unit + oneOrMany(n, " and is", " and are") + " not shown, because a chart never mixes units.",
			Links: []choice{{Name: "Show values " + unit, Value: dataAddress(q, "unit", other.Unit)}},
		})
	}
	return notes
}

// maxNamedInstances limits the series that instanceNotes names.
const maxNamedInstances = 4

// instanceNotes names the series that may be further instances of the chosen one, and offers to draw
// them or to leave them out. The user decides, because PM_10 is named like an instance of PM.
func instanceNotes(list []fleetseries.SeriesCount, q url.Values) []linkedNote {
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
	text, them := strings.Join(names[:min(n, maxNamedInstances)], ", "), oneOrMany(n, "it", "them")
	if n > maxNamedInstances {
		text += " and " + words.Number(n-maxNamedInstances) + " more"
	}
	sensors := oneOrMany(n, "an additional sensor", "additional sensors")
	if joinsInstances(q) {
		return []linkedNote{{"The chart includes " + text + " as " + sensors + " for the same quantity.", []choice{{Name: "Leave " + them + " out", Value: dataAddress(q, "instances", "")}}}}
	}
	return []linkedNote{{"The chart does not include " + text + ", which may come from " + sensors + " for the same quantity.", []choice{{Name: "Include " + them, Value: dataAddress(q, "instances", "all")}}}}
}
