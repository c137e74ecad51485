package scope

import (
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
)

// Telemetry is a api.Telemetry that shows and changes only the data of the objects in a scope.
type Telemetry struct {
	objects Backend
	inner   api.Telemetry
}

var _ api.Telemetry = Telemetry{}

// Telemetry restricts the tenant's measurements, events and alarms to the scope of b.
func (b Backend) Telemetry(t api.Telemetry) Telemetry { return Telemetry{b, t} }

// SourceRequired is the code of the refusal of a list that names no source.
const SourceRequired = "SOURCE_REQUIRED"

func errNeedsSource(what string) error {
	m := platform.Messagef("A user who is limited to device groups can list %s only for selected devices. "+
		"Specify the parameter source, device, group or filter.", what)
	m.Code = SourceRequired
	return api.Refuse(api.ErrForbidden, "%v", m)
}

func errNoRecord(what, id string) error {
	return api.Refuse(api.ErrNotFound, "There is no %s with ID %q.", what, id)
}

// requireAll returns api.ErrNotFound unless all sources are in the scope.
func (t Telemetry) requireAll(ctx context.Context, sources []ids.Object) error {
	inScope, err := t.objects.inner.EachInScope(ctx, sources)
	if i := slices.Index(inScope, false); i >= 0 {
		return errNoObject(sources[i])
	}
	return err
}

// Measurements lists the measurements of selected sources in the scope.
func (t Telemetry) Measurements(ctx context.Context, f api.MeasurementFilter, p api.Page) (none api.List[platform.Measurement], err error) {
	err = t.requireSource(ctx, f)
	if err != nil {
		return none, err
	}
	return t.inner.Measurements(ctx, f, p)
}

// EachMeasurement visits the measurements of one source in the scope.
func (t Telemetry) EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	err := t.requireSource(ctx, f)
	if err != nil {
		return err
	}
	return t.inner.EachMeasurement(ctx, f, visit)
}

// EachSummary visits the summaries of one source in the scope.
func (t Telemetry) EachSummary(ctx context.Context, f api.MeasurementFilter, periods api.Periods, visit func(*api.Summary) error) error {
	err := t.requireSource(ctx, f)
	if err != nil {
		return err
	}
	return t.inner.EachSummary(ctx, f, periods, visit)
}

func (t Telemetry) requireSource(ctx context.Context, f api.MeasurementFilter) error {
	if !f.HasSource && f.Devices != nil {
		return nil
	}
	if !f.HasSource {
		return errNeedsSource("measurements")
	}
	return t.objects.require(ctx, f.Source)
}

// Measurement returns a measurement of a source in the scope.
func (t Telemetry) Measurement(ctx context.Context, id string) (platform.Measurement, error) {
	m, err := t.inner.Measurement(ctx, id)
	if err := t.objects.requireOwner(ctx, m.Source, err, errNoRecord("measurement", id)); err != nil {
		return platform.Measurement{}, err
	}
	return m, nil
}

// Series returns a table of the series of one source in the scope.
func (t Telemetry) Series(ctx context.Context, q api.SeriesQuery) (platform.SeriesTable, error) {
	if err := t.objects.require(ctx, q.Source); err != nil {
		return platform.SeriesTable{}, err
	}
	return t.inner.Series(ctx, q)
}

// SupportedSeries lists the series of a source in the scope.
func (t Telemetry) SupportedSeries(ctx context.Context, source ids.Object) ([]series.Series, error) {
	if err := t.objects.require(ctx, source); err != nil {
		return nil, err
	}
	return t.inner.SupportedSeries(ctx, source)
}

// Reported lists the events of sources in the scope.
func (t Telemetry) Reported(ctx context.Context, f api.ReportFilter, p api.Page) (none api.List[platform.Event], err error) {
	if len(f.Sources) == 0 && f.Devices == nil {
		return none, errNeedsSource("events")
	}
	if err := t.restrict(ctx, &f); err != nil {
		return none, err
	}
	return t.inner.Reported(ctx, f, p)
}

// ReportedEvent returns an event of a source in the scope.
func (t Telemetry) ReportedEvent(ctx context.Context, id string) (platform.Event, error) {
	e, err := t.inner.ReportedEvent(ctx, id)
	if err := t.objects.requireOwner(ctx, e.Source, err, errNoRecord("event", id)); err != nil {
		return platform.Event{}, err
	}
	return e, nil
}

// EventFile opens the attachment of an event in the scope.
func (t Telemetry) EventFile(ctx context.Context, id string) (api.Binary, error) {
	if _, err := t.ReportedEvent(ctx, id); err != nil {
		return api.Binary{}, err
	}
	return t.inner.EventFile(ctx, id)
}

// restrict changes a filter so that it selects only sources in the scope. It returns api.ErrNotFound
// if the filter names a foreign source.
func (t Telemetry) restrict(ctx context.Context, f *api.ReportFilter) error {
	if t.objects.scope == nil {
		return ErrDenied
	}
	if len(f.Sources) == 0 && f.Devices == nil || f.Groups != nil {
		f.Groups = t.objects.scope.Intersect(f.Groups)
	}
	return t.requireAll(ctx, f.Sources)
}

// Alarms lists the matching alarms of the scope.
func (t Telemetry) Alarms(ctx context.Context, f api.AlarmFilter, p api.Page) (api.List[platform.Alarm], error) {
	if err := t.restrict(ctx, &f.ReportFilter); err != nil {
		return api.List[platform.Alarm]{}, err
	}
	return t.inner.Alarms(ctx, f, p)
}

// Alarm returns an alarm of a source in the scope.
func (t Telemetry) Alarm(ctx context.Context, id string) (platform.Alarm, error) {
	a, err := t.inner.Alarm(ctx, id)
	if err := t.objects.requireOwner(ctx, a.Source, err, errNoRecord("alarm", id)); err != nil {
		return platform.Alarm{}, err
	}
	return a, nil
}

// UpdateAlarm changes an alarm of a source in the scope.
func (t Telemetry) UpdateAlarm(ctx context.Context, id string, c platform.AlarmChange) (platform.Alarm, error) {
	if _, err := t.Alarm(ctx, id); err != nil {
		return platform.Alarm{}, err
	}
	return t.inner.UpdateAlarm(ctx, id, c)
}

// UpdateAlarms sets the status of the matching alarms of the scope.
func (t Telemetry) UpdateAlarms(ctx context.Context, f api.AlarmFilter, to series.Status) (changed int64, err error) {
	if err := t.restrict(ctx, &f.ReportFilter); err != nil {
		return 0, err
	}
	return t.inner.UpdateAlarms(ctx, f, to)
}

// ActiveAlarms counts the open alarms of a source in the scope.
func (t Telemetry) ActiveAlarms(ctx context.Context, source ids.Object) (map[series.Severity]int, error) {
	if err := t.objects.require(ctx, source); err != nil {
		return nil, err
	}
	return t.inner.ActiveAlarms(ctx, source)
}

// AlarmGroups counts the open alarms of the scope, by type and severity.
func (t Telemetry) AlarmGroups(ctx context.Context) (api.AlarmGroups, error) {
	return t.AlarmGroupsIn(ctx, nil)
}

// AlarmGroupsIn is like AlarmGroups, but counts only the alarms in those of the given device groups that
// are in the scope. A nil list means the whole scope.
func (t Telemetry) AlarmGroupsIn(ctx context.Context, groups []ids.Object) (api.AlarmGroups, error) {
	if t.objects.scope == nil {
		return api.AlarmGroups{}, ErrDenied
	}
	return t.inner.AlarmGroupsIn(ctx, t.objects.scope.Intersect(groups))
}
