// Package watermeter is what a simulated water meter measures, and how it packs that: as
// instance 1 of OMA's object 10266, in the layout of the reference firmware
// (ots-m2m/sew-lwm2m-reference-design). It shares no code with the server's parser but CBOR.
// All times are Unix seconds.
package watermeter

import (
	"math/rand/v2"

	"dormouse/codec/cbor"
	"dormouse/codec/lwm2m"
)

// A meter takes a reading each Period, and uploads those of a Day at once.
const (
	Period = 1800
	Day    = 86400
)

// Delivery is the resource of the delivery object whose instance 0 has the payload.
var Delivery = lwm2m.NewPath(10262, 0, 2)

// Flow is the object instance of the readings.
var Flow = lwm2m.NewPath(10266, 1)

// NoNews is the payload without readings.
var NoNews = lwm2m.Opaque([]byte{cborMark})

const (
	cborMark   = 0x02
	leakLitres = 6 // in each Period
)

// mostLitres is what a household uses at most in a Period, by the hour in UTC.
var mostLitres = [24]uint64{2, 0, 0, 0, 0, 4, 40, 60, 30, 12, 8, 12, 20, 12, 8, 8, 12, 24, 40, 44, 30, 24, 12, 4}

// Household is the user of one meter.
type Household struct {
	Seed      uint64
	LeaksFrom int64 // from then on the flow is never 0; 0: it does not leak
}

// Litres returns the use in the Period that ends at a time. It is always the same.
func (h Household) Litres(end int64) uint64 {
	litres := rand.NewPCG(h.Seed, uint64(end)).Uint64() % (mostLitres[(end-Period)%Day/3600] + 1)
	if h.LeaksFrom != 0 && end > h.LeaksFrom {
		litres += leakLitres
	}
	return litres
}

// Payload packs the readings that end after one time, and up to another, as one block.
func (h Household) Payload(after, until int64) lwm2m.Value {
	first := after - after%Period + Period
	if first > until {
		return NoNews
	}
	b := cbor.AppendArray([]byte{cborMark}, 3)
	b = cbor.AppendUint(cbor.AppendUint(b, uint64(Flow.Object())), uint64(Flow.Instance()))
	b = cbor.AppendInt(cbor.AppendInt(cbor.AppendArray(b, 3), first), Period)
	b = cbor.AppendArray(b, int((until-first)/Period+1))
	for end := first; end <= until; end += Period {
		b = cbor.AppendUint(b, h.Litres(end))
	}
	return lwm2m.Opaque(b)
}

// Midnight returns the start of the day of a time, in UTC.
func Midnight(t int64) int64 { return t - t%Day }
