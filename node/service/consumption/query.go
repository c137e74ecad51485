package consumption

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// Devices selects the devices of a query.
type Devices struct {
	Search search.Search
	Source ids.Object // the only device to select among those that match Search, or 0 for all of them
}

// selectsLineOfSource reports whether the search itself is limited to the source and to the devices that have replaced it.
func (d *Devices) selectsLineOfSource() bool {
	return slices.ContainsFunc(d.Search.Words, func(w search.Word) bool {
		return d.Search.IsStored && (&search.Search{Words: []search.Word{w}}).String() == search.LineText(d.Source)
	})
}

// Query specifies the devices, the series and the periods for which the consumption is computed.
type Query struct {
	Devices
	Series string // "fragment.series"
	Unit   string
	metering.Rules

	Period   metering.CalendarUnit
	From, To time.Time // the start of the first period and the end of the last one, in the time zone of the query

	ByGroup    bool       // one row for each group instead of each device
	Parent     ids.Object // the group whose subgroups get rows, or 0 for the topmost groups
	SumPeriods bool       // one row for the whole range instead of each period

	WithReadings bool // add the first and the last reading of a total to each row
	OmitsTotals  bool // an export by group has only the rows of the groups
	RedactsURLs  bool // an export hides the credentials in URLs, which attributes may contain

	mayWait bool // fail with ErrAwaited if a meter has yet to upload readings of the range
}

// parser reads the parameters of a query, and keeps the first error.
type parser struct {
	get func(name string) string
	err error
}

func (p *parser) text(name string) string { return strings.TrimSpace(p.get(name)) }

func (p *parser) fail(format string, args ...any) {
	p.err = cmp.Or(p.err, api.Refuse(api.ErrBadRequest, format, args...))
}

// required returns the value of a parameter that must not be empty. The example is for the error message.
func (p *parser) required(name, example string) string {
	text := p.text(name)
	if text == "" {
		p.fail("The parameter %s is required, such as %s=%s.", platform.Field(name), name, example)
	}
	return text
}

// either returns the value of a parameter that has two valid values, or "" if the parameter is absent.
func (p *parser) either(name, one, other string) string {
	text := p.text(name)
	if text != "" && text != one && text != other {
		p.fail("%s=%.40s is not valid: it must be %s or %s.", name, text, one, other)
	}
	return text
}

// ParseQuery reads a query from the parameters of a request. The function get returns the value of a parameter, or ""
// if it is absent. A missing or malformed parameter is a api.ErrBadRequest, and a range that does not consist of
// whole periods is a api.ErrUnprocessable.
func ParseQuery(get func(name string) string) (Query, error) {
	p := &parser{get: get}
	q := p.withoutRange()
	zone, err := api.LoadZone(cmp.Or(get("timeZone"), "UTC"))
	if err != nil {
		return q, cmp.Or(p.err, err)
	}
	q.From, q.To = p.time("dateFrom", "2026-10-01", zone), p.time("dateTo", "2026-11-01", zone)
	if p.err != nil {
		return q, p.err
	}
	if q.WithReadings {
		q.choosePeriod()
	}
	q.Period = cmp.Or(q.Period, metering.ByMonth)
	_, err = q.periods()
	return q, err
}

// choosePeriod gives a query without a period months if its range consists of whole months, and otherwise days.
func (q *Query) choosePeriod() {
	if metering.ByMonth.Divides(q.From, q.To) {
		q.Period = cmp.Or(q.Period, metering.ByMonth)
	}
	q.Period = cmp.Or(q.Period, metering.ByDay)
}

// withoutRange reads all parameters except those of the range and its time zone. The query's Period is "" if it is
// not specified.
func (p *parser) withoutRange() Query {
	q := Query{
		Devices: p.devices(),
		Series:  p.required("series", "Water.use"),
		Unit:    p.required("unit", "l"),
		Rules:   p.rules(),
		Period:  metering.CalendarUnit(p.either("period", string(metering.ByDay), string(metering.ByMonth))),

		ByGroup:    p.either("by", "device", "group") == "group",
		Parent:     p.id("parent", "group"),
		SumPeriods: p.either("sumPeriods", "true", "false") == "true",
	}
	q.OmitsTotals = p.either("withTotals", "true", "false") == "false"
	q.WithReadings = p.either("withReadings", "true", "false") == "true"
	if q.WithReadings {
		q.SumPeriods = p.text("sumPeriods") != "false"
		if q.Kind != metering.Total || q.ByGroup {
			p.fail("The parameter %s applies only to kind=total with by=device, because interval readings "+
				"and groups have no dial.", platform.Field("withReadings"))
		}
	}
	if len(q.Series) > MaxNameBytes || len(q.Unit) > MaxNameBytes {
		p.fail("The name of a series or unit must not be longer than %d bytes.", MaxNameBytes)
	}
	if !strings.Contains(q.Series, ".") {
		p.fail("%s=%.64s is not valid: it must have the form fragment.series, such as Water.use.", platform.Field("series"), q.Series)
	}
	if q.Parent != 0 && !q.ByGroup {
		p.fail("The parameter parent applies only to by=group. To select the devices of a group, use q=groupid:ID.")
	}
	return q
}

