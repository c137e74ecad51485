package present

import (
	"bytes"
	"encoding/json"
	"time"

	"dormouse/codec/series"
)

// DeviceTime returns the field deviceTime of a measurement in Unix milliseconds, or 0 if it has none within the years
// that can be stored. A measurement that was copied through the API has this time among its additional fields.
func DeviceTime(row *series.Row) int64 {
	ms := row.Device
	if ms == 0 && row.Other != nil && bytes.Contains(row.Other, []byte(`"`+deviceTime+`"`)) {
		var fields struct{ DeviceTime time.Time }
		if json.Unmarshal(row.Other, &fields) == nil {
			ms = fields.DeviceTime.UnixMilli()
		}
	}
	if ms < 0 || ms > series.MaxTime {
		return 0
	}
	return ms
}
