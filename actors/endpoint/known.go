package endpoint

import (
	"hash/maphash"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

// knownValue caches the latest value that a device has reported for a resource. The value may not be committed to the
// store yet.
type knownValue struct {
	reading.Last
	value lwm2m.Value // the value, or its hash if long is set
	long  bool
}

// maxKnownText is the length in bytes of the longest resource value that is cached in full. For a longer value, only a
// hash is cached.
const maxKnownText = 128

var valueSeed = maphash.MakeSeed()

func newKnownValue(v *LastValue) knownValue {
	known := knownValue{Last: reading.Last{Time: reading.Time{Arrival: v.Received.UnixNano()}, Doubt: v.doubt}}
	if v.Stamped {
		known.Time = reading.TimeOf(v.At, v.Received)
		known.Distrusted = known.Stamp == 0
	}
	known.value, known.long = shortened(v.Value)
	return known
}

func shortened(v lwm2m.Value) (short lwm2m.Value, long bool) {
	if len(v.Text()) > maxKnownText {
		return lwm2m.Unsigned(maphash.String(valueSeed, v.Text())), true
	}
	return v, false
}

func (k *knownValue) has(v lwm2m.Value) bool {
	short, long := shortened(v)
	return k.value == short && k.long == long
}
