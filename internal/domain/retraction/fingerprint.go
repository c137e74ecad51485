package retraction

import (
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// Archives and shards store these fingerprints, so the functions must never change.

// Mark identifies readings of one source: either those with one value, or all values of a series at one time.
type Mark struct {
	Time  int64  `json:"time"` // Unix milliseconds
	Print uint32 `json:"print"`
}

// SeriesPrint is the fingerprint of the name of a series.
type SeriesPrint uint64

// PrintOf returns the fingerprint of a name of the form "fragment.series".
func PrintOf(name string) SeriesPrint { return SeriesPrint(fnv(fnvOffset, name)) }

// PrintsOf returns the fingerprint of each series of a shape.
func PrintsOf(shape *series.Shape) []SeriesPrint {
	prints := make([]SeriesPrint, len(shape.Series))
	for i, s := range shape.Series {
		prints[i] = PrintOf(s.Fragment + "." + s.Name)
	}
	return prints
}

// MarkAll returns the mark of all values that the series has at a time.
func (p SeriesPrint) MarkAll(ms int64) Mark { return Mark{ms, uint32(mix(uint64(p)))} }

// MarkValue returns the mark of one value of the series.
func (p SeriesPrint) MarkValue(ms int64, value series.Number) Mark {
	return Mark{ms, uint32(mix(p.with(value)))}
}

// Digest returns the fingerprint of a reading. The digest of many readings is the sum of their digests, so that it
// depends neither on their order nor on how they are stored.
func (p SeriesPrint) Digest(source ids.Object, ms int64, value series.Number) uint64 {
	return mix(mix(mix(p.with(value))+uint64(source)) + uint64(ms))
}

func (p SeriesPrint) with(value series.Number) uint64 {
	var buffer [16]byte
	return fnv(mix(uint64(p)), value.Append(buffer[:0]))
}

const fnvOffset, fnvPrime = 0xcbf29ce484222325, 0x100000001b3

// fnv continues an FNV-1a hash. Package hash/fnv cannot start from a given state.
func fnv[T string | []byte](hash uint64, data T) uint64 {
	for i := range len(data) {
		hash = (hash ^ uint64(data[i])) * fnvPrime
	}
	return hash
}

// mix is the finalizer of SplitMix64, which spreads each bit of x over the whole result.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Day is a day in UTC, counted from 1 January 1970.
type Day int32

const dayMillis = 24 * 60 * 60 * 1000

// DayOf returns the day of a time in Unix milliseconds, which must not be negative.
func DayOf(ms int64) Day { return Day(ms / dayMillis) }

// DaysOf returns the first and the last day that overlap a time bucket.
func DaysOf(b series.Bucket) (first, last Day) { return DayOf(b.Start()), DayOf(b.End() - 1) }

// Start returns the first Unix millisecond of the day.
func (d Day) Start() int64 { return int64(d) * dayMillis }

// End returns the first Unix millisecond after the day.
func (d Day) End() int64 { return d.Start() + dayMillis }

// Buckets returns the time buckets in which the day begins and ends, which may be the same.
func (d Day) Buckets() [2]series.Bucket {
	return [2]series.Bucket{series.BucketOf(d.Start()), series.BucketOf(min(d.End()-1, series.MaxTime))}
}

// String returns the date, such as 2027-01-06.
func (d Day) String() string { return time.UnixMilli(d.Start()).UTC().Format(time.DateOnly) }
