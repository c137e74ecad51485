package objects

import (
	"math/rand/v2"

	"dormouse/codec/cbor"
	"dormouse/codec/lwm2m"
)

// A meter takes a reading each MeterPeriod, and uploads those of a MeterDay at once.
const (
	MeterPeriod = 1800
	MeterDay    = 86400
)

// MeterDelivery is the resource of the delivery object whose instance 0 has the payload.
var MeterDelivery = lwm2m.NewPath(10262, 0, 2)

// MeterFlow is the object instance of the readings.
var MeterFlow = lwm2m.NewPath(10266, 1)

// MeterNoNews is the payload without readings.
var MeterNoNews = lwm2m.Opaque([]byte{cborMark})

const (
	cborMark   = 0x02
	leakLitres = 6 // in each MeterPeriod
)

// mostLitres is what a household uses at most in a MeterPeriod, by the hour in UTC.
var mostLitres = [24]uint64{2, 0, 0, 0, 0, 4, 40, 60, 30, 12, 8, 12, 20, 12, 8, 8, 12, 24, 40, 44, 30, 24, 12, 4}

// Household is the user of one meter.
type Household struct {
	Seed      uint64
	LeaksFrom int64 // from then on the flow is never 0; 0: it does not leak
}

// Litres returns the use in the MeterPeriod that ends at a time. It is always the same.
func (h Household) Litres(end int64) uint64 {
	litres := rand.NewPCG(h.Seed, uint64(end)).Uint64() % (mostLitres[(end-MeterPeriod)%MeterDay/3600] + 1)
	if h.LeaksFrom != 0 && end > h.LeaksFrom {
		litres += leakLitres
	}
	return litres
}

// Payload packs the readings that end after one time, and up to another, as one block.
func (h Household) Payload(after, until int64) lwm2m.Value {
	first := after - after%MeterPeriod + MeterPeriod
	if first > until {
		return MeterNoNews
	}
	b := cbor.AppendArray([]byte{cborMark}, 3)
	b = cbor.AppendUint(cbor.AppendUint(b, uint64(MeterFlow.Object())), uint64(MeterFlow.Instance()))
	b = cbor.AppendInt(cbor.AppendInt(cbor.AppendArray(b, 3), first), MeterPeriod)
	b = cbor.AppendArray(b, int((until-first)/MeterPeriod+1))
	for end := first; end <= until; end += MeterPeriod {
		b = cbor.AppendUint(b, h.Litres(end))
	}
	return lwm2m.Opaque(b)
}

// MeterMidnight returns the start of the day of a time, in UTC.
func MeterMidnight(t int64) int64 { return t - t%MeterDay }
