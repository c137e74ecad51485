package consumption

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// defaultDays is the length of the range that the page shows at first. The range ends with yesterday.
const defaultDays = 30

// settings holds what the page shows. Its URL has the parameters of the API, but the form gives the range as the first
// and the last day, in the parameters from and to. Whatever the URL leaves out has a default, or is proposed.
type settings struct {
	Filter, Source string
	ByGroup        bool
	Parent         string
	WithReadings   bool // see ShowsReadings

	Series, Unit, Kind            string
	Interval, Tolerance, Rollover string
	Doubt                         string // why no kind is proposed

	Period   metering.CalendarUnit
	From, To time.Time // whole periods; To is the start of the first day after the range
}

// parseSettings reads the parameters of the page's URL. After an error, the result has the default range.
func parseSettings(q url.Values, clock words.Clock) (settings, error) {
	get := func(name string) string { return strings.TrimSpace(q.Get(name)) }
	s := settings{
		Filter: get("q"), Source: get("source"), Parent: get("parent"), Series: get("series"),
	}
	s.ByGroup = get("by") == "group" && s.Source == ""
	s.WithReadings = get("withReadings") == "true"
	// The form names the series that its other fields describe. They do not apply once the user has chosen another one.
	if described := get("described"); described == "" || described == s.Series {
		s.Unit, s.Kind = get("unit"), get("kind")
		s.Interval, s.Tolerance, s.Rollover = get("interval"), get("tolerance"), get("rollover")
	}
	now := clock.Now.In(web.ZoneOf(clock))
	s.Period = metering.ByDay
	s.From = metering.ByDay.Add(now, -defaultDays)
	s.To = metering.ByDay.Start(now)
	if name := get("timeZone"); name != "" {
		zone, err := api.LoadZone(name)
		if err != nil {
			return s, web.InvalidInput("%.64q is not a valid time zone. Enter a name such as Europe/Berlin.", name)
		}
		now = now.In(zone)
	}
	err := s.parseRange(get, now)
	return s, err
}

// parseRange sets the range and its periods. It extends the range to whole periods, except that meter readings keep
// their due date and get days as their periods.
func (s *settings) parseRange(get func(name string) string, now time.Time) (err error) {
	from := metering.ByDay.Add(now, -defaultDays)
	to := metering.ByDay.Start(now)
	parse := func(text string, daysLater int) time.Time {
		if len(text) == len("2006-01") {
			text += "-01"
		}
		t, malformed := platform.ParseTimeIn(text, now.Location())
		if malformed != nil {
			err = web.InvalidInput("%.40q is not a valid date. Enter a date such as 2026-10-31.", text)
		}
		return metering.ByDay.Add(t.In(now.Location()), daysLater)
	}
	if text := get("to"); text != "" {
		to = parse(text, 1)
	} else if text := get("dateTo"); text != "" {
		to = parse(text, 0)
	}
	if text := cmp.Or(get("from"), get("dateFrom")); text != "" {
		from = parse(text, 0)
	}
	if err == nil && !to.After(from) {
		err = web.InvalidInput("The last day must not be before the first day.")
	}
	if err != nil {
		return err
	}
	if get("period") == string(metering.ByMonth) && (metering.ByMonth.Divides(from, to) || !s.WithReadings) {
		s.Period = metering.ByMonth
	}
	s.From = s.Period.Start(from)
	s.To = s.Period.Add(to.Add(-time.Millisecond), 1)
	return nil
}

// complete fills the fields that describe the readings from the best proposal, unless they are set. It reports whether
// the kind was proposed.
func (s *settings) complete(list *consumption.Proposals) (proposed bool) {
	p, found := list.Find(s.Series, s.Unit)
	if !found && s.Series != "" {
		p, found = list.Find(s.Series, "")
	}
	proposed = found && s.Kind == ""
	s.Series = cmp.Or(s.Series, p.Series)
	s.Unit = cmp.Or(s.Unit, p.Unit)
	s.Kind = cmp.Or(s.Kind, string(p.Kind))
	s.Interval = cmp.Or(s.Interval, p.Interval)
	s.Doubt = p.Doubt
	return proposed
}

// IsTotal reports whether the readings are running totals.
func (s settings) IsTotal() bool { return s.Kind == string(metering.Total) }

// ShowsReadings reports whether the page and the downloads have the meters' first and last readings.
func (s settings) ShowsReadings() bool {
	return s.WithReadings && s.IsTotal() && !s.ByGroup
}

// FirstDay returns the first day of the range, formatted for a date field.
func (s settings) FirstDay() string { return metering.ByDay.Name(s.From) }

