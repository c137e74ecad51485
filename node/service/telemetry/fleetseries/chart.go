// Package fleetseries aggregates one measurement series over many devices for a chart. It computes a
// band of minimum, mean and maximum, lines for individual sensors, and the outliers
// (docs/web.md).
//
// A sensor is one series of one device in one unit. The leader of each shard reduces its sensors to a
// Part, and the Service on the node that received the query merges the parts. The package does not read
// the store itself and keeps no state. A result is either complete or states what it leaves out.
package fleetseries

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// The API paths for a chart over many devices and for the list of their series.
const (
	ChartPath  = platform.DevicesPath + "/measurements"
	SeriesPath = platform.DevicesPath + "/supportedSeries"
)

// The limits of a query (docs/bounds.md).
const (
	MaxDevices      = 10_000
	MaxBuckets      = 750
	MaxMeasurements = 10_000_000 // the measurements that are read, including those of other series
	MaxTime         = 8 * time.Second
	MaxLines        = 8   // with at most this many sensors, each sensor gets a line
	MaxOutliers     = 20  // the outliers that are listed
	MaxOutlierLines = 4   // the most extreme outliers, which get a line
	MaxSeries       = 500 // the entries in a list of series
	MaxNameBytes    = 256 // the length of a series name or a unit
)

// NoUnit is the unit name under which values without a unit are grouped.
const NoUnit = "none"

// Query specifies the devices, the series and the time range for which a Chart is computed.
type Query struct {
	Search        search.Search
	Series        string // "fragment.series"
	WithInstances bool   // also include the series of further instances, such as T_1 for T
	Unit          string // "" chooses the unit that most sensors have
	From, To      time.Time
	Interval      series.Interval // the bucket size; if zero, it is chosen automatically
	Zone          *time.Location  // the time zone that buckets are aligned to; nil means UTC
	NoHold        bool            // do not carry a sensor's last value forward into empty buckets
}

// Chart is the API response that aggregates one measurement series over all devices that match a search
// filter.
type Chart struct {
	Series       string      `json:"series"`
	Unit         string      `json:"unit,omitempty"`
	Interval     string      `json:"interval"`
	Devices      int         `json:"devices"`
	Contributing int         `json:"contributingDevices"`
	Sensors      int         `json:"sensors"`
	Values       int64       `json:"values"`
	OtherUnits   []UnitCount `json:"otherUnits,omitempty"`
	Rows         []Row       `json:"rows"`
	Lowest       *Extreme    `json:"lowest,omitempty"`
	Highest      *Extreme    `json:"highest,omitempty"`
	Lines        []Line      `json:"lines"`
	Outliers     []Outlier   `json:"outliers"`
	OutlierCount int         `json:"outlierCount"`
	Compared     int         `json:"comparedSensors"`
	api.Gaps
}

// UnitCount reports how many sensors use a unit.
type UnitCount struct {
	Unit    string `json:"unit"`
	Sensors int    `json:"sensors"`
}

// Point holds the minimum, mean, maximum and number of the values in one time bucket.
type Point struct {
	Time   time.Time     `json:"time"`
	Until  time.Time     `json:"until"`
	Min    series.Number `json:"min"`
	Mean   float64       `json:"mean"`
	Max    series.Number `json:"max"`
	Values int64         `json:"values"`
}

// Row aggregates the values of all sensors in one time bucket of a chart. The field Sensors counts the
// contributing sensors, and the field Held counts those among them whose value was carried forward from an
// earlier bucket.
type Row struct {
	Point
	Sensors int `json:"sensors"`
	Held    int `json:"held"`
}

// Sensor identifies one measurement series of one device in an API response.
type Sensor struct {
	Source string `json:"source"` // the ID of the device
	Name   string `json:"name"`   // the name of the device
	Series string `json:"series"`
}

// Extreme describes the lowest or the highest value in a chart, and the sensor that reported it.
type Extreme struct {
	Sensor
	Value series.Number `json:"value"`
	Time  time.Time     `json:"time"` // the start of the first bucket that has the value
}

// Line holds the values of a single sensor, with one point per bucket in which the sensor reported.
// Values are not carried forward into empty buckets.
type Line struct {
	Sensor
	Points []Point `json:"points"`
}

// Outlier describes a sensor whose mean is far from the median of all sensors. The fields Time and Until are
// the start and end of the period in which the difference is largest.
type Outlier struct {
	Sensor
	Time   time.Time `json:"time"`
	Until  time.Time `json:"until"`
	Mean   float64   `json:"mean"`
	Median float64   `json:"median"`
}

// SeriesList is the API response that lists the measurement series that the devices matching a filter
// have reported.
type SeriesList struct {
	Devices   int           `json:"devices"`
	Series    []SeriesCount `json:"series"`
	Truncated bool          `json:"truncated,omitempty"`
	api.Gaps
}

// SeriesCount reports how many devices have ever reported a measurement series.
type SeriesCount struct {
	Series  string `json:"series"`
	Devices int    `json:"devices"`
}
