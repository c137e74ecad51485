package api

import (
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// SummaryPeriods maps the values of the export's parameter "every" to the lengths of the periods.
var SummaryPeriods = map[string]series.Interval{
	"hour": {Count: 1, Unit: 'h'}, "day": {Count: 1, Unit: 'd'}, "month": {Count: 1, Unit: 'M'},
}

// SelectsSeries reports whether the export's parameter "series" selects the series with the given name, which has the
// form fragment.series. The parameter is such a name or a fragment, and selects all series if it is empty.
func SelectsSeries(parameter, name string) bool {
	rest, hasPrefix := strings.CutPrefix(name, parameter)
	return parameter == "" || hasPrefix && (rest == "" || rest[0] == '.')
}

// Periods divides time into periods that are aligned to the local time of a zone.
type Periods struct {
	Length series.Interval
	Zone   *time.Location
}

// Summary describes the values that one series of one source has in one period and in one unit.
type Summary struct {
	Start      int64 // the beginning of the period, in Unix milliseconds
	Source     ids.Object
	SourceName string
	Endpoint   string
	Series     series.Series
	series.Extent
	Last series.Number // the newest value; of several with the same time, the one that was stored last
}
