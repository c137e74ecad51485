package api

import (
	"context"
	"io"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// Telemetry reads and writes the measurements, events and alarms of devices. All lists are ordered by
// time.
type Telemetry interface {
	// Measurements lists the matching measurements, oldest first unless f.Revert is set.
	Measurements(ctx context.Context, f MeasurementFilter, p Page) (List[platform.Measurement], error)
	// EachMeasurement calls visit for all matching measurements in the same order, and stops at the first error. Its
	// memory does not depend on their number, and it gives way to devices.
	EachMeasurement(ctx context.Context, f MeasurementFilter, visit func(*StoredMeasurement) error) error
	// EachSummary calls visit for each period, source, series and unit that has matching measurements, in this order.
	EachSummary(ctx context.Context, f MeasurementFilter, periods Periods, visit func(*Summary) error) error
	Measurement(ctx context.Context, id string) (platform.Measurement, error)
	// CreateMeasurements stores measurements and returns them with their IDs. It stores nothing if a
	// source is unknown or a time is not accepted. After another error, each source has either all
	// of its measurements or none.
	CreateMeasurements(ctx context.Context, m []platform.Measurement) ([]platform.Measurement, error)
	// CreateMeasurementsOnce is like CreateMeasurements, but a repeated call stores nothing twice. With
	// a key, it skips the sources whose measurements a call with that key has stored. Without one, it
	// takes the measurements of each source, type and time as a sequence, and skips the leading part
	// with which the stored sequence already ends.
	CreateMeasurementsOnce(ctx context.Context, m []platform.Measurement, key IdempotencyKey) ([]platform.Measurement, error)
	DeleteMeasurement(ctx context.Context, id string) error
	DeleteMeasurements(ctx context.Context, f MeasurementFilter) error
	// Series returns the values of selected series of one source, as a table with a column for each
	// series.
	Series(ctx context.Context, q SeriesQuery) (platform.SeriesTable, error)
	// SupportedSeries returns the series for which a source has had measurements. It returns
	// ErrNotFound if the source does not exist.
	SupportedSeries(ctx context.Context, source ids.Object) ([]series.Series, error)

	// Reported lists the matching events, including the lifecycle events of devices.
	Reported(ctx context.Context, f ReportFilter, p Page) (List[platform.Event], error)
	ReportedEvent(ctx context.Context, id string) (platform.Event, error)
	CreateEvent(ctx context.Context, e platform.Event) (platform.Event, error)
	// UpdateEvent changes the text and the fragments of an event. It returns ErrUnprocessable for a
	// lifecycle event of a device.
	UpdateEvent(ctx context.Context, id string, c platform.EventChange) (platform.Event, error)
	DeleteEvent(ctx context.Context, id string) error
	// NewEventFile starts uploading the attachment of an event. It returns ErrConflict if the event
	// already has an attachment, unless replace is true.
	NewEventFile(ctx context.Context, id string, replace bool) (EventFile, error)
	// EventFile opens the attachment of an event. The managed object in the result carries the file's
	// name and type.
	EventFile(ctx context.Context, id string) (Binary, error)
	DeleteEventFile(ctx context.Context, id string) error
	DeleteEvents(ctx context.Context, f ReportFilter) error

	Alarms(ctx context.Context, f AlarmFilter, p Page) (List[platform.Alarm], error)
	Alarm(ctx context.Context, id string) (platform.Alarm, error)
	// CreateAlarm raises an alarm, or increments the count of the source's uncleared alarm of the same
	// type. If the source is in maintenance, nothing is stored and the returned alarm has the ID
	// NoAlarm.
	CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error)
	UpdateAlarm(ctx context.Context, id string, c platform.AlarmChange) (platform.Alarm, error)
	// UpdateAlarms sets the status of all matching alarms, and returns the number of alarms that it has changed.
	UpdateAlarms(ctx context.Context, f AlarmFilter, to series.Status) (changed int64, err error)
	DeleteAlarms(ctx context.Context, f AlarmFilter) error
	// ActiveAlarms returns the number of a source's uncleared alarms, by severity.
	ActiveAlarms(ctx context.Context, source ids.Object) (map[series.Severity]int, error)
	// AlarmGroups counts the uncleared alarms of all sources, by type and severity. The caller must not
	// modify the result.
	AlarmGroups(ctx context.Context) (AlarmGroups, error)
	// AlarmGroupsIn is like AlarmGroups, but counts only the alarms of the given device groups, which have
	// the same meaning as in ReportFilter.Groups.
	AlarmGroupsIn(ctx context.Context, groups []ids.Object) (AlarmGroups, error)
}

