package consumption

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// rowsPerPage is the number of devices or groups that the table shows at once.
const rowsPerPage = 50

// row holds the cells of a device, a group or a period.
type row struct {
	Value       string // "" if the value is missing
	Unallocated string // "" if nothing is unallocated
	Readings    string // for a device
	Flags       []flagView
	Devices     string // for a sum: how many devices are complete, incomplete and missing
}

type periodRow struct {
	web.Link // leads from a month to its days
	row
}

type namedRow struct {
	web.Link
	row
	Endpoint string     // only with the readings, and only if it differs from the name
	Dials    []dialView // the first and the last reading, if the page shows them
}

// dialView is a reading with its time. It is empty if the meter has no reading.
type dialView struct{ Value, Time string }

func newDialView(s settings, value *metering.Amount, stamp string) dialView {
	at, err := time.Parse(time.RFC3339, stamp)
	if err != nil {
		return dialView{}
	}
	return dialView{quantity(s, value), at.Format("2 Jan 2006, 15:04")}
}

func newNamedDeviceRow(s settings, d *consumption.DeviceRow) namedRow {
	one := s
	one.Source = d.ID
	r := namedRow{Link: web.Link{Name: d.Name, Address: one.address()}, row: newDeviceRow(s, d)}
	if d.Endpoint != d.Name {
		r.Endpoint = d.Endpoint
	}
	if s.ShowsReadings() {
		r.Dials = []dialView{newDialView(s, d.FirstReading, d.FirstReadingTime), newDialView(s, d.LastReading, d.LastReadingTime)}
	}
	return r
}

// table lists the devices or the groups, each with its consumption in the whole range.
type table struct {
	Tabs           []web.Tab
	Rows           []namedRow
	ByName         bool   // the rows are sorted by name, rather than by consumption
	SortByName     string // link
	SortByValue    string // link
	Position       string // such as "51 to 100 of 240"; "" if all rows are shown
	Previous, Next string // links
}

// flagView is a flag with its explanation.
type flagView struct {
	Name, Class, Meaning string
}

// flagViews explains the flags, by their names in the API.
var flagViews = map[string]flagView{
	"gap":    {"gap", "late", "Readings are missing, so the value is probably too low. Nothing is estimated."},
	"excess": {"excess", "late", "There are more readings than intervals. Check the interval and the meter's clock."},
	"reset":  {"reset", "late", "The total has jumped, for example because the meter was replaced. A fall counts as nothing."},
	"implausible": {"implausible", "late", "The value includes readings that are far outside the meter's usual pattern, or that " +
		"contradict each other. Check for a burst pipe, a replaced meter or a faulty reading."},
	"rollover":  {"rollover", "", "The total has passed its maximum and continued from 0. The value is complete."},
	"discarded": {"discarded", "", "A faulty reading was ignored."},
	"unit":      {"other unit", "late", "Readings in another unit were ignored."},
	"open":      {"not ended", "sleep", "The period has not ended yet."},
	"missing":   {"missing", "", "There are no usable readings."},
	"installed": {"installed", "", "The meter has replaced another one, and counts from the time of the exchange."},
	"replaced":  {"replaced", "", "The meter has been replaced, and counts up to the time of the exchange."},
	"unpaired":  {"other meter not included", "late", "The other meter of the exchange is not in this selection, so the total lacks its consumption."},
	"excluded":  {"partly excluded", "late", "The meter also counted directly outside its time in service, and that amount is left out. Check the time of the exchange."},
}

// legendOf explains the flags that occur in the rows.
func legendOf(rows []consumption.DeviceRow) (legend []flagView) {
	for _, name := range metering.FlagNames {
		if slices.ContainsFunc(rows, func(r consumption.DeviceRow) bool { return slices.Contains(r.Flags, name) }) {
			legend = append(legend, flagViews[name])
		}
	}
	return legend
}

// quantity formats an amount with its unit. It returns "" for a missing amount.
func quantity(s settings, a *metering.Amount) string {
	switch {
	case a == nil:
		return ""
	case s.Unit == consumption.NoUnit:
		return words.Decimal(a.Float64())
	}
	return words.Decimal(a.Float64()) + "\u00a0" + words.Unit(s.Unit)
}

func newRow(s settings, value *metering.Amount, unallocated metering.Amount) row {
	r := row{Value: quantity(s, value)}
	if !unallocated.IsZero() {
		r.Unallocated = quantity(s, &unallocated)
	}
	return r
}

