package decoder

import "dormouse/internal/domain/devicetype"

// MeasurementOf returns the measurement series that a decoder's output settings assign to a decoded
// field, or nil if they assign none.
func (o *Output) MeasurementOf(field string) *devicetype.Measurement {
	if m := o.fields[field]; m != nil {
		return m.Measurement
	}
	return nil
}
