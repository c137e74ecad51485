package ui

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	filter "dormouse/codec/words"
	"dormouse/internal/util/timing"
	"dormouse/node/internal/devicedata/fleetseries"
	"dormouse/node/ui/words"
)

// dataNeeds are the permissions for a chart of many devices.
const dataNeeds = access.InventoryRead | access.DataRead

func init() {
	pages["data"] = page{show: showData}
	mainMenu.add(menuItem{order: 27, name: "Data", address: "data", needs: dataNeeds, icon: "chart", section: "data", keywords: "chart measurements outliers"})
}

// dataParameters are those parameters of the page that choose what is drawn, apart from the time.
var dataParameters = []string{"q", "series", "unit", "instances"}

// dataPage shows one series over the devices of a filter.
type dataPage struct {
	Sentence string
	Filter   filterField
	Series   []choice
	Devices  string       // link to the list of these devices
	Notes    []linkedNote // on what the chart leaves out
	Empty    *emptyData   // why there is no chart
	Chart    *fleetChart

	Span           timeRange
	Ranges         []rangeLink // nil until a series is chosen
	From, To       string      // formatted for a date field
	Earlier, Later string
	Zone           string
	Kept           []choice // hidden fields of the forms that change the time
	KeptTime       []choice // hidden fields of the form that changes series and filter
	CSV, Excel     string
	Reload         string // URL to reload, set when the chart has another number of lines
}

// dataAddress returns the URL of the page for a query, with some parameters replaced. They are
// pairs of name and value, and an empty value removes its parameter.
func dataAddress(q url.Values, pairs ...string) string {
	changed := url.Values{}
	for _, name := range append([]string{"range", "from", "to", "zone"}, dataParameters...) {
		changed.Set(name, q.Get(name))
	}
	for i := 0; i < len(pairs); i += 2 {
		changed.Set(pairs[i], pairs[i+1])
	}
	maps.DeleteFunc(changed, func(_ string, values []string) bool { return values[0] == "" })
	return withQuery(Root+"data", changed)
}

// compareAddress returns the URL of the chart of a series over all devices. A range that ends now
// becomes the shortest offered one that includes it.
func compareAddress(series string, span timeRange) string {
	if !span.Open {
		return dataAddress(nil, "series", series, "from", span.From.UTC().Format(time.RFC3339), "to", span.To.UTC().Format(time.RFC3339))
	}
	i := 0
	for i < len(offeredRanges)-1 && offeredRanges[i].length < span.To.Sub(span.From) {
		i++
	}
	return dataAddress(nil, "series", series, "range", offeredRanges[i].name)
}

// showData draws the chart that the URL describes. Without a series it takes the most frequent one.
func showData(v *visit) (view, error) {
	if live := streamOf(v.Request); live != nil {
		if !live.isDue(minChartPause) {
			return view{template: "no-live-parts"}, nil
		}
		defer live.restAfter(time.Now(), minChartPause)
	}
	q := v.URL.Query()
	search, err := filter.Parse(q.Get("q"))
	if err != nil {
		return view{}, &pageError{Status: http.StatusBadRequest, Message: filterBounds}
	}
	p := &dataPage{Sentence: "Data of many devices", Filter: newFilterField(q.Get("q"), search.Unknown), Devices: devicesAddress(q.Get("q")), Zone: zoneOf(v.clock).String()}
	for i := range p.Filter.Wrong {
		if w := &p.Filter.Wrong[i]; w.Instead != "" {
			corrected, _ := url.Parse(w.Address) // devicesAddress made it
			w.Address = dataAddress(q, "q", corrected.Query().Get("q"))
		}
	}
	search.Unknown = nil // the field marks them, and they change nothing
	if p.Span, err = parseDataRange(q, v.clock); err != nil {
		v.formError = asPageError(err)
	}
	if q.Get("range") != "" {
		q.Set("range", p.Span.Range)
	}
	p.KeptTime = hiddenFields(q, "range", "from", "to", "zone")
	if err := p.load(v, search, q); err != nil {
		fault := asPageError(err)
		if fault.Status == http.StatusForbidden {
			return view{}, err
		}
		v.formError = fault // the fields stay, so that the user can ask for less
	}
	_, v.query, _ = strings.Cut(dataAddress(q), "?") // a saved view names its series and its range
	lines := int64(0)
	if p.Chart != nil {
		lines = int64(len(p.Chart.Lines))
	}
	if v.valueAtLoad("lines", lines) != lines && v.formError == nil {
		p.Reload = dataAddress(q)
	}
	return view{template: "data", title: p.Sentence, section: "data", data: p}, nil
}

// minChartPause is the shortest time between two refreshes of a chart by its stream.
const minChartPause = 5 * time.Second

// parseDataRange is parseTimeRange with a day as the default. It refuses a range that it does not
// know.
func parseDataRange(q url.Values, c words.Clock) (timeRange, error) {
	name := cmp.Or(q.Get("range"), "1d")
	if name == fitRange {
		name = "1d" // loadChart narrows it
	}
	span, _, err := parseTimeRange(url.Values{"range": {name}, "from": {q.Get("from")}, "to": {q.Get("to")}, "zone": {q.Get("zone")}}, c)
	switch {
	case err != nil:
	case span.Range != name:
		err = invalidInput("%.40q is not a valid time range. Choose one of the ranges below.", name)
	case q.Get("to") != "" && q.Get("from") == "":
		err = invalidInput("A time range with an end time must also have a start time.")
	}
	if q.Get("range") == fitRange {
		span.Range = fitRange
	}
	return span, err
}

