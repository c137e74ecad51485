// Package readingfile defines the rows of exported readings, and writes and reads them as Parquet files.
//
// Both directions stream, so their memory does not depend on the number of rows. [Reader] reads the rows that [Writer] has
// written, and [Table] reads the cells of any program's file for an import. The library parquet-go allocates whatever a
// file's headers ask for, so both walk the pages themselves, and let the library decode only what they have checked against
// limits. The writers assemble the pages themselves too, because the library's writer looks up each text of each row in a
// dictionary, which takes longer than reading the row from the store.
package readingfile

import (
	"math"

	"dormouse/codec/series"
)

// These are the names of the columns, which are the same in CSV and in Parquet.
const (
	ColumnTime       = "time"
	ColumnSource     = "source"
	ColumnDeviceName = "device_name"
	ColumnSeries     = "fragment.series"
	ColumnValue      = "value"
	ColumnUnit       = "unit"
	ColumnEndpoint   = "endpoint"
	ColumnType       = "type"
	// ColumnDeviceTime is empty or null unless the measurement has a time from the device's clock beside its own time.
	ColumnDeviceTime = "device_time"
	// ColumnExactValue exists only in Parquet. It is null unless the double in ColumnValue is a rounded form of the
	// stored number, such as a counter above 2^53. It then holds the number as text.
	ColumnExactValue = "exact_value"
)

// Columns returns the names of the columns that both CSV and Parquet have, in their order.
func Columns() []string {
	return []string{
		ColumnTime, ColumnSource, ColumnDeviceName, ColumnSeries, ColumnValue, ColumnUnit, ColumnEndpoint, ColumnType, ColumnDeviceTime,
	}
}

// Row is one reading: the value of one series of one device at one time. Rows can be compared with ==.
type Row struct {
	Time       int64  // Unix milliseconds
	Source     string // the ID of the device's managed object
	DeviceName string
	Series     string // has the form "fragment.series"
	Value      series.Number
	Unit       string
	Endpoint   string // empty if the source is not an LwM2M device
	Type       string // the type of the measurement
	DeviceTime int64  // Unix milliseconds, or 0 if there is none; consumption prefers it to Time
}

// numberOf is series.Double, but faster for whole numbers.
func numberOf(v float64) (series.Number, error) {
	if math.Abs(v) < 1e12 && v == float64(int64(v)) {
		return series.Int(int64(v)), nil
	}
	return series.Double(v)
}

// splitNumber returns the double that is nearest to n, and also the text of n if the double does not identify n.
func splitNumber(n series.Number) (nearest float64, exact string) {
	nearest = n.Float64()
	restored, err := numberOf(nearest)
	if err != nil || restored != n {
		exact = n.String()
	}
	return nearest, exact
}
