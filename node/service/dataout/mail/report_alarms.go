package mail

import (
	"context"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// AlarmSource lists the alarms of one tenant.
type AlarmSource interface {
	Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (api.List[platform.Alarm], error)
}

// AlarmExporter is the ReportExporter for reports of TypeAlarms. Its functions name tenants as the API does.
//
// A report lists the alarms whose time from the first to the last occurrence overlaps its period. Selecting by the
// alarm's time alone would not do, because that time moves with each repetition: an alarm that keeps repeating would
// be in no report. It also lists the earlier alarms that the server has learned of during the period, because they
// may have arrived too late for their own report.
type AlarmExporter struct {
	Source func(tenant string) AlarmSource
	// WithSubgroups returns a group together with its subgroups, or api.ErrNotFound.
	WithSubgroups func(ctx context.Context, tenant string, group ids.Object) ([]ids.Object, error)
	// Devices finds the devices of a report whose query has a search filter.
	Devices func(tenant string) api.DeviceSelector
	// FormatLevel returns the level that is in force.
	FormatLevel func() format.Level
	// WriteTable writes the matching alarms in the format and the time zone of e.
	WriteTable func(ctx context.Context, w io.Writer, s AlarmSource, f api.AlarmFilter, e ReportExport) error
}

var alarmParameters = []string{"group", filterParameter, "severity", "status", "type"}

// parse converts the query of a report into a filter without a time range.
func (x AlarmExporter) parse(ctx context.Context, tenant, query string) (f api.AlarmFilter, err error) {
	values, _ := url.ParseQuery(query) // record.check has validated the query
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(alarmParameters, name) {
			return f, invalid("An alarm report does not have the parameter %.40q. Its parameters are %s",
				name, strings.Join(alarmParameters, ", "))
		}
	}
	f.Types = filter.List(values, "type")
	for _, name := range filter.List(values, "severity") {
		severity, ok := series.ParseSeverity(strings.ToUpper(name))
		if !ok {
			return f, invalid("The severity %.40q is not one of %s", name, strings.Join(series.Severities, ", "))
		}
		f.Severities = append(f.Severities, severity)
	}
	for _, name := range filter.List(values, "status") {
		status, ok := series.ParseStatus(strings.ToUpper(name))
		if !ok {
			return f, invalid("The status %.40q is not one of %s", name, strings.Join(series.Statuses, ", "))
		}
		f.Statuses = append(f.Statuses, status)
	}
	if !values.Has("group") {
		return f, nil
	}
	group, err := ids.ParseObject(values.Get("group"))
	if err != nil || len(values["group"]) > 1 {
		return f, invalid("The parameter group must be the numeric ID of one group, which \"dormouse groups list\" shows")
	}
	f.Groups, err = x.WithSubgroups(ctx, tenant, group)
	return f, err
}

// Check implements ReportExporter.
func (x AlarmExporter) Check(ctx context.Context, tenant, query, _ string) error {
	_, err := x.parse(ctx, tenant, query)
	values, _ := url.ParseQuery(query)
	if err != nil || !values.Has(filterParameter) {
		return err
	}
	parsed, err := search.ParseStrict(FilterOf(query))
	switch {
	case err != nil:
		return invalid("The search filter is not valid: %s", strings.TrimSuffix(err.Error(), "."))
	case len(parsed.Words) == 0 || len(values[filterParameter]) > 1:
		return invalid("The parameter q must be one search filter with a condition")
	}
	return format.Require(x.FormatLevel(), format.Ninth, "use a search filter in an alarm report")
}

// Write implements ReportExporter.
func (x AlarmExporter) Write(ctx context.Context, w io.Writer, e ReportExport) (summary string, err error) {
	f, err := x.parse(ctx, e.Tenant, e.Query)
	if err == nil && FilterOf(e.Query) != "" {
		e.Devices.Current = true
		f.Devices, err = x.Devices(e.Tenant).SelectDevices(ctx, e.Devices)
	}
	if err != nil {
		return "", err
	}
	return "", x.WriteTable(ctx, w, alarmsOfPeriod{x.Source(e.Tenant), e.From, e.To}, f, e)
}

// Link implements ReportExporter. The API cannot select alarms by their first occurrence, so the linked file also has the
// alarms that were raised after the period.
func (AlarmExporter) Link(e ReportExport) string {
	return platform.AlarmsPath + "?" + e.parameters().Encode()
}

const (
	// maxAlarmDelay is how long before a period an alarm that arrives during the period may have occurred.
	maxAlarmDelay = 35 * 24 * time.Hour
	// lateMark begins the cursors of the pages of such alarms.
	lateMark = "late "
)

// alarmsOfPeriod is an AlarmSource that lists the alarms that overlap a period, and then the earlier alarms that have
// arrived during the period.
type alarmsOfPeriod struct {
	all      AlarmSource
	from, to time.Time
}

func (s alarmsOfPeriod) Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (api.List[platform.Alarm], error) {
	p.Total = false // the total would include the alarms that are left out
	cursor, isLate := strings.CutPrefix(p.Cursor, lateMark)
	p.Cursor = cursor
	f.At = api.Span{From: s.from}
	if isLate {
		f.At = api.Span{From: s.from.Add(-maxAlarmDelay), To: s.from}
		f.Created = api.Span{From: s.from, To: s.to}
	}
	list, err := s.all.Alarms(ctx, f, p)
	list.Items = slices.DeleteFunc(list.Items, func(a platform.Alarm) bool { return !a.First.Before(s.to) })
	switch {
	case isLate && list.Cursor != "":
		list.Cursor = lateMark + list.Cursor
	case !isLate && list.Cursor == "":
		list.Cursor = lateMark
	}
	return list, err
}
