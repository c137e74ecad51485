package ui

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/measurements"] = page{show: withDeviceHeader("measurements", showMeasurements), actions: map[string]formAction{"record": recordOfDevice}}
	deviceTabs.add(menuItem{order: 20, name: "Measurements", address: "measurements", needs: access.DataRead})
}

const (
	// maxChartValues limits the values that the charts of a page draw. Beyond it the page shows
	// aggregates.
	maxChartValues = 2000
	// maxSeries limits the series on a page. Further pages show the others.
	maxSeries = 12
	// maxSeriesRows limits the table below a chart. The downloads have every point.
	maxSeriesRows = 24
)

// measurementsPage shows a chart for each series of a device, all over the same time range.
type measurementsPage struct {
	Top                    *deviceHeader
	Span                   timeRange
	From                   string // formatted for a date field
	To                     string
	Earlier, Later         string
	Ranges                 []rangeLink
	Sums                   []rangeLink // to the values, and to their daily sums
	Daily                  bool        // the charts show those sums
	Rows                   []seriesRow
	Reload                 string // URL to reload, set when the device has new series
	Hours                  timeAxis
	NextCheckIn            *words.Moment      // when the sleeping device may deliver the values that are missing at the right
	After                  string             // the parameter "after": how many series come before this page
	Hidden                 int                // number of series on other pages
	More                   string             // query of the next page of series
	CSV, Excel             string             // downloads of what the charts show
	SingleCSV, SingleExcel string             // downloads of the single values, if the charts show aggregates
	Candidates             []mappingCandidate // set if the device has no series
	UntypedObjects         []int              // objects that have no definition
	Offers                 []recordOffer      // objects that one click records
	SensorsOffered         bool               // some of them are not about the device itself
	CanRecord              bool
	Awaited                string           // the objects whose first values have not come yet
	Asked                  phrase           // when the device is asked for them
	Unobserved             []observeFailure // why values of other objects will not come
	Zone                   string
}

// showMeasurements draws one page of a device's series. If the device has none, it lists the
// resources that could be mapped to one.
func showMeasurements(v *visit, top *deviceHeader) (view, error) {
	p := &measurementsPage{Top: top, Zone: v.clock.Zone.String()}
	var known struct {
		Series []string `json:"c8y_SupportedSeries"`
	}
	if err := v.get(platform.ObjectsPath+"/"+top.Device.ID+"/supportedSeries", nil, &known); err != nil {
		return view{}, err
	}
	origins, err := v.loadSeriesSources(top.Device)
	if err != nil {
		return view{}, err
	}
	shown := view{template: "measurements", title: "Measurements, " + top.Device.Name, section: "devices", data: p}
	p.Offers, p.CanRecord = origins.recordOffers(), v.can(access.ProtocolWrite)
	p.SensorsOffered = len(p.Offers) > 0 && p.Offers[0].Object >= firstApplicationObject
	if err := p.loadAwaited(v, origins.withoutValues(known.Series)); err != nil {
		return view{}, err
	}
	if len(known.Series) == 0 {
		p.noteNewSeries(v, 0)
		p.UntypedObjects = origins.undefinedObjects()
		p.Candidates, err = origins.mappingCandidates(v, top.Device.ID)
		return shown, err
	}
	origins.sort(known.Series)
	from := min(max(atoiOrZero(v.URL.Query().Get("after")), 0), len(known.Series)-1)
	wanted := known.Series[from:min(from+maxSeries, len(known.Series))]
	p.Hidden = len(known.Series) - len(wanted)
	if p.Hidden > 0 {
		pageCount := (len(known.Series) + maxSeries - 1) / maxSeries
		p.More = "after=" + strconv.Itoa((from+maxSeries)%(pageCount*maxSeries)) // the last page links to the first
	}
	table, err := p.loadValues(v, wanted)
	if err != nil {
		return view{}, err
	}
	p.addCharts(v, origins, wanted, table)
	p.noteNewSeries(v, len(known.Series))
	return shown, nil
}

// loadAwaited says for the objects without values whether the server waits for them, or why it
// cannot observe them.
func (p *measurementsPage) loadAwaited(v *visit, types []objectType) error {
	if len(types) == 0 {
		return nil
	}
	found, err := v.deviceObjects(p.Top.Device.ID, types[0].Object) // it has the observations of all objects
	if err != nil {
		return err
	}
	names, failed := splitAwaited(types, found.AutoObserved)
	p.Awaited, p.Asked = strings.Join(names, ", "), describeSendTime(p.Top.Status.Rhythm, p.Top.next, v.clock)
	p.Unobserved = groupObserveFailures(failed, p.Top.Device.ID, v.clock)
	return nil
}

// noteNewSeries has the page load again if the device's series, or the charts that they make, are
// not those that the browser has.
func (p *measurementsPage) noteNewSeries(v *visit, series int) {
	layout := int64(series*(maxSeries+1) + len(p.Rows))
	if v.valueAtLoad("layout", layout) != layout {
		q := v.URL.Query()
		q.Del("layout")
		p.Reload = withQuery(v.URL.Path, q)
	}
}