// id returns the value of a parameter that names a managed object, or 0 if the parameter is absent. The noun is for
// the error message.
func (p *parser) id(name, noun string) ids.Object {
	text := p.text(name)
	id, err := ids.ParseObject(text)
	if text != "" && (err != nil || id == 0) {
		p.fail("%s=%.40s is not valid: it must be the ID of a %s.", name, text, noun)
	}
	return id
}

// ParseDevices is like ParseQuery for the parameters that select devices.
func ParseDevices(get func(name string) string) (Devices, error) {
	p := &parser{get: get}
	devices := p.devices()
	return devices, p.err
}

// devices reads the parameters q and source. Unlike a list of devices, a report cannot show that it has ignored an
// unknown term of the search filter, so such a term is an error.
func (p *parser) devices() Devices {
	search, err := search.Parse(p.text("q"))
	p.err = cmp.Or(p.err, err)
	if len(search.Unknown) > 0 {
		p.fail("The search filter is not valid. %s", search.Unknown[0].Text)
	}
	return Devices{search, p.id("source", "device")}
}

func (p *parser) rules() metering.Rules {
	r := metering.Rules{Kind: metering.Kind(p.either("kind", string(metering.Interval), string(metering.Total)))}
	interval := p.text("interval")
	tolerance := p.text("tolerance")
	rollover := p.text("rollover")
	switch r.Kind {
	case metering.Interval:
		var err error
		r.Interval, err = human.ParseDuration(interval)
		if interval == "" {
			p.fail("kind=interval requires the time between two readings, such as %s=30m.", platform.Field("interval"))
		} else if err != nil || !metering.IsValidInterval(r.Interval) {
			p.fail("%s=%.40s is not valid: it must divide an hour, such as 15m or 1h, or be 1d.", platform.Field("interval"), interval)
		}
		if tolerance != "" || rollover != "" {
			p.fail("The parameters tolerance and rollover apply only to kind=total.")
		}
	case metering.Total:
		r.Tolerance = p.tolerance(tolerance)
		r.ByOwnInterval = tolerance == ""
		r.Rollover = p.rollover(rollover)
		if interval != "" {
			p.fail("The parameter %s applies only to kind=interval.", platform.Field("interval"))
		}
	default:
		p.fail("The parameter kind is required: interval if each reading is the consumption since the previous " +
			"reading, or total if each reading is the meter's running total.")
	}
	return r
}

func (p *parser) tolerance(text string) time.Duration {
	if text == "" {
		return DefaultTolerance
	}
	d, err := human.ParseDuration(text)
	if err != nil || d > metering.Reach {
		p.fail("tolerance=%.40s is not valid: it must be a duration of at most %s, such as 2h or 3d.",
			text, human.SingleUnitDuration(metering.Reach))
	}
	return d
}

func (p *parser) rollover(text string) metering.Amount {
	if text == "" {
		return metering.Amount{}
	}
	number, err := series.ParseNumber(text)
	amount, valid := metering.AmountOf(number)
	if err != nil || !valid || amount.Compare(metering.Amount{}) <= 0 {
		p.fail("rollover=%.40s is not valid: it must be the positive total at which the meter continues from 0, "+
			"such as 100000.", text)
	}
	return amount
}

// time reads a parameter that is a month, a date or a timestamp, and returns it in the given zone.
func (p *parser) time(name, example string, zone *time.Location) time.Time {
	text := p.required(name, example)
	if month, err := time.Parse("2006-01", text); err == nil {
		text = month.Format(time.DateOnly)
	}
	t, err := platform.ParseTimeIn(text, zone)
	if err != nil {
		p.fail("%s=%.40s is not valid: it must be a date such as %s.", name, text, example)
	}
	return t.In(zone)
}

// periods returns the periods of the query, or an error if its range does not consist of 1 to MaxPeriods whole periods.
func (q *Query) periods() (list []metering.CalendarPeriod, err error) {
	unprocessable := func(format string, args ...any) error {
		return api.Refuse(api.ErrUnprocessable, format, args...)
	}
	if q.From.Year() < 1970 || q.To.Year() > 4000 {
		return nil, unprocessable("The range must lie between the years 1970 and 4000.")
	}
	if !q.To.After(q.From) {
		return nil, unprocessable("The range is empty: %s must be later than %s. It is the first day after "+
			"the range, so October runs from dateFrom=2026-10-01 to dateTo=2026-11-01.", platform.Field("dateTo"), platform.Field("dateFrom"))
	}
	for i, t := range []time.Time{q.From, q.To} {
		if start := q.Period.Start(t); !start.Equal(t) {
			return nil, unprocessable("The range must consist of whole %ss, but %s is not the start of a %s in the "+
				"time zone %s. Use %s or %s.", q.Period, []string{"dateFrom", "dateTo"}[i], q.Period, t.Location(),
				start.Format(time.DateOnly), q.Period.Add(t, 1).Format(time.DateOnly))
		}
	}
	for period := range q.Period.Periods(q.From, q.To) {
		list = append(list, period)
		if len(list) > MaxPeriods {
			return nil, unprocessable("The range must not have more than %d %ss.", MaxPeriods, q.Period)
		}
	}
	return list, nil
}

// RangeName names the whole range of the query by its first and its last period, such as 2026-10-01/2026-10-15. A
// range of one period has the name of that period.
func (q *Query) RangeName() string {
	first := q.Period.Name(q.From)
	last := q.Period.Name(q.To.Add(-time.Millisecond))
	if first == last {
		return first
	}
	return first + "/" + last
}
