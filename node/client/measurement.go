package client

import (
	"context"
	"encoding/json"
	"iter"
	"strconv"
	"time"

	"dormouse/codec/platform"
)

// A Measurement holds the values that a device measured at one time.
type Measurement struct {
	ID       string
	DeviceID string
	Type     string
	Time     time.Time
	Values   []Value
}

// A Value is one number of a measurement.
type Value struct {
	Fragment string      // such as c8y_Temperature
	Series   string      // such as T
	Number   json.Number // as text, because a float64 cannot hold every 64-bit integer
	Unit     string
}

// UnmarshalJSON decodes a measurement from the API's JSON format.
func (m *Measurement) UnmarshalJSON(text []byte) error {
	parsed, err := platform.ParseMeasurement(text)
	if err != nil {
		return err
	}
	var shown platform.MeasurementJSON
	if err := json.Unmarshal(text, &shown); err != nil {
		return err
	}
	*m = Measurement{ID: shown.ID, DeviceID: parsed.Source.String(), Type: parsed.Type, Time: parsed.Time}
	for i, s := range parsed.Series {
		m.Values = append(m.Values, Value{s.Fragment, s.Name, json.Number(parsed.Values[i].AppendText(nil)), s.Unit})
	}
	return nil
}

// MeasurementFilter selects measurements for Client.Measurements. An empty field does not restrict the
// result.
type MeasurementFilter struct {
	DeviceID         string
	Type             string
	Fragment, Series string
	From, To         time.Time // To is excluded
	NewestFirst      bool
}

// Measurements lists the measurements that match the filter, by default the oldest first.
func (c *Client) Measurements(ctx context.Context, f MeasurementFilter) iter.Seq2[*Measurement, error] {
	if f.NewestFirst && f.From.IsZero() && f.To.IsZero() {
		f.To = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC) // the API reverses the order only within a range
	}
	return List[*Measurement](ctx, c, platform.MeasurementsPath, platform.MeasurementsList, queryOf(map[string]string{
		"source": f.DeviceID, "type": f.Type, "valueFragmentType": f.Fragment, "valueFragmentSeries": f.Series,
		"dateFrom": formatTime(f.From), "dateTo": formatTime(f.To), "revert": strconv.FormatBool(f.NewestFirst),
	}))
}