// atoiOrZero parses a number, and returns 0 if the text is none.
func atoiOrZero(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// loadValues reads the values of the time range in the URL. Without one, it fits the range to
// the device's recent values. It also fills in the links to other ranges and to the downloads.
func (p *measurementsPage) loadValues(v *visit, wanted []string) (*seriesTable, error) {
	span, given, err := parseTimeRange(v.URL.Query(), v.clock)
	if err != nil {
		v.formError = asPageError(err)
	}
	fit := !v.URL.Query().Has("from") && (!given || v.URL.Query().Get("range") == fitRange)
	if fit && showsDailySums(v.URL.Query()) { // the default range has too few days to narrow
		span = rangeUntilNow(rangeIndex("30d"), v.clock.Now)
	}
	table, err := v.loadSeries(p.Top.Device.ID, wanted, span)
	if err == nil && fit {
		table, span, err = v.fitToValues(p.Top.Device.ID, wanted, table, span)
	}
	if err != nil {
		return nil, err
	}
	p.Span = span
	if v.URL.Query().Get("range") == fitRange || !given { // a double click returns to it
		span.Range, p.Span.Range = fitRange, fitRange
	}
	p.Ranges = rangeLinksWithFit(v.URL.Query(), span, fit)
	p.Sums, p.Daily = sumLinks(v.URL.Query(), span), showsDailySums(v.URL.Query())
	p.From, p.To = span.formValue(span.From, v.clock.Zone), span.formValue(span.To, v.clock.Zone)
	p.Earlier, p.Later, p.After = span.shiftedQuery(-1, v.URL.Query()), span.shiftedQuery(1, v.URL.Query()), v.URL.Query().Get("after")
	singleValues := url.Values{"source": {p.Top.Device.ID}, "dateFrom": {span.From.UTC().Format(time.RFC3339)}, "dateTo": {span.To.UTC().Format(time.RFC3339)}}
	if v.clock.Zone != time.UTC {
		singleValues.Set("timeZone", v.clock.Zone.String())
	}
	p.CSV, p.Excel = downloadAddresses(platform.MeasurementsPath, singleValues)
	if table.interval != 0 {
		p.SingleCSV, p.SingleExcel = p.CSV, p.Excel
		p.CSV, p.Excel = downloadAddresses(platform.MeasurementsPath+"/series", table.query)
	}
	return table, nil
}

// downloadAddresses returns the URLs at which the API answers a query with a file.
func downloadAddresses(path string, query url.Values) (csv, excel string) {
	address := path + "?" + query.Encode()
	return address + "&format=csv", address + "&format=xlsx"
}

// fitToValues narrows the default range to the values that the table has for it. If it has none, it
// looks for the device's last values in longer ranges.
func (v *visit) fitToValues(device string, wanted []string, table *seriesTable, span timeRange) (_ *seriesTable, _ timeRange, err error) {
	if len(table.rows) == 0 {
		if span, err = v.rangeOfLastValue(device); err == nil {
			table, err = v.loadSeries(device, wanted, span)
		}
	}
	if err != nil || len(table.rows) == 0 {
		return table, span, err
	}
	// Twice, because an aggregate tells the time of its first value only roughly.
	for range 2 {
		narrow := fitted(table.firstTime(wanted), v.clock.Now)
		if !narrow.From.After(span.From) {
			break
		}
		if span = narrow; table.interval == 0 {
			break
		}
		if table, err = v.loadSeries(device, wanted, span); err != nil || len(table.rows) == 0 {
			break
		}
	}
	return table, span, err
}

// addCharts adds the labels of the time axis, and the charts of the wanted series.
func (p *measurementsPage) addCharts(v *visit, origins *seriesSources, wanted []string, table *seriesTable) {
	c := v.clock
	sleepStart := p.markSleep(v)
	p.Hours = newTimeAxis(p.Span, c)
	origins.excludeNamedInstances(wanted)
	p.Rows = groupSeries(origins, wanted, table)
	for i := range p.Rows {
		p.Rows[i].AsBars = p.Daily
		p.Rows[i].draw(p.Span, sleepStart, c)
	}
}

// markSleep returns since when the device has been asleep within the time range, or the zero time.
// It also sets the next check-in, which may bring values for that time.
func (p *measurementsPage) markSleep(v *visit) time.Time {
	r, err := v.rhythm(p.Top.Device.ID)
	if err != nil {
		return time.Time{} // the header already reports this error
	}
	since := asleepSince(r, p.Span)
	if !since.IsZero() {
		p.NextCheckIn = new(v.clock.Moment(r.Next))
	}
	return since
}

// asleepSince returns the start of the gap at the end of a chart in which a sleeping device could
// not report. It returns the zero time if there is no gap, or if the gap is too narrow to see.
func asleepSince(r *rhythm, s timeRange) time.Time {
	since := timing.Max(r.LastContact, s.From)
	if r.State != "asleep" || !s.Open || s.To.Sub(since) < s.To.Sub(s.From)/50 {
		return time.Time{}
	}
	return since
}
