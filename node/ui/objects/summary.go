package objects

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

const (
	maxSummaryReadings = 5 // without the battery level
	maxSummaryAlarms   = 3
	// recentMeasurements is the number of measurements in which the latest values of all series are looked for first.
	recentMeasurements = 20
	// rareSeriesPeriod limits how far before these measurements a further request looks for a series that they lack.
	rareSeriesPeriod = 35 * 24 * time.Hour
	// maxClockLead keeps a reading with a wrong date in the future from hiding the current one.
	maxClockLead = time.Hour
	batteryPath  = "/3/0/9"
)

// deviceSummary begins the first page of a device: its open alarms, latest readings and battery level.
type deviceSummary struct {
	Address      string
	Alarms       []summaryAlarm
	MoreAlarms   int64
	Readings     []reading
	MoreReadings bool
	Problem      string // why the summary is incomplete
}

type summaryAlarm struct {
	Severity       web.Look
	Text           string
	Since          words.Moment
	IsAcknowledged bool
}

type reading struct {
	Name, Value, Unit string
	At                words.Moment
}

// loadSummary returns nil if the user may not read data. A failure does not keep the rest of the page from loading.
func loadSummary(v *web.Visit, top *deviceview.Header) *deviceSummary {
	if !v.CanInScope(access.DataRead) {
		return nil
	}
	s := &deviceSummary{Address: top.Address}
	alarmsErr := s.addAlarms(v, top.Device)
	readingsErr := s.addReadings(v, top.Device)
	if err := cmp.Or(alarmsErr, readingsErr); err != nil {
		s.Problem = web.AsError(err).Message
	}
	return s
}

// addAlarms adds the most severe open alarms, and counts the others.
func (s *deviceSummary) addAlarms(v *web.Visit, d *deviceview.Device) error {
	for _, severity := range web.SeverityOrder {
		open := d.Alarms[strings.ToLower(severity)]
		room := maxSummaryAlarms - len(s.Alarms)
		s.MoreAlarms += max(open-int64(room), 0)
		if open == 0 || room == 0 {
			continue
		}
		alarms, _, err := web.GetListPage[platform.AlarmJSON](v, platform.AlarmsPath, platform.AlarmsList, url.Values{
			"source": {d.ID}, "resolved": {"false"}, "severity": {severity}, "pageSize": {strconv.Itoa(room)},
		})
		if err != nil {
			return err
		}
		for _, a := range alarms {
			s.Alarms = append(s.Alarms, summaryAlarm{
				Severity: web.SeverityLooks[severity], Text: human.Clip(cmp.Or(a.Text, a.Type), 160),
				Since: v.Clock.Moment(cmp.Or(a.First, a.Time)), IsAcknowledged: a.Status == "ACKNOWLEDGED",
			})
		}
	}
	return nil
}

// addReadings adds the latest measurements, the last known values of sensors that are not recorded, and the battery
// level.
func (s *deviceSummary) addReadings(v *web.Visit, d *deviceview.Device) error {
	sources, err := deviceview.LoadSeriesSources(v, d)
	if err != nil {
		return err
	}
	var last platform.Page[platform.LastValueJSON]
	if err := v.Get(platform.ValuesPath(d.ID), nil, &last); err != nil && !web.IsNotFound(err) {
		return err
	}
	var battery, unrecorded []reading
	for _, value := range last.Items {
		number, err := strconv.ParseFloat(words.ResourceText(value.Value), 64)
		if err != nil {
			continue
		}
		if value.Path == batteryPath && 0 <= number && number <= 100 {
			battery = []reading{{"Battery", words.Decimal(number), "%", v.Clock.Moment(value.Time.Time)}}
		} else if name, unit := sources.UnrecordedReading(value.Path, last.Items); name != "" {
			unrecorded = append(unrecorded, reading{name, words.Decimal(number), unit, v.Clock.Moment(value.Time.Time)})
		}
	}
	err = s.addMeasurements(v, d.ID, sources, battery != nil)
	s.Readings = slices.Concat(s.Readings, unrecorded[:min(len(unrecorded), maxSummaryReadings-len(s.Readings))], battery)
	return err
}

// addMeasurements adds the latest value of the device's first series.
func (s *deviceSummary) addMeasurements(v *web.Visit, device string, sources *deviceview.SeriesSources, hasBattery bool) error {
	var known platform.Page[string]
	if err := v.Get(platform.ObjectsPath+"/"+device+"/supportedSeries", nil, &known); err != nil || len(known.Items) == 0 {
		return err
	}
	latest := latestValues{}
	oldest, err := latest.load(v, device, "", time.Unix(0, 0), recentMeasurements)
	series := slices.DeleteFunc(known.Items, func(name string) bool { return hasBattery && sources.SourceOf(name).Path == batteryPath })
	sources.Sort(series)
	for _, name := range series[:min(len(series), 2*maxSummaryReadings)] { // some series may have ended long ago
		if err != nil || len(s.Readings) == maxSummaryReadings {
			break
		}
		if _, found := latest[name]; !found && oldest.After(time.Unix(0, 0).Add(rareSeriesPeriod)) {
			_, err = latest.load(v, device, name, oldest.Add(-rareSeriesPeriod), 1)
		}
		if r, found := latest[name]; found {
			r.Name = sources.SourceOf(name).Name
			s.Readings = append(s.Readings, r)
		}
	}
	s.MoreReadings = len(series) > len(s.Readings)
	return err
}

// latestValues holds the newest value of each series, by "fragment.series".
type latestValues map[string]reading

// load adds the values in the newest measurements of a series, or of all series if that is "". It returns the time of
// the oldest of these measurements.
func (l latestValues) load(v *web.Visit, device, series string, from time.Time, count int) (oldest time.Time, err error) {
	fragment, name, _ := strings.Cut(series, ".")
	measurements, _, err := web.GetListPage[client.Measurement](v, platform.MeasurementsPath, platform.MeasurementsList,
		web.NonEmptyQuery("source", device, "valueFragmentType", fragment, "valueFragmentSeries", name,
			"dateFrom", from.UTC().Format(time.RFC3339), "dateTo", v.Clock.Now.Add(maxClockLead).UTC().Format(time.RFC3339),
			"revert", "true", "pageSize", strconv.Itoa(count)))
	for _, m := range measurements {
		oldest = m.Time
		for _, value := range m.Values {
			key := value.Fragment + "." + value.Series
			number, _ := value.Number.Float64() // the API returns only valid numbers
			if _, found := l[key]; !found && (series == "" || series == key) {
				l[key] = reading{Value: words.Decimal(number), Unit: words.Unit(value.Unit), At: v.Clock.Moment(m.Time)}
			}
		}
	}
	return oldest, err
}