// AlarmRaiser is the subset of Telemetry that a service needs to raise and clear its own alarms.
type AlarmRaiser interface {
	Alarms(ctx context.Context, f AlarmFilter, p Page) (List[platform.Alarm], error)
	CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error)
	UpdateAlarms(ctx context.Context, f AlarmFilter, to series.Status) (changed int64, err error)
}

// ChangedAlarmsHeader is the response header of a bulk update that gives the number of changed alarms.
const ChangedAlarmsHeader = "Dormouse-Changed-Alarms"

// EventFile is an upload of an event's attachment that is in progress. Its Write method behaves like
// that of Upload.
type EventFile interface {
	io.Writer
	// Finish attaches the uploaded file to the event. If name is empty, the file is named after the
	// event.
	Finish(ctx context.Context, name, media string) (platform.EventFile, error)
	// Drop ends the upload and discards its data. A file that Finish has already stored is kept.
	Drop()
}

// NoAlarm is the placeholder ID that CreateAlarm returns for an alarm that was not stored because its source
// device is in maintenance mode.
const NoAlarm = "null"

// Span is the time range From ≤ t < To. A zero From or To leaves that end of the range unlimited.
type Span struct {
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
}

// Has reports whether t lies within the span.
func (s Span) Has(t time.Time) bool { return !t.Before(s.From) && (s.To.IsZero() || t.Before(s.To)) }

// ReportFilter selects events or alarms. A record must match every field that is set. By default, the
// newest record is listed first.
type ReportFilter struct {
	Sources  []ids.Object // empty selects all sources
	Types    []string
	Fragment string
	Value    *string // the string value that Fragment must have
	At       Span
	Created  Span
	Updated  Span
	Revert   bool // list the oldest record first

	// Groups restricts the sources to these device groups and their direct members, so the caller must
	// list subgroups too. Nil means no restriction, and an empty list selects nothing.
	Groups []ids.Object
	// Devices restricts the sources further.
	Devices *DeviceSet
}

// AlarmFilter selects alarms. It extends ReportFilter with conditions on severity and status.
type AlarmFilter struct {
	ReportFilter
	Severities []series.Severity
	Statuses   []series.Status
}

// MeasurementFilter selects measurements. A measurement must match every field that is set.
type MeasurementFilter struct {
	Source           ids.Object
	HasSource        bool // distinguishes a Source of 0 from no source
	Type             string
	Fragment, Series string    // must match one of the measurement's values
	From, To         time.Time // From ≤ t < To; a zero time means no limit
	Revert           bool      // newest first

	Devices *DeviceSet // restricts the sources; DeleteMeasurements takes none
}

// Empty reports whether the filter has no conditions, so that it matches every measurement.
func (f MeasurementFilter) Empty() bool {
	f.Revert = false
	return f == MeasurementFilter{}
}

// MeasurementExportPath is the route that streams all matching measurements.
const MeasurementExportPath = platform.MeasurementsPath + "/export"

// StoredMeasurement is a measurement as Telemetry.EachMeasurement passes it. It is valid only during the call, except
// for SourceName, Endpoint and Shape, which never change.
type StoredMeasurement struct {
	series.Key // the source and the time
	// SourceText is the ID of the source in decimal digits, or empty. An export sets it, because formatting the ID for
	// each row would take a quarter of its time.
	SourceText string
	SourceName string
	Endpoint   string        // the endpoint name of the source, or empty if it is not an LwM2M device
	Shape      *series.Shape // the type, and the name and unit of each value
	Row        series.Row    // has one value for each series of Shape
}

// SeriesQuery selects the measurement series of one source for Telemetry.Series, and specifies how to
// aggregate their values.
type SeriesQuery struct {
	Source    ids.Object
	From, To  time.Time
	Series    []string // names of the form "fragment.series"; empty selects all series
	Interval  series.Interval
	Functions []series.Function // empty if there is no interval; each value is then its own minimum and maximum
	Revert    bool
	Zone      *time.Location // the zone (from LoadZone) in which intervals are aligned; nil means UTC
}
