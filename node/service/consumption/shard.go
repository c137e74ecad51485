package consumption

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/node/service/telemetry/fleetseries"
)

// Reader reads a tenant's measurements at the leaders of the shards that store them. Its methods are called
// concurrently.
type Reader interface {
	ReadConsumption(ctx context.Context, r Request) (Part, error)
	SampleSeries(ctx context.Context, d fleetseries.Devices) (SamplePart, error)
}

// These limits keep one call to a shard's leader short, and its response small.
const (
	MaxDevicesPerCall = 250
	MaxResultsPerCall = 10_000 // devices × periods
)

// Request asks the leader of a shard for the consumption of some of its devices (docs/formats/calls.md).
type Request struct {
	fleetseries.Devices
	Series     string        `json:"series"`
	Unit       string        `json:"unit"`
	Plan       metering.Plan `json:"plan"`
	WithGroups bool          `json:"withGroups,omitempty"`
	// MaxRead is the number of measurements that the query may still read. The leader stops when it has read more,
	// and the Part then lacks devices.
	MaxRead int64 `json:"maxRead"`

	Tolerance    int64 `json:"tolerance,omitempty"` // see metering.Service
	WithReadings bool  `json:"withReadings,omitempty"`
	IsExport     bool  `json:"export,omitempty"` // the leader gives way to devices
}

// Part is the response to a Request.
type Part struct {
	Devices []DeviceResults `json:"devices"` // in the order of the request
	Read    int64           `json:"read"`    // the number of measurements within the range that were read
}

// DeviceResults is the consumption of one device.
type DeviceResults struct {
	Periods  []metering.Result `json:"periods"`            // one for each period of the plan
	Groups   []ids.Object      `json:"groups,omitempty"`   // the groups that directly contain the device, if requested
	Endpoint string            `json:"endpoint,omitempty"` // only with Request.WithReadings

	// These are the other meters of the device's replacements.
	Predecessor ids.Object `json:"predecessor,omitempty"`
	Successor   ids.Object `json:"successor,omitempty"`
}
