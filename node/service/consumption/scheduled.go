package consumption

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// reportParameters lists the parameters that the query of a scheduled report may have.
var reportParameters = []string{
	"q", "source", "series", "unit", "kind", "interval", "tolerance", "rollover", "period", "by", "parent", "sumPeriods",
	"withReadings",
}

// parseReportQuery parses the URL-encoded query of a scheduled report, which has no range. Every error is a
// api.ErrUnprocessable, because the query is part of a request's body.
func parseReportQuery(query string) (Query, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return Query{}, api.Refuse(api.ErrUnprocessable,
			"The query must be URL-encoded, such as series=Water.use&unit=l&kind=total: %v.", err)
	}
	p := &parser{get: values.Get}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch {
		case name == "dateFrom" || name == "dateTo" || name == "timeZone" || name == "format":
			p.fail("The query must not have the parameter %s, because the report sets it.", name)
		case !slices.Contains(reportParameters, name):
			p.fail("The query has the unknown parameter %.40q. The parameters are %s.",
				name, strings.Join(reportParameters, ", "))
		case len(values[name]) > 1:
			p.fail("The query has the parameter %s more than once.", name)
		}
	}
	q := p.withoutRange()
	if p.err != nil {
		return q, api.Refuse(api.ErrUnprocessable, "%v", api.MessageOf(p.err))
	}
	return q, nil
}

// CheckReportQuery checks the URL-encoded query of a report that is sent every "day" or every "month". The query has
// the parameters of the API except dateFrom, dateTo, timeZone and format. An error is a api.ErrUnprocessable.
func CheckReportQuery(query, every string) error {
	q, err := parseReportQuery(query)
	if err == nil && q.Period == metering.ByMonth && every == string(metering.ByDay) {
		return api.Refuse(api.ErrUnprocessable, "A daily report cannot have period=month in its query.")
	}
	return err
}

// ErrAwaited says that a meter has yet to upload its readings up to the end of a report's range.
var ErrAwaited = errors.New("the readings of a meter do not reach the end of the range yet")

// WriteReport is like Export for the query of a scheduled report, whose filter the argument devices replaces.
// The times from and to are starts of days in the zone.
// If the query names no period, the period is a month if the range consists of whole months, and otherwise a day.
// The summary consists of lines for the text of the email. If mayWait is true, the error can be ErrAwaited.
func (s *Service) WriteReport(
	ctx context.Context, w io.Writer, query string, devices search.Search, from, to time.Time, zone *time.Location, format string, mayWait bool,
) (summary string, err error) {
	q, err := parseReportQuery(query)
	if err != nil {
		return "", err
	}
	q.Search = devices
	q.From, q.To = from.In(zone), to.In(zone)
	q.choosePeriod()
	q.mayWait = mayWait
	whole, err := s.export(ctx, w, q, format)
	if err != nil {
		return "", err
	}
	summary = summarize(whole, q.Unit)
	if !devices.MaySpare() {
		return summary, nil
	}
	found, err := findCompletely(ctx, func(p api.Page) (api.Found, error) { return s.Finder.Find(ctx, devices, p) }, api.Page{Size: 1})
	if found.Spared > 0 {
		summary += "\n" + found.SparedNote() + "\n"
	}
	return summary, err
}

// summarize states the total of a report, and how many of its meters need a check.
func summarize(whole metering.Tally, unit string) string {
	unit = " " + strings.Join(strings.Fields(unit), " ")
	if unit == " "+NoUnit {
		unit = ""
	}
	sum := newTotal("", whole)
	total := "no usable readings"
	if sum.Value != nil {
		total = sum.Value.String() + unit
	} else if sum.Devices == 0 {
		total = "none, because the report selects no meter that was in service"
	}
	if !whole.Unallocated.IsZero() {
		total += ", and a further " + whole.Unallocated.String() + unit + " unallocated"
	}
	causes := fmt.Sprintf("%d incomplete, %d missing", whole.Incomplete, whole.Missing)
	return fmt.Sprintf("Total:     %s\nMeters:    %d\nDoubtful:  %d (%s)\n",
		total, sum.Devices, whole.Incomplete+whole.Missing, causes)
}
