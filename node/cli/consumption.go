package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
)

// consumptionCommand holds the flags of `dormouse consumption`.
type consumptionCommand struct {
	*invocation
	selected                                          selection
	series, unit, kind, interval, tolerance, rollover string
	month, since, until, period, zone                 string
	by, output                                        string
	sumPeriods, readings, csv, json, listSeries       bool
}

func init() { register(declareConsumption) }

func declareConsumption(inv *invocation) command {
	c := &consumptionCommand{invocation: inv}
	return command{
		Use: "consumption", Short: "show or export the consumption of meters per day or month", Topic: cmdtree.Devices,
		Run: c.run, Flags: c.flags,
		Once: "series unit kind interval tolerance rollover month since until period zone by output",
		Long: `The command prints a row for each device and period, followed by the totals. Gaps, resets and rollovers are flagged,
and nothing is interpolated. The default range is the previous month. If you omit the series, unit, kind or interval,
the command infers it from the stored measurements, and says what it has chosen. If the measurements do not show the kind,
you must specify --kind.

With --output or --csv, the command exports all rows, with a column for each attribute of the devices.
If an export fails, the exit status is 1, and no file is written. On standard output, the last line then states that the export is incomplete.

  dormouse consumption --list-series
  dormouse consumption --group North --month 2026-10 --period day --zone Europe/Berlin
  dormouse consumption --series Water.use --unit l --kind interval --interval 30m --month 2026-10 --output october.xlsx
  dormouse consumption --readings --since 2026-03-15 --until 2026-10-15 --zone Europe/Berlin --output billing.xlsx`,
	}
}

func (c *consumptionCommand) flags(f *flagSet) {
	c.selected.flags(f)
	f.StringVar(&c.series, "series", "", "use the readings of this `SERIES`, such as Water.use")
	f.StringVar(&c.unit, "unit", "", "use only readings in this `UNIT`, such as l; none selects readings without a unit")
	f.StringVar(&c.kind, "kind", "", "the `KIND` of the readings: interval for the consumption since the previous "+
		"reading, or total for a running total")
	f.StringVar(&c.interval, "interval", "", "for the kind interval, the `DURATION` between two readings, such as 30m or 1d")
	f.StringVar(&c.tolerance, "tolerance", "", "for the kind total, a reading counts for the end of a period if it "+
		"lies less than this `DURATION` before it (default: the meter's own interval, at most 24h)")
	f.StringVar(&c.rollover, "rollover", "", "for the kind total, the `NUMBER` at which the meter continues from 0")
	f.StringVar(&c.month, "month", "", "report on this `MONTH`, such as 2026-10")
	f.StringVar(&c.since, "since", "", "begin the range with this `DATE`, such as 2026-10-01")
	f.StringVar(&c.until, "until", "", "end the range before this `DATE`; by default, --since reaches up to the current period")
	f.StringVar(&c.period, "period", "month", "the `PERIOD` of a row: day or month")
	f.StringVar(&c.zone, "zone", "UTC", "use the days and months of this time `ZONE`, such as Europe/Berlin")
	f.StringVar(&c.by, "by", "device", "`WHAT` gets rows: device, or group for the groups directly below --group or "+
		"for the topmost groups")
	f.BoolVar(&c.sumPeriods, "sum-periods", false, "give each device or group one row for the whole range")
	f.BoolVar(&c.readings, "readings", false, "for the kind total, give each meter one row with its first and last "+
		"reading; the range may then consist of any days")
	f.StringVar(&c.output, "output", "", "export to this `FILE`, whose name ends in .csv or .xlsx; the file is "+
		"created or replaced only if the export completes")
	f.BoolVar(&c.csv, "csv", false, "export as CSV to standard output")
	f.BoolVar(&c.json, "json", false, "print the API's response as JSON")
	f.BoolVar(&c.listSeries, "list-series", false, "list the series of the selected devices, with the unit, kind and "+
		"interval that their readings suggest")
}

func (c *consumptionCommand) run() error {
	format, err := c.exportFormat()
	if err != nil {
		return err
	}
	if c.readings && c.since != "" && !c.invocation.flags.Changed("period") {
		c.period = string(metering.ByDay)
	}
	query, err := c.timeRange(time.Now())
	if err != nil {
		return err
	}
	if err := c.selectDevices(query); err != nil {
		return err
	}
	if c.listSeries {
		return c.printSeries(query)
	}
	if err := c.chooseSeries(query); err != nil {
		return err
	}
	switch address := consumption.Path + "?" + query.Encode(); {
	case format != "":
		return c.export(query, format)
	case c.json:
		return c.printJSON(c.api.do(http.MethodGet, address, nil))
	case c.by == "group":
		return c.printGroups(address)
	default:
		return c.printDevices(address)
	}
}

// timeRange returns the query parameters for the range, its periods and its time zone.
func (c *consumptionCommand) timeRange(now time.Time) (url.Values, error) {
	zone, err := api.LoadZone(c.zone)
	if err != nil {
		return nil, wrong("--zone %q is not a valid time zone: specify a zone such as Europe/Berlin, UTC or +05:45", c.zone)
	}
	period := metering.CalendarUnit(c.period)
	now = now.In(zone)
	if period != metering.ByDay && period != metering.ByMonth {
		return nil, wrong("--period %q is not valid: it must be day or month", c.period)
	}
	from := metering.ByMonth.Add(now, -1)
	to := metering.ByMonth.Start(now)
	switch {
	case c.month != "" && c.since+c.until != "":
		return nil, wrong("--month cannot be combined with --since or --until")
	case c.month != "":
		month, err := time.Parse("2006-01", c.month)
		if err != nil {
			return nil, wrong("--month %q is not valid: specify a month such as 2026-10", c.month)
		}
		from = metering.StartOfDay(month.Year(), month.Month(), 1, zone)
		to = metering.ByMonth.Add(from, 1)
	case c.since != "":
		if from, err = parseStartOfPeriod("--since", c.since, period, now); err != nil {
			return nil, err
		}
		to = period.Add(now, 1)
		if c.until != "" {
			if to, err = parseStartOfPeriod("--until", c.until, period, now); err != nil {
				return nil, err
			}
		}
		if !to.After(from) {
			return nil, wrong("--since must be earlier than --until, which is the first day after the range")
		}
	case c.until != "":
		return nil, wrong("--until requires --since")
	}
	return url.Values{
		"dateFrom": {from.Format(time.DateOnly)}, "dateTo": {to.Format(time.DateOnly)},
		"period": {c.period}, "timeZone": {c.zone},
	}, nil
}