func newDeviceRow(s settings, d *consumption.DeviceRow) row {
	r := newRow(s, d.Value, d.Unallocated)
	r.Readings = words.Number(int64(d.Readings))
	if d.Expected != nil {
		r.Readings += " of " + words.Number(int64(*d.Expected))
	}
	for _, name := range d.Flags {
		r.Flags = append(r.Flags, flagViews[name])
	}
	return r
}

func newSumRow(s settings, t *consumption.Total) row {
	var counts []string
	for i, count := range []int{t.Complete, t.Incomplete, t.Missing} {
		if count > 0 {
			counts = append(counts, words.Number(int64(count))+"\u00a0"+[]string{"complete", "incomplete", "missing"}[i])
		}
	}
	r := newRow(s, t.Value, t.Unallocated)
	r.Devices = strings.Join(counts, ", ")
	if t.Devices == 0 {
		r.Devices = "none"
	}
	return r
}

func newPeriodRows(s settings, totals []consumption.Total) (rows []periodRow) {
	for i := range totals {
		start := periodStart(s, totals[i].Period)
		r := periodRow{web.Link{Name: periodLabel(s.Period, start)}, newSumRow(s, &totals[i])}
		if s.Period == metering.ByMonth {
			r.Address = s.withRange(metering.ByDay, start, metering.ByMonth.Add(start, 1)).address()
		}
		rows = append(rows, r)
	}
	alignPeriods(rows)
	return rows
}

func alignPeriods(rows []periodRow) {
	words.AlignDecimals(rows, func(r *periodRow) *string { return &r.Value })
}

// newTable returns the page of the table that the URL asks for. One of the two lists of rows is empty. The rows with the
// highest consumption come first, unless the URL asks for the API's order, which is by name.
func newTable(v *web.Visit, s settings, devices []consumption.DeviceRow, groups []consumption.GroupRow) *table {
	byDevice := s
	byGroup := s
	byDevice.ByGroup = false
	byDevice.WithReadings = false
	byGroup.ByGroup = true
	t := &table{
		Tabs: []web.Tab{
			{Name: "By device", Address: byDevice.address(), Here: !s.ByGroup && !s.ShowsReadings()},
			{Name: "By group", Address: byGroup.address(), Here: s.ByGroup},
		},
		ByName:     v.URL.Query().Get("sort") == "name",
		SortByName: v.AddressWith("sort", "name", "skip", ""), SortByValue: v.AddressWith("sort", "", "skip", ""),
	}
	byDevice.WithReadings = true
	if s.IsTotal() {
		t.Tabs = append(t.Tabs, web.Tab{Name: "Meter readings", Address: byDevice.address(), Here: s.ShowsReadings()})
	}
	if !t.ByName {
		slices.SortStableFunc(devices, func(a, b consumption.DeviceRow) int { return highestFirst(a.Value, b.Value) })
		slices.SortStableFunc(groups, func(a, b consumption.GroupRow) int { return highestFirst(a.Value, b.Value) })
	}
	first, end := t.paginate(v, len(devices)+len(groups))
	for i := first; i < end; i++ {
		if s.ByGroup {
			g := &groups[i]
			t.Rows = append(t.Rows, namedRow{Link: web.Link{Name: g.Name, Address: s.inGroup(g.ID).address()}, row: newSumRow(s, &g.Total)})
			continue
		}
		t.Rows = append(t.Rows, newNamedDeviceRow(s, &devices[i]))
	}
	words.AlignDecimals(t.Rows, func(r *namedRow) *string { return &r.Value })
	if len(t.Rows) > 0 {
		for i := range t.Rows[0].Dials {
			words.AlignDecimals(t.Rows, func(r *namedRow) *string { return &r.Dials[i].Value })
		}
	}
	return t
}

// highestFirst orders amounts from the highest to the lowest, followed by the missing ones.
func highestFirst(a, b *metering.Amount) int {
	switch {
	case a != nil && b != nil:
		return b.Compare(*a)
	case a != nil:
		return -1
	case b != nil:
		return 1
	}
	return 0
}

// paginate returns the indexes of the rows to show out of count rows, and sets the links to the adjacent pages.
func (t *table) paginate(v *web.Visit, count int) (first, end int) {
	first = web.AtoiOrZero(v.URL.Query().Get("skip"))
	if first < 0 || first >= count {
		first = 0
	}
	end = min(first+rowsPerPage, count)
	if first > 0 {
		t.Previous = v.AddressWith("skip", strconv.Itoa(max(first-rowsPerPage, 0)))
	}
	if end < count {
		t.Next = v.AddressWith("skip", strconv.Itoa(end))
	}
	if end-first < count {
		t.Position = words.Number(int64(first+1)) + " to " + words.Number(int64(end)) + " of " + words.Number(int64(count))
	}
	return first, end
}
