package data

import (
	"maps"
	"net/url"
	"strings"

	"dormouse/node/api"
)

// exportLinks are the downloads of one kind of file, in both formats.
type exportLinks struct{ Name, CSV, Parquet string }

// exportsOf returns the downloads of the readings that a query of the API's export selects: first all values, and then
// their summaries.
func exportsOf(selection url.Values) (links []exportLinks) {
	for _, kind := range []struct{ name, every string }{
		{"All values", ""}, {"Hourly summaries", "hour"}, {"Daily summaries", "day"}, {"Monthly summaries", "month"},
	} {
		query := maps.Clone(selection)
		if kind.every != "" {
			query.Set("every", kind.every)
		}
		address := api.MeasurementExportPath + "?" + query.Encode()
		links = append(links, exportLinks{kind.name, address + "&format=csv", address + "&format=parquet"})
	}
	return links
}

// exportQueryOf converts the API's query for a chart of many devices into the query for an export of their readings. A
// chart that joins several instances becomes an export of the whole fragment.
func exportQueryOf(chart url.Values) url.Values {
	query := maps.Clone(chart)
	query.Del("unit")
	query.Del("withInstances")
	if !query.Has("q") {
		query.Set("q", "*")
	}
	name := chart.Get("series")
	if dot := strings.LastIndexByte(name, '.'); dot > 0 && chart.Get("withInstances") == "true" {
		query.Set("series", name[:dot])
	}
	return query
}