// parseStartOfPeriod parses the value of the flag --since or --until. A relative time such as 7d means the start of
// the period that contains that time, and a date must be the start of a period.
func parseStartOfPeriod(flag, text string, period metering.CalendarUnit, now time.Time) (time.Time, error) {
	if month, err := time.Parse("2006-01", text); err == nil {
		text = month.Format(time.DateOnly)
	}
	t, err := parseTimeOrAge(text, now, now.Location())
	if err != nil {
		return t, err
	}
	start := period.Start(t.In(now.Location()))
	isRelative := !strings.Contains(text, "-")
	if !isRelative && !start.Equal(t) {
		return t, wrong("%s %s is not the start of a %s: specify a date such as %s, or another --period",
			flag, text, period, start.Format(time.DateOnly))
	}
	return start, nil
}

// selectDevices adds the parameters that select the devices, and that say what gets a row.
func (c *consumptionCommand) selectDevices(query url.Values) error {
	if c.by != "device" && c.by != "group" {
		return wrong("--by %q is not valid: it must be device or group", c.by)
	}
	query.Set("by", c.by)
	if c.readings {
		if c.by == "group" {
			return wrong("--readings cannot be combined with --by group, because a group has no dial")
		}
		query.Set("withReadings", "true")
		if !c.invocation.flags.Changed("period") {
			query.Del("period") // the node chooses months or days to suit the range
		}
		c.sumPeriods = c.sumPeriods || !c.invocation.flags.Changed("sum-periods")
	}
	query.Set("sumPeriods", strconv.FormatBool(c.sumPeriods))
	found, err := c.selected.lookUp(c.invocation)
	if err == nil && len(search.Selection{Text: found.filter}.GroupTerms()) > 0 {
		_, _, err = c.selected.review(c.invocation) // names a group that does not exist
	}
	if found.group != 0 && c.by == "group" {
		query.Set("parent", found.group.String())
	}
	found.addTo(query, "source")
	return err
}

// proposals asks the node which series the selected devices have.
func (c *consumptionCommand) proposals(query url.Values) (list consumption.Proposals, err error) {
	selection := url.Values{"q": query["q"], "source": query["source"]}
	err = c.fetch(consumption.SeriesPath, selection, &list)
	return list, err
}

// warnOfOtherUnit warns if a sample of the selected devices lacks the specified series or unit, because an exported
// file would then have no readings.
func (c *consumptionCommand) warnOfOtherUnit(query url.Values) {
	list, err := c.proposals(query) // the query itself reports a failure
	fits := func(p consumption.Proposal) bool { return p.Series == c.series && p.Unit == c.unit }
	if err == nil && len(list.Series) > 0 && !slices.ContainsFunc(list.Series, fits) {
		_ = c.say("Warning: the selected devices do not seem to store %s in the unit %s. --list-series shows their series and units.",
			shown(c.series), shown(c.unit))
	}
}

// chooseSeries adds the parameters that describe the readings. It takes those that no flag specifies from the node's
// proposal.
func (c *consumptionCommand) chooseSeries(query url.Values) error {
	lacksInterval := func() bool { return c.kind == string(metering.Interval) && c.interval == "" }
	if c.kind == "" && c.interval != "" {
		c.kind = string(metering.Interval)
	} else if c.kind == "" && c.tolerance+c.rollover != "" {
		c.kind = string(metering.Total)
	}
	if c.series == "" || c.unit == "" || c.kind == "" || lacksInterval() {
		list, err := c.proposals(query)
		if err != nil {
			return err
		}
		p, found := list.Find(c.series, c.unit)
		if !found {
			return errors.New("the selected devices have no matching series: --list-series shows the series that they have")
		}
		c.series, c.unit, c.kind = p.Series, cmp.Or(c.unit, p.Unit), cmp.Or(c.kind, string(p.Kind))
		if c.kind == "" {
			return wrong("cannot infer the kind of %s. %s Specify --kind total or --kind interval", shown(c.series), p.Doubt)
		}
		chosen := fmt.Sprintf("--series %s --unit %s --kind %s", shown(c.series), shown(c.unit), shown(c.kind))
		if lacksInterval() {
			c.interval = p.Interval
			if c.interval == "" {
				return wrong("cannot infer the interval of %s: specify it with --interval, which must divide an hour or be 1d",
					shown(c.series))
			}
			chosen += " --interval " + shown(c.interval)
		}
		_ = c.say("Using %s, as the stored measurements suggest.", chosen)
		c.saySampleSize(&list)
	} else if c.readings {
		c.warnOfOtherUnit(query)
	}
	if c.readings && c.kind == string(metering.Interval) {
		return wrong("--readings requires running totals, but %s has the kind interval", shown(c.series))
	}
	for name, value := range map[string]string{
		"series": c.series, "unit": c.unit, "kind": c.kind,
		"interval": c.interval, "tolerance": c.tolerance, "rollover": c.rollover,
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return nil
}
