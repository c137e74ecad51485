package fleetseries

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
)

// Edges holds the boundaries of a chart's time buckets, in ascending Unix milliseconds. Bucket i covers
// the times from Edges[i] up to, but not including, Edges[i+1].
type Edges []int64

// Buckets returns the number of buckets.
func (e Edges) Buckets() int { return len(e) - 1 }

// From returns the start of the first bucket, in Unix milliseconds.
func (e Edges) From() int64 { return e[0] }

// To returns the end of the last bucket, in Unix milliseconds.
func (e Edges) To() int64 { return e[len(e)-1] }

func (e Edges) time(i int) time.Time { return time.UnixMilli(e[i]).UTC() }

// maxChosenBuckets is the maximum number of buckets if the query specifies no interval. It allows
// five-minute buckets for a whole day, even for the 25-hour day of a daylight saving change.
const maxChosenBuckets = 302

// chosenIntervals lists the bucket intervals that are tried, in order, if the query specifies no
// interval.
var chosenIntervals = []string{"1s", "5s", "15s", "30s", "1m", "2m", "5m", "10m", "15m", "30m", "1h", "2h", "3h", "6h", "12h", "1d", "2d", "1w", "1M", "1y", "10y"}

// cutRange divides the query's time range into buckets, and returns their boundaries and their interval. If
// the query specifies no interval, it picks the shortest of chosenIntervals that does not need too many
// buckets. It returns an error if the range is empty or needs too many buckets.
func cutRange(q *Query) (Edges, series.Interval, error) {
	from := max(q.From.UnixMilli(), 0)
	to := min(q.To.UnixMilli(), series.MaxTime+1)
	if from >= to {
		return nil, q.Interval, api.Refuse(api.ErrBadRequest, "dateFrom must be before dateTo, and the range must lie between the years 1970 and 4199.")
	}
	zone := cmp.Or(q.Zone, time.UTC)
	if q.Interval.Count > 0 {
		if edges := cutByInterval(from, to, q.Interval, zone, MaxBuckets); edges != nil {
			return edges, q.Interval, nil
		}
	} else {
		for _, name := range chosenIntervals {
			interval, _ := series.ParseInterval(name) // the names are valid
			if edges := cutByInterval(from, to, interval, zone, maxChosenBuckets); edges != nil {
				return edges, interval, nil
			}
		}
	}
	return nil, q.Interval, api.Refuse(api.ErrUnprocessable, "The time range would have more than %d intervals. Choose a longer aggregationInterval, or omit that parameter.", MaxBuckets)
}

// cutByInterval divides a time range into buckets that start at the interval's boundaries in the given
// time zone. The first and the last bucket may be shorter than the interval. It returns nil if there
// would be more than limit buckets.
func cutByInterval(from, to int64, interval series.Interval, zone *time.Location, limit int) Edges {
	edges := Edges{to}
	for to > from {
		if edges.Buckets() == limit {
			return nil
		}
		to = max(from, interval.StartIn(time.UnixMilli(to-1), zone).UnixMilli())
		edges = append(edges, to)
	}
	slices.Reverse(edges)
	return edges
}

// maxPeriods is the maximum number of periods into which a time range is divided for outlier detection.
const maxPeriods = 24

// periods returns the number of periods for outlier detection. A period is a run of consecutive buckets
// that lasts about an hour or more, so that most sensors have a value in it.
func (e Edges) periods() int {
	hours := (e.To() - e.From()) / time.Hour.Milliseconds()
	return int(max(1, min(hours, maxPeriods, int64(e.Buckets()))))
}

// periodOf returns the index of the outlier detection period that contains the bucket.
func (e Edges) periodOf(bucket int) int { return bucket * e.periods() / e.Buckets() }

// periodStart returns the index of the first bucket in an outlier detection period.
func (e Edges) periodStart(period int) int {
	return (period*e.Buckets() + e.periods() - 1) / e.periods()
}
