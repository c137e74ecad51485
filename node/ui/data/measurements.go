package data

import (
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	// maxChartValues limits the values that the charts of a page draw. Beyond it the page shows
	// aggregates.
	maxChartValues = 2000
	// maxSeries limits the series on a page. Further pages show the others.
	maxSeries = 12
)

// measurementsPage shows a chart for each series of a device, all over the same time range.
type measurementsPage struct {
	Top            *deviceview.Header
	Span           web.TimeRange
	From           string // formatted for a date field
	To             string
	Earlier, Later string
	Ranges         []web.RangeLink
	Sums           []web.RangeLink // to the values, and to their daily sums
	Daily          bool            // the charts show those sums
	SumNotes       []sumNote
	Rows           []seriesRow
	Reload         string // URL to reload, set when the device has new series
	Hours          web.TimeAxis
	// NextCheckIn is when the sleeping device may deliver the values that are missing at the end of the charts.
	NextCheckIn            *words.Moment
	After                  string // the parameter "after": how many series come before this page
	Hidden                 int    // number of series on other pages
	More                   string // link to the next page of series
	CSV, Excel             string // downloads of what the charts show
	SingleCSV, SingleExcel string // downloads of the single values, if the charts show aggregates
	Exports                []exportLinks
	Candidates             []deviceview.MappingCandidate // set if the device has no series
	UntypedObjects         []int                         // objects that have no definition
	Offers                 []deviceview.RecordOffer      // objects that the user can record with one click
	SensorsOffered         bool                          // some offers are for application objects, such as sensors
	CanRecord              bool
	Awaited                string                      // the objects whose first values have not come yet
	Asked                  web.Phrase                  // when the server will request those values
	Unobserved             []objectview.ObserveFailure // why values of other objects will not arrive
	Zone                   string
}

// showMeasurements draws one page of a device's series. If the device has none, it lists the
// resources that could be mapped to one.
func showMeasurements(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := &measurementsPage{Top: top, Zone: v.Clock.Zone.String()}
	var known platform.Page[string]
	if err := v.Get(platform.ObjectsPath+"/"+top.Device.ID+"/supportedSeries", nil, &known); err != nil {
		return web.View{}, err
	}
	origins, err := deviceview.LoadSeriesSources(v, top.Device)
	if err != nil {
		return web.View{}, err
	}
	shown := web.View{Template: "measurements", Title: "Measurements, " + top.Device.Name, Section: "devices", Data: p}
	p.Offers = origins.RecordOffers()
	p.CanRecord = v.Can(access.ProtocolWrite)
	p.SensorsOffered = len(p.Offers) > 0 && p.Offers[0].Object >= deviceview.FirstApplicationObject
	if err := p.loadAwaited(v, origins.WithoutValues(known.Items)); err != nil {
		return web.View{}, err
	}
	if len(known.Items) == 0 {
		p.noteNewSeries(v, 0)
		p.UntypedObjects = origins.UndefinedObjects()
		p.Candidates, err = origins.MappingCandidates(v, top.Device.ID)
		return shown, err
	}
	origins.Sort(known.Items)
	from := min(max(web.AtoiOrZero(v.URL.Query().Get("after")), 0), len(known.Items)-1)
	wanted := known.Items[from:min(from+maxSeries, len(known.Items))]
	p.Hidden = len(known.Items) - len(wanted)
	if p.Hidden > 0 {
		pageCount := (len(known.Items) + maxSeries - 1) / maxSeries
		p.More = "?after=" + strconv.Itoa((from+maxSeries)%(pageCount*maxSeries)) // the last page links to the first
	}
	if showsDailySums(v.URL.Query()) {
		wanted = p.selectSums(v, wanted)
	}
	table, err := p.loadValues(v, wanted)
	if err != nil {
		return web.View{}, err
	}
	p.addCharts(v, origins, wanted, table)
	p.noteNewSeries(v, len(known.Items))
	return shown, nil
}

// loadAwaited determines, for each object that has no values yet, whether the server is waiting for values or why
// it cannot observe the object.
func (p *measurementsPage) loadAwaited(v *web.Visit, types []objectview.ObjectType) error {
	if len(types) == 0 {
		return nil
	}
	// The result includes the observations of all objects, whichever object is requested.
	found, err := objectview.LoadObjects(v, p.Top.Device.ID, types[0].Object)
	if err != nil {
		return err
	}
	names, failed := deviceview.SplitAwaited(types, found.AutoObserved)
	p.Awaited = strings.Join(names, ", ")
	p.Asked = deviceview.DescribeSendTime(p.Top.Status.Rhythm, p.Top.Next, v.Clock)
	p.Unobserved = objectview.GroupObserveFailures(failed, p.Top.Device.ID, v.Clock)
	return nil
}

// noteNewSeries makes the browser reload the page if the number of series or of charts has changed since the page
// was loaded.
func (p *measurementsPage) noteNewSeries(v *web.Visit, series int) {
	layout := int64(series*(maxSeries+1) + len(p.Rows))
	if v.ValueAtLoad("layout", layout) != layout {
		q := v.URL.Query()
		q.Del("layout")
		p.Reload = web.WithQuery(v.URL.Path, q)
	}
}

