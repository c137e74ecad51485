// Package consumption reports the consumption of many meters per day or month, for each device or summed by group
// (docs/consumption.md).
//
// The [Service] on the node that received a query selects the devices, and asks the leaders of their shards for the
// results. Package metering has the rules that the leaders apply. This package does not read the store itself. A
// result always includes every selected device: if a shard is unavailable, the query fails.
package consumption

import (
	"time"

	"dormouse/node/service/telemetry/fleetseries"
)

// These are the paths of the API.
const (
	Path       = "/service/lwm2m-agent/consumption"
	ExportPath = Path + "/export"
	SeriesPath = Path + "/series"
)

// These are the limits of all queries (docs/bounds.md).
const (
	MaxPeriods   = 1100
	MaxNameBytes = fleetseries.MaxNameBytes // the length of a series name or a unit
)

// These are the limits of a query whose result is JSON.
const (
	MaxDevices = fleetseries.MaxDevices
	MaxRows    = 100_000
	MaxValues  = fleetseries.MaxMeasurements // the measurements within the range, including those of other series
	MaxTime    = fleetseries.MaxTime
)

// These are the limits of an export.
const (
	MaxExportDevices = 1_000_000
	// MaxGroupRows limits the rows of an export by group, which it keeps in memory. Rows of devices are streamed.
	MaxGroupRows = 1_000_000
	// MaxExportTextBytes limits the names and attributes of all devices, which an export keeps in a temporary file.
	MaxExportTextBytes = 128 << 20
	// MaxAttributeColumns limits the number of different attribute names among the devices. An attributeList has one byte
	// for the index of a name.
	MaxAttributeColumns = 256
)

// These are the limits of the search for proposals.
const (
	SampledDevices = 1000
	MaxProposals   = 200
)

// NoUnit is the value of the parameter unit that selects readings without a unit.
const NoUnit = fleetseries.NoUnit

// DefaultTolerance is the tolerance of a query for running totals that specifies none.
const DefaultTolerance = 24 * time.Hour
