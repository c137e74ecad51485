package series

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Interval is the length of an aggregation period, as a number of calendar units such as minutes, days
// or months. Periods are aligned in UTC unless StartIn is used.
type Interval struct {
	Count int  `json:"count"`
	Unit  byte `json:"unit"` // one of s m h d w M q y
}

const units = "smhdwMqy"

// maxCount is the maximum Interval.Count. Intervals longer than any stored data would be useless.
const maxCount = 1_000_000

// ParseInterval parses a positive number followed by a unit, such as 25m, 7d, 1M (one month) or 1q (one
// quarter).
func ParseInterval(s string) (Interval, error) {
	if s != "" {
		n, err := strconv.Atoi(s[:len(s)-1])
		if unit := s[len(s)-1]; err == nil && n > 0 && n <= maxCount && strings.IndexByte(units, unit) >= 0 {
			return Interval{n, unit}, nil
		}
	}
	return Interval{}, fmt.Errorf("%.20q is not a valid interval: it must be a number followed by s, m, h, d, w, M, q or y, "+
		"such as 25m, 7d or 1M", s)
}

// Start returns the beginning of the aggregation period that contains t, in UTC. Periods are counted
// from the start of 1970, and weeks begin on Monday.
func (i Interval) Start(t time.Time) time.Time {
	t = t.UTC()
	switch i.Unit {
	case 'M', 'q', 'y':
		months := i.Count * map[byte]int{'M': 1, 'q': 3, 'y': 12}[i.Unit]
		n := (t.Year()-1970)*12 + int(t.Month()) - 1
		return time.Date(1970, time.Month(1+floor(int64(n), int64(months))), 1, 0, 0, 0, 0, time.UTC)
	}
	length := int64(i.Count) * map[byte]int64{'s': 1, 'm': 60, 'h': 3600, 'd': 86400, 'w': 7 * 86400}[i.Unit]
	offset := int64(0)
	if i.Unit == 'w' {
		offset = 4 * 86400 // 1970 began on a Thursday
	}
	return time.Unix(floor(t.Unix()-offset, length)+offset, 0).UTC()
}

// floor rounds n down to a multiple of length, also for negative n.
func floor(n, length int64) int64 {
	if rest := n % length; rest < 0 {
		return n - rest - length
	} else {
		return n - rest
	}
}

// Function is the name of an aggregation function, such as "min" or "avg", that summarizes the values
// of an interval.
type Function string

// Functions lists the aggregation functions, which are the same as in Cumulocity IoT.
var Functions = []Function{"min", "max", "avg", "sum", "count", "stdDevPop", "stdDevSamp"}

// ParseFunction returns the aggregation function named s, or an error that lists the valid names.
func ParseFunction(s string) (Function, error) {
	names := make([]string, len(Functions))
	for i, f := range Functions {
		if string(f) == s {
			return f, nil
		}
		names[i] = string(f)
	}
	return "", fmt.Errorf("%.20q is not a valid aggregation function: it must be one of %s", s, strings.Join(names, ", "))
}

// Extent holds the count, the limits and the mean of some values. The zero value contains no values.
type Extent struct {
	Min   Number  `json:"min"`
	Max   Number  `json:"max"`
	Count int     `json:"count"`
	Mean  float64 `json:"mean"` // computed with Welford's algorithm
}

// Add updates the statistics with the value n.
func (e *Extent) Add(n Number) {
	switch {
	case e.Count == 0:
		e.Min = n
		e.Max = n
	case n.kind == e.Min.kind && n.kind == e.Max.kind && n.kind <= maxPlaces:
		e.Min.bits = uint64(min(int64(e.Min.bits), int64(n.bits)))
		e.Max.bits = uint64(max(int64(e.Max.bits), int64(n.bits)))
	case n.Compare(e.Max) > 0:
		e.Max = n
	case n.Compare(e.Min) < 0:
		e.Min = n
	}
	e.Count++
	v := n.Float64()
	d := v - e.Mean
	if count := float64(e.Count); math.IsInf(d, 0) {
		e.Mean += v/count - e.Mean/count
	} else {
		e.Mean += d / count
	}
}

// Aggregate holds running statistics of the values in one interval. The zero value contains no values.
type Aggregate struct {
	Extent
	Sum  Number  `json:"sum"`  // exact if all values are decimals
	Rest float64 `json:"rest"` // the sum of squared differences from the mean, for Welford's algorithm
}

// Add updates the statistics with the value n.
func (a *Aggregate) Add(n Number) {
	v := n.Float64()
	d := v - a.Mean
	a.Extent.Add(n)
	a.Sum = a.Sum.plus(n)
	a.Rest = min(a.Rest+d*(v-a.Mean), math.MaxFloat64) // JSON cannot hold an infinity
}

// Value returns the result of the aggregation function f. ok is false if the result is undefined: every
// function but count needs at least one value, and the sample standard deviation needs two.
func (a *Aggregate) Value(f Function) (n Number, ok bool) {
	v := 0.0
	switch {
	case f == "count":
		return Int(int64(a.Count)), true
	case a.Count == 0:
		return n, false
	case f == "min":
		return a.Min, true
	case f == "max":
		return a.Max, true
	case f == "avg":
		v = a.Mean
	case f == "sum":
		return a.Sum, true
	case a.Rest == math.MaxFloat64: // it has overflowed
		return n, false
	case f == "stdDevPop":
		v = math.Sqrt(a.Rest / float64(a.Count))
	case f == "stdDevSamp" && a.Count > 1:
		v = math.Sqrt(a.Rest / float64(a.Count-1))
	default:
		return n, false
	}
	n, err := Double(v)
	return n, err == nil
}

// plus returns the sum of n and o. The sum is exact if both are decimals and the result fits. Otherwise
// it is computed in floating point.
func (n Number) plus(o Number) Number {
	places := max(n.kind, o.kind)
	a, ok := n.scaled(places)
	b, too := o.scaled(places)
	if ok && too {
		return reduced(a+b, places)
	}
	inexact := n.Float64() + o.Float64()
	sum, err := Double(inexact)
	if err != nil { // the sum overflowed to infinity
		return Number{math.Float64bits(math.Copysign(math.MaxFloat64, inexact)), float}
	}
	return sum
}
