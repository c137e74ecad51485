package consumption

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/scope"
	"dormouse/node/core/table"
)

// Service computes the consumption of the devices that one caller may see. It can run on any node.
type Service struct {
	Tenant  string
	Finder  Finder
	Reader  Reader
	Shards  ids.Shards
	Exports *Exports     // shared by all services of the node
	Pacer   *owner.Pacer // makes exports give way to devices
	TempDir string       // the directory of the files in which large selections are sorted
}

// Narrow returns a *Service that sees only the devices and groups in the scope. It implements scope.Narrower.
func (s *Service) Narrow(to *scope.Scope) (_ any, err error) {
	narrowed := *s
	narrowed.Finder, err = scope.Narrow(to, s.Finder)
	return &narrowed, err
}

// limits holds the limits of one kind of query, and the advice for a user who exceeds them.
type limits struct {
	devices, rows, values int64
	callsAtOnce           int // the number of concurrent calls to the leaders of shards
	advice                string
	isExport              bool
}

var jsonLimits = limits{MaxDevices, MaxRows, MaxValues, 4,
	"Choose a shorter range or fewer devices, or use the export, which has higher limits.", false}

// exportLimits returns the limits for a file.
func exportLimits(q *Query, format string) *limits {
	l := &limits{MaxExportDevices, math.MaxInt64, math.MaxInt64, parallel.Width(), "Choose a shorter range or fewer devices.", true}
	switch {
	case q.ByGroup:
		l.rows = MaxGroupRows
	case format == Excel:
		l.rows = table.MaxRows - 1 // the header is a row too
		l.advice = "Export CSV, which can have more rows than an Excel sheet, or choose a shorter range or fewer devices."
	}
	return l
}

func (l *limits) exceeded(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, format+" %s", append(args, l.advice)...)
}

// withinMaxTime runs query with a deadline of MaxTime, and returns an error that says so if the deadline expires.
func withinMaxTime(ctx context.Context, query func(context.Context) error) error {
	tooSlow := jsonLimits.exceeded("The query exceeded the time limit of %d s.", MaxTime/time.Second)
	ctx, cancel := context.WithTimeoutCause(ctx, MaxTime, tooSlow)
	defer cancel()
	err := query(ctx)
	if err != nil && errors.Is(context.Cause(ctx), tooSlow) && !errors.Is(err, api.ErrBusy) {
		return tooSlow
	}
	return err
}

// ByDevice returns the consumption of each device that matches the query.
func (s *Service) ByDevice(ctx context.Context, q Query) (Result[DeviceRow], error) {
	q.ByGroup = false
	return collect(ctx, s, q, (*computation).deviceRows)
}

// ByGroup returns the consumption of each group directly below the query's Parent.
func (s *Service) ByGroup(ctx context.Context, q Query) (Result[GroupRow], error) {
	q.ByGroup = true
	return collect(ctx, s, q, (*computation).groupRows)
}

// collect runs a query within the limits of a JSON response, and returns all rows that the function rows produces.
func collect[Row any](
	ctx context.Context, s *Service, q Query, rows func(*computation, context.Context, func(Row, attributeList) error) error,
) (Result[Row], error) {
	result := Result[Row]{Series: q.Series, Unit: q.Unit, TimeZone: q.From.Location().String(), Rows: []Row{}}
	err := withinMaxTime(ctx, func(ctx context.Context) error {
		c, err := s.prepare(ctx, q, &jsonLimits)
		if err != nil {
			return err
		}
		defer c.selection.close()
		result.Rows = slices.Grow(result.Rows, c.rowCount())
		err = rows(c, ctx, func(row Row, _ attributeList) error {
			result.Rows = append(result.Rows, row)
			return nil
		})
		result.Totals = c.totals()
		if q.SumPeriods {
			result.Range = new(newTotal(q.RangeName(), c.whole))
		}
		return err
	})
	return result, err
}
