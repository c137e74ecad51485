package readingfile

import (
	"testing"

	"dormouse/codec/series"
	"dormouse/node/api"
)

func TestARowHasTheDeviceTimeThatConsumptionUses(t *testing.T) {
	shape := &series.Shape{Series: []series.Series{{Fragment: "w", Name: "v"}}}
	var splitter Splitter
	for _, c := range []struct {
		row  series.Row
		want int64
	}{
		{series.Row{Device: 1735689600001}, 1735689600001},
		{series.Row{}, 0},
		{series.Row{Other: []byte(`{"deviceTime":"2025-01-01T01:00:00+01:00"}`)}, 1735689600000},
		{series.Row{Other: []byte(`{"a":{"deviceTime":"2025-01-01T00:00:00Z"}}`)}, 0},
		{series.Row{Other: []byte(`{"deviceTime":"soon"}`)}, 0},
		{series.Row{Device: series.MaxTime + 1}, 0},
	} {
		c.row.Values = []series.Number{series.Int(1)}
		got := int64(-1)
		err := splitter.Each(&api.StoredMeasurement{Shape: shape, Row: c.row}, func(r *Row) error {
			got = r.DeviceTime
			return nil
		})
		if err != nil || got != c.want {
			t.Errorf("%d %s: the device's time is %d, want %d: %v", c.row.Device, c.row.Other, got, c.want, err)
		}
	}
}