// loadValues loads the values in the URL's time range. If the URL has no range, it fits the range to the device's
// recent values. It also fills in the links to other ranges and to the downloads.
func (p *measurementsPage) loadValues(v *web.Visit, wanted []string) (*seriesTable, error) {
	span, given, err := web.ParseTimeRange(v.URL.Query(), v.Clock)
	if err != nil {
		v.FormError = web.AsError(err)
	}
	fit := !v.URL.Query().Has("from") && (!given || v.URL.Query().Get("range") == web.FitRange)
	if fit && showsDailySums(v.URL.Query()) { // the default range has too few days to narrow
		span = web.RangeUntilNow(web.RangeIndex("30d"), v.Clock.Now)
	}
	table, err := loadSeries(v, p.Top.Device.ID, wanted, span)
	if err == nil && fit {
		table, span, err = fitToValues(v, p.Top.Device.ID, wanted, table, span)
	}
	if err != nil {
		return nil, err
	}
	p.Span = span
	if v.URL.Query().Get("range") == web.FitRange || !given { // a double click on a chart returns to this range
		span.Range = web.FitRange
		p.Span.Range = web.FitRange
	}
	p.Ranges = web.RangeLinksWithFit(v.URL.Query(), span, fit)
	p.Sums = sumLinks(v.URL.Query(), span)
	p.Daily = showsDailySums(v.URL.Query())
	p.From = web.FormTime(span.From, v.Clock.Zone)
	p.To = web.FormTime(span.To, v.Clock.Zone)
	p.Earlier = span.ShiftedQuery(-1, v.URL.Query())
	p.Later = span.ShiftedQuery(1, v.URL.Query())
	p.After = v.URL.Query().Get("after")
	singleValues := url.Values{
		"source": {p.Top.Device.ID}, "dateFrom": {span.From.UTC().Format(time.RFC3339)},
		"dateTo": {span.To.UTC().Format(time.RFC3339)},
	}
	if v.Clock.Zone != time.UTC {
		singleValues.Set("timeZone", v.Clock.Zone.String())
	}
	p.CSV, p.Excel = downloadAddresses(platform.MeasurementsPath, singleValues)
	p.Exports = exportsOf(singleValues)
	if table.interval != 0 {
		p.SingleCSV = p.CSV
		p.SingleExcel = p.Excel
		p.CSV, p.Excel = downloadAddresses(platform.MeasurementsPath+"/series", table.query)
	}
	return table, nil
}

// downloadAddresses returns the API URLs that deliver the result of a query as a CSV or Excel file.
func downloadAddresses(path string, query url.Values) (csv, excel string) {
	address := path + "?" + query.Encode()
	return address + "&format=csv", address + "&format=xlsx"
}

// fitToValues narrows the default time range to the period in which the table has values. If the table is empty, it
// first looks for the device's last values in longer ranges.
func fitToValues(
	v *web.Visit, device string, wanted []string, table *seriesTable, span web.TimeRange,
) (_ *seriesTable, _ web.TimeRange, err error) {
	if len(table.rows) == 0 {
		span, err = rangeOfLastValue(v, device)
		if err == nil {
			table, err = loadSeries(v, device, wanted, span)
		}
	}
	if err != nil || len(table.rows) == 0 {
		return table, span, err
	}
	// Narrow up to twice, because an aggregate gives only the approximate time of its first value.
	for range 2 {
		narrow := web.FittedRange(table.firstTime(wanted), v.Clock.Now)
		if !narrow.From.After(span.From) {
			break
		}
		span = narrow
		if table.interval == 0 {
			break
		}
		table, err = loadSeries(v, device, wanted, span)
		if err != nil || len(table.rows) == 0 {
			break
		}
	}
	return table, span, err
}

// addCharts adds the labels of the time axis, and the charts of the wanted series.
func (p *measurementsPage) addCharts(
	v *web.Visit, origins *deviceview.SeriesSources, wanted []string, table *seriesTable,
) {
	c := v.Clock
	sleepStart := p.markSleep(v)
	p.Hours = web.NewTimeAxis(p.Span, c)
	origins.ExcludeNamedInstances(wanted)
	p.Rows = groupSeries(origins, wanted, table)
	for i := range p.Rows {
		p.Rows[i].AsBars = p.Daily
		p.Rows[i].draw(p.Span, sleepStart, c)
	}
}

// markSleep returns the time within the range from which the device has been asleep, or the zero time. For a
// sleeping device it also sets NextCheckIn, when the values for that period may arrive.
func (p *measurementsPage) markSleep(v *web.Visit) time.Time {
	r, err := deviceview.LoadRhythm(v, p.Top.Device.ID)
	if err != nil {
		return time.Time{} // the header already reports this error
	}
	since := asleepSince(r, p.Span)
	if !since.IsZero() {
		p.NextCheckIn = new(v.Clock.Moment(r.Next.Time))
	}
	return since
}

// asleepSince returns the start of the gap at the end of a chart in which a sleeping device could
// not report. It returns the zero time if there is no gap, or if the gap is too narrow to see.
func asleepSince(r *platform.Rhythm, s web.TimeRange) time.Time {
	since := timing.Max(r.LastContact.Time, s.From)
	if r.State != "asleep" || !s.Open || s.To.Sub(since) < s.To.Sub(s.From)/50 {
		return time.Time{}
	}
	return since
}
