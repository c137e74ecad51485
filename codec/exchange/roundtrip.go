package exchange

import "time"

// RoundTrip estimates the round-trip time of a device whose responses take longer than DefaultAckTimeout. The zero value
// stands for any other device, which keeps the timers of RFC 7252. All fields are in units of 10 ms.
//
// As in CoCoA (draft-ietf-core-cocoa), an exchange without a retransmission gives a strong sample. Any other exchange
// gives a weak sample, which is measured from the first transmission. docs/decisions/round-trips.md explains where the
// estimator differs from that draft.
type RoundTrip struct {
	Smoothed, Variation uint16 // SRTT and RTTVAR of RFC 6298
	Weak                uint16 // the previous sample if it was weak, and 0 otherwise
}

const (
	roundTripUnit = 10 * time.Millisecond
	// maxAdaptedTimeout keeps the first retransmission within the 45 seconds of MAX_TRANSMIT_SPAN, even after it has been
	// multiplied by adaptedRandomFactor.
	maxAdaptedTimeout   = 36 * time.Second
	adaptedRandomFactor = 1.25
)

// Time returns the smoothed round-trip time, or 0 if the device is not known to be slow.
func (r RoundTrip) Time() time.Duration { return time.Duration(r.Smoothed) * roundTripUnit }

// Timeout returns the value for Request.AckTimeout, which is 0 if the device is not known to be slow.
func (r RoundTrip) Timeout() time.Duration {
	margin := max(4*time.Duration(r.Variation)*roundTripUnit, r.Time()/8)
	return min(r.Time()+margin, maxAdaptedTimeout)
}

// add takes the time from the first transmission of a message to its acknowledgement.
func (r *RoundTrip) add(elapsed time.Duration, isWeak bool) {
	sample := uint16(min(elapsed, maxAdaptedTimeout) / roundTripUnit)
	previous := r.Weak
	r.Weak = 0
	switch {
	case elapsed < DefaultAckTimeout:
		*r = RoundTrip{}
	case !isWeak:
		r.smooth(sample)
	case previous == 0: // one retransmission is more likely due to a loss than to a slow link
		r.Weak = sample
	default:
		r.Weak = sample
		r.smooth(min(previous, sample))
	}
}

func (r *RoundTrip) smooth(sample uint16) {
	if r.Smoothed == 0 {
		r.Smoothed = sample
		r.Variation = sample / 8 // which gives CoCoA's first weak timeout of 1.5 times the sample
		return
	}
	deviation := max(sample, r.Smoothed) - min(sample, r.Smoothed)
	r.Variation = (3*r.Variation + deviation) / 4
	r.Smoothed = (7*r.Smoothed + sample) / 8
}
