package decoded

import "dormouse/codec/protocol"

// MeasurementOf returns the measurement series that a decoder's output settings assign to a decoded
// field, or nil if they assign none.
func (o *Output) MeasurementOf(field string) *protocol.Measurement {
	if m := o.fields[field]; m != nil {
		return m.Measurement
	}
	return nil
}
