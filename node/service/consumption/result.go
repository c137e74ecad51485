package consumption

import (
	"time"

	"dormouse/internal/domain/metering"
)

// Result is the API's response to a query. Its rows have the type DeviceRow or GroupRow, and are sorted by name and
// then by period.
type Result[Row any] struct {
	Series   string  `json:"series"`
	Unit     string  `json:"unit"`
	TimeZone string  `json:"timeZone"`
	Rows     []Row   `json:"rows"`
	Totals   []Total `json:"totals"` // one for each period
	// Range is the sum of all devices in the whole range. It is nil unless the query has SumPeriods.
	Range *Total `json:"range,omitempty"`
}

// DeviceRow is the consumption of one device in one period.
type DeviceRow struct {
	ID          string           `json:"id"`
	Name        string           `json:"name"`
	Period      string           `json:"period"`
	Value       *metering.Amount `json:"value"` // nil if the row has the flag "missing"
	Unallocated metering.Amount  `json:"unallocated"`
	Readings    int              `json:"readings"`
	Expected    *int             `json:"expected"` // nil for a running total
	Flags       []string         `json:"flags"`

	// The following fields are set only if the query has WithReadings. A row without a usable reading has only Endpoint.
	Endpoint         string           `json:"endpoint,omitempty"`
	FirstReading     *metering.Amount `json:"firstReading,omitempty"`
	FirstReadingTime string           `json:"firstReadingTime,omitempty"`
	LastReading      *metering.Amount `json:"lastReading,omitempty"`
	LastReadingTime  string           `json:"lastReadingTime,omitempty"`
}

// setDials sets the first and the last reading, with their times in the given zone.
func (r *DeviceRow) setDials(d *metering.Dials, zone *time.Location) {
	format := func(at int64) string { return time.UnixMilli(at).In(zone).Format(time.RFC3339Nano) }
	r.FirstReading, r.FirstReadingTime = &d.First.Value, format(d.First.At)
	r.LastReading, r.LastReadingTime = &d.Last.Value, format(d.Last.At)
}

// Total is the summed consumption of several devices in one period.
type Total struct {
	Period      string           `json:"period"`
	Value       *metering.Amount `json:"value"` // nil if no device has a value
	Unallocated metering.Amount  `json:"unallocated"`
	Devices     int              `json:"devices"`
	Complete    int              `json:"complete"`
	Incomplete  int              `json:"incomplete"`
	Missing     int              `json:"missing"`
}

// GroupRow is the summed consumption of the devices in one group and its subgroups, in one period.
type GroupRow struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Total
}

func newTotal(period string, t metering.Tally) Total {
	total := Total{
		Period: period, Unallocated: t.Unallocated, Devices: t.Complete + t.Incomplete + t.Missing,
		Complete: t.Complete, Incomplete: t.Incomplete, Missing: t.Missing,
	}
	if total.Devices > total.Missing {
		total.Value = &t.Value
	}
	return total
}