func hiddenFields(q url.Values, names ...string) (fields []choice) {
	for _, name := range names {
		if q.Get(name) != "" {
			fields = append(fields, choice{Name: name, Value: q.Get(name)})
		}
	}
	return fields
}

// load reads the devices' series and the chart. It sets the series in q if that names none.
func (p *dataPage) load(v *visit, search filter.Search, q url.Values) error {
	p.Series = seriesOptions(nil, q.Get("series"))
	census, err := v.countDevices(search)
	if err != nil {
		return err
	}
	p.Filter.Complete = filterSuggestions(search, census)
	if census.Total > fleetseries.MaxDevices {
		p.Empty = tooManyDevices(search, &census, q)
		return nil
	}
	var list fleetseries.SeriesList
	if err := v.get(fleetseries.SeriesPath, url.Values{"q": {search.String()}}, &list); err != nil {
		return err
	}
	p.Series = seriesOptions(list.Series, q.Get("series"))
	if len(list.Series) == 0 {
		p.Empty, p.Notes = noSeries(v, search, list.Devices, q), gapNotes(list.Gaps)
		return nil
	}
	q.Set("series", p.Series[slices.IndexFunc(p.Series, func(o choice) bool { return o.Chosen })].Value)
	c, err := v.loadChart(search, q, &p.Span)
	q.Set("range", p.Span.Range)
	p.addTimeControls(q, chartQuery(search, q, p.Span, v.clock), v.clock)
	if err != nil {
		return err
	}
	p.Sentence, p.Notes = chartHeadline(&c, search), append(chartNotes(&c, q), instanceNotes(list.Series, q)...)
	if list.Truncated {
		p.Notes = append(p.Notes, linkedNote{Text: "These devices have more series than the list can show. Narrow the filter to see the other series."})
	}
	if p.Chart = newFleetChart(&c, p.Span, v.clock); p.Chart == nil {
		p.Empty = noValues(&c, p.Span, q)
	}
	return nil
}

// loadChart reads the chart for the parameters of the page. Unless they name a time, it narrows the
// span to the values, if these leave a quarter of it empty.
func (v *visit) loadChart(search filter.Search, q url.Values, span *timeRange) (fleetseries.Chart, error) {
	fit := q.Get("from") == "" && cmp.Or(q.Get("range"), fitRange) == fitRange
	// It narrows twice at most, because a bucket tells the time of its first value only roughly.
	for narrowed := 0; ; narrowed++ {
		var c fleetseries.Chart
		err := v.get(fleetseries.ChartPath, chartQuery(search, q, *span, v.clock), &c)
		if err != nil || !fit || narrowed == 2 || len(c.Rows) == 0 {
			return c, err
		}
		narrow := fitted(timing.Min(c.Rows[0].Time, v.clock.Now), v.clock.Now)
		if narrow.From.Sub(span.From) < span.To.Sub(span.From)/4 {
			return c, nil
		}
		*span = narrow
	}
}

// joinsInstances reports whether the user has chosen to draw T_1 and its like together with T.
func joinsInstances(q url.Values) bool { return q.Get("instances") == "all" }

// chartQuery returns the query to the API for the parameters of the page.
func chartQuery(search filter.Search, q url.Values, span timeRange, c words.Clock) url.Values {
	return nonEmptyQuery(
		"q", search.String(), "series", q.Get("series"), "unit", q.Get("unit"), "withInstances", strconv.FormatBool(joinsInstances(q)),
		"timeZone", zoneOf(c).String(), "dateFrom", span.From.UTC().Format(time.RFC3339Nano), "dateTo", span.To.UTC().Format(time.RFC3339Nano),
	)
}

// addTimeControls fills in the links and forms that change the time, and the downloads.
func (p *dataPage) addTimeControls(q, apiQuery url.Values, c words.Clock) {
	p.Ranges, p.Kept = rangeLinksWithFit(q, p.Span, p.Span.Range == fitRange && !q.Has("from")), hiddenFields(q, append([]string{"range"}, dataParameters...)...)
	p.From, p.To = p.Span.formValue(p.Span.From, zoneOf(c)), p.Span.formValue(p.Span.To, zoneOf(c))
	p.Earlier, p.Later = p.Span.shiftedQuery(-1, q), p.Span.shiftedQuery(1, q)
	file := fleetseries.ChartPath + "?" + apiQuery.Encode()
	p.CSV, p.Excel = file+"&format=csv", file+"&format=xlsx"
}

// seriesOptions returns the options for a list of series, and selects one: the chosen series, or
// else the first. The signal comes last, because nearly all devices have it. A series of a further
// instance follows the series of the first one.
func seriesOptions(list []fleetseries.SeriesCount, chosen string) (options []choice) {
	isInstance := func(name string) bool {
		return slices.ContainsFunc(list, func(first fleetseries.SeriesCount) bool { return fleetseries.IsInstanceOf(name, first.Series) })
	}
	rank := map[string]int{signalSeries: 2}
	for _, s := range list {
		if isInstance(s.Series) {
			rank[s.Series] = 1
		}
	}
	sorted := slices.Clone(list)
	slices.SortStableFunc(sorted, func(a, b fleetseries.SeriesCount) int { return rank[a.Series] - rank[b.Series] })
	if chosen == "" && len(sorted) > 0 {
		chosen = sorted[0].Series
	}
	if chosen != "" && !slices.ContainsFunc(sorted, func(s fleetseries.SeriesCount) bool { return s.Series == chosen }) {
		sorted = append(sorted, fleetseries.SeriesCount{Series: chosen})
	}
	for _, s := range sorted {
		options = append(options, choice{s.Series, seriesTitle(s.Series) + " (" + s.Series + ")", s.Series == chosen})
	}
	return options
}
