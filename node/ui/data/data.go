package data

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// dataPage shows one measurement series for all devices that match a filter.
type dataPage struct {
	Sentence string
	Filter   fleetview.FilterField
	Series   []web.Choice
	Devices  string                 // link to the list of these devices
	Notes    []fleetview.LinkedNote // notes on what the chart omits
	Empty    *emptyData             // why there is no chart
	Chart    *fleetview.Chart

	Span           web.TimeRange
	Ranges         []web.RangeLink // nil until a series is chosen
	From, To       string          // formatted for a date field
	Earlier, Later string
	Zone           string
	Kept           []web.Choice // hidden fields of the forms that change the time
	KeptTime       []web.Choice // hidden fields of the form that changes series and filter
	CSV, Excel     string
	Exports        []exportLinks
	CanImport      bool
	Reload         string // URL to reload, set if the number of lines has changed since the page was loaded
}

// compareAddress returns the URL of the chart that shows a series for all devices. A range that ends now is
// replaced by the shortest predefined range that covers it.
func compareAddress(series string, span web.TimeRange) string {
	if !span.Open {
		return web.DataURL(nil, "series", series,
			"from", span.From.UTC().Format(time.RFC3339), "to", span.To.UTC().Format(time.RFC3339))
	}
	i := 0
	for i < len(web.OfferedRanges)-1 && web.OfferedRanges[i].Length < span.To.Sub(span.From) {
		i++
	}
	return web.DataURL(nil, "series", series, "range", web.OfferedRanges[i].Name)
}

// showData draws the chart that the URL describes. If the URL names no series, it selects the most common one.
func showData(v *web.Visit) (web.View, error) {
	if live := web.StreamOf(v.Request); live != nil {
		if !live.IsDue(minChartPause) {
			return web.View{Template: "no-live-parts"}, nil
		}
		defer live.RestAfter(time.Now(), minChartPause)
	}
	q := v.URL.Query()
	search, err := search.Parse(q.Get("q"))
	if err != nil {
		return web.View{}, web.NewError(http.StatusBadRequest, fleetview.FilterLimitsMessage)
	}
	p := &dataPage{
		Sentence: "Data of many devices", Filter: fleetview.LoadFilterField(v, q.Get("q"), search),
		Devices: web.DevicesURL(q.Get("q")), Zone: web.ZoneOf(v.Clock).String(), CanImport: v.Can(importPermissions),
	}
	for i := range p.Filter.Wrong {
		if w := &p.Filter.Wrong[i]; w.Instead != "" {
			corrected, _ := url.Parse(w.Address) // web.DevicesURL returns valid URLs
			w.Address = web.DataURL(q, "q", corrected.Query().Get("q"))
		}
	}
	search.Unknown = nil // unknown terms are highlighted in the filter field and otherwise ignored
	if p.Span, err = parseDataRange(q, v.Clock); err != nil {
		v.FormError = web.AsError(err)
	}
	if q.Get("range") != "" {
		q.Set("range", p.Span.Range)
	}
	p.KeptTime = web.HiddenFields(q, "range", "from", "to", "zone")
	if err := p.load(v, search, q); err != nil {
		fault := web.AsError(err)
		if fault.Status == http.StatusForbidden {
			return web.View{}, err
		}
		v.FormError = fault // keep the form, so that the user can narrow the request
	}
	_, v.Query, _ = strings.Cut(web.DataURL(q), "?") // a saved view names its series and its range
	lines := int64(0)
	if p.Chart != nil {
		lines = int64(len(p.Chart.Lines))
	}
	if v.ValueAtLoad("lines", lines) != lines && v.FormError == nil {
		p.Reload = web.DataURL(q)
	}
	return web.View{Template: "data", Title: p.Sentence, Section: "data", Data: p}, nil
}

// minChartPause is the minimum time between two live updates of a chart.
const minChartPause = 5 * time.Second

