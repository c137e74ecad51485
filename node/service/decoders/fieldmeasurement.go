package decoders

import "dormouse/internal/domain/devicetype"

// FieldMeasurement returns the measurement series in which one output field of a script or built-in decoder
// is recorded, according to the decoder's output settings. It returns nil if the field is not recorded as a
// measurement, or if the decoder cannot be loaded. The caller must not modify the result.
func (s *Service) FieldMeasurement(tenant, decoder, field string) *devicetype.Measurement {
	to, found, _ := s.loadTarget(tenant, decoder) // a load failure is logged when the decoding job first runs
	if !found || to.inside == nil {
		return nil
	}
	return to.inside.output.MeasurementOf(field)
}
