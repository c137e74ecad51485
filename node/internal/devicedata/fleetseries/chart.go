// Package fleetseries computes one series over many devices: a band of minimum, mean and maximum,
// single lines, and the outliers (docs/many-devices.md).
//
// A sensor is one series of one device in one unit. The leader of each shard reduces its sensors
// to a Part, and the Service at the node that was asked merges the parts. The package reads no
// store itself and keeps nothing. A result is whole, or names what it leaves out.
package fleetseries

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// Paths of the API.
const (
	ChartPath  = platform.DevicesPath + "/measurements"
	SeriesPath = platform.DevicesPath + "/supportedSeries"
)

// Bounds of a query (docs/bounds.md).
const (
	MaxDevices      = 10_000
	MaxBuckets      = 750
	MaxMeasurements = 10_000_000 // that are read, also those of other series
	MaxTime         = 8 * time.Second
	MaxLines        = 8   // up to so many sensors, each has a line
	MaxOutliers     = 20  // that are named
	MaxOutlierLines = 4   // the farthest outliers have a line
	MaxSeries       = 500 // in a list of series
	MaxNameBytes    = 256 // of a series or a unit
)

// NoUnit is the name of the unit of values that have none.
const NoUnit = "none"

// Query asks for a Chart.
type Query struct {
	Search        words.Search
	Series        string // "fragment.series"
	WithInstances bool   // also the series of further instances, such as T_1 for T
	Unit          string // "" chooses the unit that most sensors have
	From, To      time.Time
	Interval      series.Interval // the zero value chooses one
	Zone          *time.Location  // whose clocks cut the buckets; nil is UTC
	NoHold        bool            // a sensor counts only in buckets in which it has a value
}

// Chart is one series over the devices that a filter finds.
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
	backend.Gaps
}

// UnitCount says how many sensors have a unit.
type UnitCount struct {
	Unit    string `json:"unit"`
	Sensors int    `json:"sensors"`
}

// Point sums up the values of one bucket.
type Point struct {
	Time   time.Time     `json:"time"`
	Until  time.Time     `json:"until"`
	Min    series.Number `json:"min"`
	Mean   float64       `json:"mean"`
	Max    series.Number `json:"max"`
	Values int64         `json:"values"`
}

// Row is one bucket of the band.
type Row struct {
	Point
	Sensors int `json:"sensors"`
	Held    int `json:"held"`
}

// Sensor names one series of one device.
type Sensor struct {
	Source string `json:"source"` // the ID of the device
	Name   string `json:"name"`   // of the device
	Series string `json:"series"`
}

// Extreme is the lowest or the highest value of the band.
type Extreme struct {
	Sensor
	Value series.Number `json:"value"`
	Time  time.Time     `json:"time"` // the start of its first bucket
}

// Line is the values of one sensor. It has no held values.
type Line struct {
	Sensor
	Points []Point `json:"points"`
}

// Outlier is a sensor that is far from the others, with the period in which it is farthest.
type Outlier struct {
	Sensor
	Time   time.Time `json:"time"`
	Until  time.Time `json:"until"`
	Mean   float64   `json:"mean"`
	Median float64   `json:"median"`
}

// SeriesList is the series that the devices of a filter have had.
type SeriesList struct {
	Devices   int           `json:"devices"`
	Series    []SeriesCount `json:"series"`
	Truncated bool          `json:"truncated,omitempty"`
	backend.Gaps
}

// SeriesCount says how many devices have had a series.
type SeriesCount struct {
	Series  string `json:"series"`
	Devices int    `json:"devices"`
}