// parseDataRange is like web.ParseTimeRange, but defaults to one day and rejects unknown range names.
func parseDataRange(q url.Values, c words.Clock) (web.TimeRange, error) {
	name := cmp.Or(q.Get("range"), "1d")
	if name == web.FitRange {
		name = "1d" // fleetview.LoadChart narrows the range to fit the values
	}
	span, _, err := web.ParseTimeRange(url.Values{
		"range": {name}, "from": {q.Get("from")}, "to": {q.Get("to")}, "zone": {q.Get("zone")},
	}, c)
	switch {
	case err != nil:
	case span.Range != name:
		err = web.InvalidInput("%.40q is not a valid time range. Choose one of the ranges below.", name)
	case q.Get("to") != "" && q.Get("from") == "":
		err = web.InvalidInput("A time range with an end time must also have a start time.")
	}
	if q.Get("range") == web.FitRange {
		span.Range = web.FitRange
	}
	return span, err
}

// load loads the list of the devices' series, and the chart. If q names no series, load stores the selected one in
// q.
func (p *dataPage) load(v *web.Visit, search search.Search, q url.Values) error {
	p.Series = seriesOptions(nil, q.Get("series"))
	census, err := fleetview.CountDevices(v, search)
	if err != nil {
		return err
	}
	p.Filter.Complete = fleetview.FilterSuggestions(search, census)
	if census.Total > fleetseries.MaxDevices {
		p.Empty = tooManyDevices(search, &census, q)
		return nil
	}
	var list fleetseries.SeriesList
	if err := v.Get(fleetseries.SeriesPath, url.Values{"q": {search.String()}}, &list); err != nil {
		return err
	}
	p.Series = seriesOptions(list.Series, q.Get("series"))
	if len(list.Series) == 0 {
		p.Empty = noSeries(v, search, list.Devices, q)
		p.Notes = fleetview.GapNotes(list.Gaps)
		return nil
	}
	q.Set("series", p.Series[slices.IndexFunc(p.Series, func(o web.Choice) bool { return o.Chosen })].Value)
	c, err := fleetview.LoadChart(v, search, q, &p.Span)
	q.Set("range", p.Span.Range)
	p.addTimeControls(q, fleetview.ChartQuery(search, q, p.Span, v.Clock), v.Clock)
	if err != nil {
		return err
	}
	p.Sentence = fleetview.ChartHeadline(&c, fleetview.WithGroupName(v, search))
	p.Notes = append(fleetview.ChartNotes(&c, q), instanceNotes(list.Series, q)...)
	if list.Truncated {
		p.Notes = append(p.Notes, fleetview.LinkedNote{
			Text: "These devices have more series than the list can show. Narrow the filter to see the other series.",
		})
	}
	p.Chart = fleetview.NewChart(&c, p.Span, v.Clock)
	if p.Chart == nil {
		p.Empty = noValues(&c, p.Span, q)
	}
	return nil
}

// addTimeControls fills in the links and forms that change the time, and the downloads.
func (p *dataPage) addTimeControls(q, apiQuery url.Values, c words.Clock) {
	p.Ranges = web.RangeLinksWithFit(q, p.Span, p.Span.Range == web.FitRange && !q.Has("from"))
	p.Kept = web.HiddenFields(q, append([]string{"range"}, web.DataParameters...)...)
	p.From = web.FormTime(p.Span.From, web.ZoneOf(c))
	p.To = web.FormTime(p.Span.To, web.ZoneOf(c))
	p.Earlier = p.Span.ShiftedQuery(-1, q)
	p.Later = p.Span.ShiftedQuery(1, q)
	file := fleetseries.ChartPath + "?" + apiQuery.Encode()
	p.CSV = file + "&format=csv"
	p.Excel = file + "&format=xlsx"
	p.Exports = exportsOf(exportQueryOf(apiQuery))
}

// seriesOptions returns the options for a list of series, and selects the chosen series, or else the first. The
// signal series comes last, because nearly all devices have it. Series of additional instances come after the
// series of first instances.
func seriesOptions(list []fleetseries.SeriesCount, chosen string) (options []web.Choice) {
	isInstance := func(name string) bool {
		return slices.ContainsFunc(list, func(first fleetseries.SeriesCount) bool {
			return fleetseries.IsInstanceOf(name, first.Series)
		})
	}
	rank := map[string]int{objectview.SignalSeries: 2}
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
	if chosen != "" &&
		!slices.ContainsFunc(sorted, func(s fleetseries.SeriesCount) bool { return s.Series == chosen }) {
		sorted = append(sorted, fleetseries.SeriesCount{Series: chosen})
	}
	for _, s := range sorted {
		options = append(options, web.Choice{Value: s.Series, Chosen: s.Series == chosen})
	}
	fleetview.NameSeriesChoices(options)
	return options
}
