package consumption

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// page is the data of the template "consumption".
type page struct {
	Settings settings
	Headline string
	Detail   string // the sentence below the headline
	Empty    string // why there is nothing to show

	Series, Units []web.Choice
	Readings      string // describes the kind of the readings
	Proposed      bool   // the kind was not chosen by the user
	ShowsFields   bool   // the form's further fields are unfolded
	Ranges        []web.Tab
	Filter        fleetview.FilterField

	CSV, Excel string
	Schedule   string   // link to the form for a scheduled report, or ""
	Device     string   // link to the selected device, or ""
	Dials      string   // link to the first and last reading of that device, or ""
	Back       web.Link // leads from one device to all selected devices

	Bars    *bars
	Periods []periodRow
	Table   *table
	Legend  []flagView
}

// showConsumption shows the bars and tables for the settings in the URL. After an error, it still shows the form, so
// that the user can correct the settings.
func showConsumption(v *web.Visit) (web.View, error) {
	if web.StreamOf(v.Request) != nil { // the page has no live parts, and loading it is expensive
		return web.View{Template: "no-live-parts"}, nil
	}
	p := &page{Headline: "Consumption"}
	settings, err := parseSettings(v.URL.Query(), v.Clock)
	p.Settings = settings
	err = cmp.Or(p.chooseGroup(v), err)
	if err == nil {
		err = p.load(v)
	}
	if err != nil {
		v.FormError = web.AsError(err)
		if v.FormError.Status == http.StatusForbidden {
			return web.View{}, err
		}
		p.ShowsFields = true
	}
	if p.Series == nil && p.Settings.Series != "" {
		p.addChoices(&consumption.Proposals{})
	}
	p.Ranges = p.Settings.rangeLinks(v.Clock.Now)
	p.Readings = describeReadings(p.Settings)
	return web.View{Template: "consumption", Title: "Consumption", Section: "consumption", Data: p}, nil
}

// chooseGroup identifies the groups of the filter, and fills its field. The parameter group names a group by its path.
func (p *page) chooseGroup(v *web.Visit) (err error) {
	s := &p.Settings
	path := strings.TrimSpace(v.URL.Query().Get("group"))
	if path != "" {
		s.Filter, err = withGroup(v, path, s.Filter)
	}
	parsed, _ := search.Parse(s.Filter) // the API rejects a filter that is too long
	p.Filter = fleetview.LoadFilterField(v, s.Filter, parsed)
	s.Filter = web.GroupsFor(v, parsed).WithIDs(s.Filter)
	return err
}

// withGroup narrows a filter to the group with the given path.
func withGroup(v *web.Visit, path, filter string) (string, error) {
	tree, err := web.LoadGroups(v, "")
	if err != nil {
		return filter, err
	}
	group, err := tree.Lookup(v.Context(), v.API(), path)
	if err != nil {
		return filter, err
	}
	return strings.TrimSpace(web.GroupFilter(group.ID) + " " + filter), nil
}

func (p *page) load(v *web.Visit) error {
	s := &p.Settings
	var proposals consumption.Proposals
	if err := v.Get(consumption.SeriesPath, s.devicesQuery(), &proposals); err != nil {
		return err
	}
	p.Proposed = s.complete(&proposals)
	p.addChoices(&proposals)
	switch {
	case proposals.Devices == 0:
		p.Empty = "No devices match the filter."
		return nil
	case s.Series == "":
		p.Empty = "These devices have no measurements yet. To store a meter's readings, open the device and record " +
			"them on its Measurements tab."
		return nil
	case s.Kind == "" && consumption.IsMomentary(s.Unit):
		p.Empty = s.Doubt + " This page is for the readings of meters, such as litres or kilowatt-hours."
		return nil
	case s.Kind == "" && s.Doubt != "":
		p.Empty = s.Doubt + ` Choose an option under "Each reading is", and select Apply.`
		p.ShowsFields = true
		return nil
	case s.Unit == "" || s.Kind == "":
		return web.InvalidInput("These devices have no measurements of the series %.64s. Choose another series.", s.Series)
	case !s.IsTotal() && s.Interval == "":
		return web.InvalidInput("The readings of this series are not regular. Enter the time between two readings, such as 30m.")
	}
	p.addDownloads(v)
	inService, err := p.loadResult(v)
	p.Headline = fleetview.SeriesTitle(s.Series) + subject(v, *s, cmp.Or(inService, proposals.Devices))
	return err
}

// addChoices lists the series, and the units of the chosen series. The chosen values are always among the options.
func (p *page) addChoices(proposals *consumption.Proposals) {
	s := &p.Settings
	add := func(list []web.Choice, value, name, chosen string) []web.Choice {
		if value == "" || slices.ContainsFunc(list, func(c web.Choice) bool { return c.Value == value }) {
			return list
		}
		return append(list, web.Choice{Value: value, Name: name, Chosen: value == chosen})
	}
	for _, one := range append(proposals.Series, consumption.Proposal{Series: s.Series, Unit: s.Unit}) {
		p.Series = add(p.Series, one.Series, "", s.Series)
		if one.Series == s.Series {
			p.Units = add(p.Units, one.Unit, words.Unit(one.Unit), s.Unit)
		}
	}
	fleetview.NameSeriesChoices(p.Series)
}

// schedulePage is the form for a new scheduled report.
const schedulePage = "reports/_new"