// LastDay returns the last day of the range, formatted for a date field.
func (s settings) LastDay() string { return metering.ByDay.Name(s.To.Add(-time.Millisecond)) }

// Zone returns the name of the time zone.
func (s settings) Zone() string { return s.From.Location().String() }

// devicesQuery returns the API parameters that select the devices.
func (s settings) devicesQuery() url.Values {
	return web.NonEmptyQuery("q", s.Filter, "source", s.Source)
}

// withoutRange returns the parameters except those of the range and its time zone.
func (s settings) withoutRange() url.Values {
	pairs := []string{
		"q", s.Filter, "source", s.Source, "series", s.Series, "unit", s.Unit, "kind", s.Kind, "period", string(s.Period),
	}
	if s.IsTotal() {
		pairs = append(pairs, "tolerance", s.Tolerance, "rollover", s.Rollover)
	} else {
		pairs = append(pairs, "interval", s.Interval)
	}
	if s.ByGroup {
		pairs = append(pairs, "by", "group", "parent", s.Parent)
	}
	if s.ShowsReadings() {
		pairs = append(pairs, "withReadings", "true")
	}
	return web.NonEmptyQuery(pairs...)
}

// reportQuery returns the query of a scheduled report, which has no range. If the filter selects one group, its
// subgroups are the groups that get rows.
func (s settings) reportQuery() url.Values {
	s.Parent = cmp.Or(s.Parent, s.selectedGroup())
	return s.withoutRange()
}

// proposedReport returns the query with which the form for a scheduled report begins. If the page shows one calendar
// month of several devices, the report gets one row for each of them, like the page's table, and not one for each bar.
func (s settings) proposedReport() url.Values {
	q := s.reportQuery()
	if s.Source == "" && s.From.Equal(metering.ByMonth.Start(s.From)) && s.To.Equal(metering.ByMonth.Add(s.From, 1)) {
		q.Del("period")
		q.Set("sumPeriods", "true")
	}
	return q
}

// apiQuery returns all parameters for the API.
func (s settings) apiQuery() url.Values {
	q := s.reportQuery()
	q.Set("dateFrom", metering.ByDay.Name(s.From))
	q.Set("dateTo", metering.ByDay.Name(s.To))
	q.Set("timeZone", s.Zone())
	return q
}

// tableQuery returns the parameters of an export that has the rows of the page's table: the periods of a single device,
// or else one row for each device or group.
func (s settings) tableQuery() url.Values {
	q := s.apiQuery()
	q.Set("sumPeriods", strconv.FormatBool(s.Source == ""))
	if s.ByGroup {
		q.Set("withTotals", "false")
	}
	return q
}

// pageQuery returns the parameters of a page with these settings.
func (s settings) pageQuery() url.Values {
	q := s.withoutRange()
	q.Set("from", s.FirstDay())
	q.Set("to", s.LastDay())
	q.Set("timeZone", s.Zone())
	return q
}

func (s settings) address() string { return web.WithQuery(pagePath, s.pageQuery()) }

func (s settings) withRange(period metering.CalendarUnit, from, to time.Time) settings {
	s.Period = period
	s.From = from
	s.To = to
	return s
}

// selectedGroup returns the ID of the group if the filter names exactly one group, and does so by its ID.
func (s settings) selectedGroup() string {
	search, _ := search.Parse(s.Filter) // a filter that is too long selects no group
	return fleetview.SelectedGroupID(search)
}

// inGroup returns the settings for the devices of a group that has a row on the current page.
func (s settings) inGroup(id string) settings {
	parsed, _ := search.Parse(s.Filter) // the API has accepted the filter
	if s.selectedGroup() != "" {
		parsed = fleetview.WithoutKey(parsed, search.Group)
	}
	s.Filter = strings.TrimSpace(web.GroupFilter(id) + " " + parsed.String())
	s.ByGroup = false
	s.Parent = ""
	return s
}

// rangeLinks returns the links to the usual ranges.
func (s settings) rangeLinks(now time.Time) (links []web.Tab) {
	now = now.In(s.From.Location())
	day := metering.ByDay
	month := metering.ByMonth
	add := func(name string, period metering.CalendarUnit, from, to time.Time) {
		here := s.Period == period && s.From.Equal(from) && s.To.Equal(to)
		links = append(links, web.Tab{Name: name, Address: s.withRange(period, from, to).address(), Here: here})
	}
	add("30 days", day, day.Add(now, -defaultDays), day.Start(now))
	add("This month", day, month.Start(now), day.Add(now, 1))
	add("Last month", day, month.Add(now, -1), month.Start(now))
	add("12 months", month, month.Add(now, -11), month.Add(now, 1))
	return links
}
