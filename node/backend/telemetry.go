package backend

import (
	"context"
	"io"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// Telemetry is what devices report. Lists are in order of time.
type Telemetry interface {
	// Measurements lists the oldest first, unless the filter says Revert.
	Measurements(ctx context.Context, f MeasurementFilter, p Page) (List[platform.Measurement], error)
	Measurement(ctx context.Context, id string) (platform.Measurement, error)
	// CreateMeasurements stores all or, where one is refused, none of a source; those of
	// sources before it stay. They come back with their IDs.
	CreateMeasurements(ctx context.Context, m []platform.Measurement) ([]platform.Measurement, error)
	DeleteMeasurement(ctx context.Context, id string) error
	DeleteMeasurements(ctx context.Context, f MeasurementFilter) error
	// Series are the values of some series of a source, side by side.
	Series(ctx context.Context, q SeriesQuery) (platform.SeriesTable, error)
	// SupportedSeries are those that a source has had; ErrNotFound without the source.
	SupportedSeries(ctx context.Context, source ids.Object) ([]series.Series, error)

	// Reported lists events: those in the life of devices, too.
	Reported(ctx context.Context, f ReportFilter, p Page) (List[platform.Event], error)
	ReportedEvent(ctx context.Context, id string) (platform.Event, error)
	CreateEvent(ctx context.Context, e platform.Event) (platform.Event, error)
	// UpdateEvent changes text and fragments; of those in the life of a device it is
	// ErrUnprocessable.
	UpdateEvent(ctx context.Context, id string, c platform.EventChange) (platform.Event, error)
	DeleteEvent(ctx context.Context, id string) error
	// NewEventFile begins the file of an event; ErrConflict where it has one, unless
	// that is to be replaced.
	NewEventFile(ctx context.Context, id string, replace bool) (EventFile, error)
	// EventFile is the file of an event, as an object that has its name and type.
	EventFile(ctx context.Context, id string) (Binary, error)
	DeleteEventFile(ctx context.Context, id string) error
	DeleteEvents(ctx context.Context, f ReportFilter) error

	Alarms(ctx context.Context, f AlarmFilter, p Page) (List[platform.Alarm], error)
	Alarm(ctx context.Context, id string) (platform.Alarm, error)
	// CreateAlarm raises one, or counts up the one of its type that is not cleared. Of a
	// source in maintenance nothing is stored: the alarm comes back with the ID NoAlarm.
	CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error)
	UpdateAlarm(ctx context.Context, id string, c platform.AlarmChange) (platform.Alarm, error)
	// UpdateAlarms gives all that match a status.
	UpdateAlarms(ctx context.Context, f AlarmFilter, to series.Status) error
	DeleteAlarms(ctx context.Context, f AlarmFilter) error
	// ActiveAlarms counts those of a source that are not cleared, by severity.
	ActiveAlarms(ctx context.Context, source ids.Object) (map[series.Severity]int, error)
	// AlarmGroups counts those of all sources. The caller must not change the result.
	AlarmGroups(ctx context.Context) (AlarmGroups, error)
}

// AlarmRaiser is the part of Telemetry with which a service raises and clears alarms of its own.
type AlarmRaiser interface {
	Alarms(ctx context.Context, f AlarmFilter, p Page) (List[platform.Alarm], error)
	CreateAlarm(ctx context.Context, a platform.Alarm) (platform.Alarm, error)
	UpdateAlarms(ctx context.Context, f AlarmFilter, to series.Status) error
}

// EventFile is bytes on their way to an event. Writes are as for Upload.
type EventFile interface {
	io.Writer
	// Finish makes them the event's. Without a name they get that of the event.
	Finish(ctx context.Context, name, media string) (platform.EventFile, error)
	// Drop ends an upload. What was finished stays.
	Drop()
}

// NoAlarm is the ID of an alarm that was not stored.
const NoAlarm = "null"

// Span is From ≤ t < To; the zero time is open.
type Span struct {
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
}

// Has reports that a time lies in the span.
func (s Span) Has(t time.Time) bool { return !t.Before(s.From) && (s.To.IsZero() || t.Before(s.To)) }

// ReportFilter chooses events or alarms; every field that is set must match. Lists have the
// newest first.
type ReportFilter struct {
	Sources  []ids.Object // none: all
	Types    []string
	Fragment string
	Value    *string // of the fragment, a text
	At       Span
	Created  Span
	Updated  Span
	Revert   bool // the oldest first
}

// AlarmFilter is a ReportFilter of alarms.
type AlarmFilter struct {
	ReportFilter
	Severities []series.Severity
	Statuses   []series.Status
}

// MeasurementFilter chooses measurements; every field that is set must match.
type MeasurementFilter struct {
	Source           ids.Object
	HasSource        bool // tells 0 from none
	Type             string
	Fragment, Series string    // of one of its values
	From, To         time.Time // From ≤ t < To; zero for open
	Revert           bool      // newest first
}

// Empty reports a filter that every measurement passes.
func (f MeasurementFilter) Empty() bool {
	f.Revert = false
	return f == MeasurementFilter{}
}

// SeriesQuery asks for a table of series.
type SeriesQuery struct {
	Source    ids.Object
	From, To  time.Time
	Series    []string // "fragment.series"; none: all
	Interval  series.Interval
	Functions []series.Function // none without an interval: each value is its min and max
	Revert    bool
	Zone      *time.Location // of LoadZone: its clocks cut the intervals; nil is UTC
}