func (p *page) addDownloads(v *web.Visit) {
	query := p.Settings.pageQuery()
	p.CSV = web.WithQuery(pagePath+"."+consumption.CSV, query)
	p.Excel = web.WithQuery(pagePath+"."+consumption.Excel, query)
	if v.Can(access.TenantAdmin) {
		p.Schedule = web.WithQuery(web.Root+schedulePage, url.Values{
			"type": {"consumption"}, "query": {p.Settings.proposedReport().Encode()}, "timeZone": {p.Settings.Zone()},
		})
	}
}

// subject returns the end of the headline, which names the selected device or group, or else counts the devices.
func subject(v *web.Visit, s settings, devices int64) string {
	var object platform.Source
	if id := cmp.Or(s.Source, s.selectedGroup()); id != "" {
		_ = v.Get(platform.ObjectsPath+"/"+id, url.Values{"withChildren": {"false"}}, &object) // the name is optional
	}
	switch {
	case object.Name == "":
		return " of " + words.Count(devices, "device")
	case s.Source != "":
		return " of " + object.Name
	}
	return " of " + words.Count(devices, "device") + " in " + object.Name
}

// loadResult loads the consumption. A single device gets one row for each period. Otherwise each device or group gets
// one row for the whole range. It returns the number of devices that were in service.
func (p *page) loadResult(v *web.Visit) (inService int64, err error) {
	s := p.Settings
	query := s.apiQuery()
	query.Set("sumPeriods", "true")
	var devices consumption.Result[consumption.DeviceRow]
	var groups consumption.Result[consumption.GroupRow]
	var result any = &devices
	if s.ByGroup {
		result = &groups
	}
	if err := v.Get(consumption.Path, query, result); err != nil {
		return 0, err
	}
	totals := append(devices.Totals, groups.Totals...)
	p.Bars, p.Periods = newBars(s, totals), newPeriodRows(s, totals)
	whole := cmp.Or(devices.Range, groups.Range, new(consumption.Total))
	p.Detail = describeSum(s, whole)
	p.Legend = legendOf(devices.Rows)
	if slices.Contains(p.Legend, flagViews["excluded"]) {
		p.Detail += " Some consumption is excluded, because it lies outside a meter's time in service."
	}
	if s.Source != "" {
		p.Detail += describeDials(s, devices.Rows)
		return 1, p.loadPeriodsOfDevice(v, totals)
	}
	p.Table = newTable(v, s, devices.Rows, groups.Rows)
	return int64(whole.Devices), nil
}

// loadPeriodsOfDevice replaces the totals in the table of periods with the rows of the selected device.
func (p *page) loadPeriodsOfDevice(v *web.Visit, totals []consumption.Total) error {
	s := p.Settings
	var devices consumption.Result[consumption.DeviceRow]
	query := s.apiQuery()
	query.Del("withReadings")
	if err := v.Get(consumption.Path, query, &devices); err != nil {
		return err
	}
	p.Legend = legendOf(devices.Rows)
	for i, rows := 0, devices.Rows; i < len(totals); i++ {
		p.Periods[i].row = row{Flags: []flagView{{Name: "not in service"}}}
		if len(rows) > 0 && rows[0].Period == totals[i].Period {
			p.Periods[i].row = newDeviceRow(s, &rows[0])
			rows = rows[1:]
		}
	}
	alignPeriods(p.Periods)
	p.Device = web.DeviceURL(s.Source, "measurements")
	if s.IsTotal() && !s.WithReadings {
		p.Dials = s.address() + "&withReadings=true"
	}
	s.Source = ""
	p.Back = web.Link{Name: "Consumption of all selected devices", Address: s.address()}
	return nil
}

// describeReadings says how the readings are interpreted, such as "Interval readings every 30m, in l".
func describeReadings(s settings) string {
	text := "Interval readings"
	switch {
	case s.Kind == "":
		return ""
	case s.IsTotal():
		text = "Running totals"
	case s.Interval != "":
		text += " every " + s.Interval
	}
	if s.Unit != consumption.NoUnit {
		text += ", in " + words.Unit(s.Unit)
	}
	return text
}

// describeSum returns the sentences that give the consumption in the whole range, and say whether it is complete.
func describeSum(s settings, whole *consumption.Total) string {
	first := periodLabel(s.Period, s.From)
	last := periodLabel(s.Period, s.To.Add(-time.Millisecond))
	when := " from " + first + " to " + last
	if first == last && s.Period == metering.ByDay {
		when = " on " + first
	} else if first == last {
		when = " in " + first
	}
	when += " (" + s.Zone() + ")."
	if whole.Value == nil {
		return "There are no usable readings" + when
	}
	text := quantity(s, whole.Value) + when
	if whole.Complete < whole.Devices {
		text += " Some values are incomplete or missing."
	}
	if !whole.Unallocated.IsZero() {
		text += " A further " + quantity(s, &whole.Unallocated) + " was counted across gaps, and is unallocated."
	}
	return text
}

// describeDials returns a sentence with the first and the last reading of a single meter, or "" if its row has none.
func describeDials(s settings, rows []consumption.DeviceRow) string {
	if len(rows) == 0 || rows[0].FirstReading == nil {
		return ""
	}
	r := &rows[0]
	first := newDialView(s, r.FirstReading, r.FirstReadingTime)
	last := newDialView(s, r.LastReading, r.LastReadingTime)
	return " The first reading is " + first.Value + " (" + first.Time + "), and the last reading is " + last.Value + " (" + last.Time + ")."
}
