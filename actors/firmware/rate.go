package firmware

import "time"

// rate measures a transfer over its last minutes, without the device's sleep.
type rate struct {
	bytes int64
	took  time.Duration
	at    time.Time // of the last progress
}

const (
	rateWindow = 4 * time.Minute
	// A longer gap than rateGap is sleep or an outage: no retransmission comes so late.
	rateGap = 90 * time.Second
)

func (r *rate) add(now time.Time, bytes int64) {
	now = now.Truncate(time.Millisecond) // as it is stored
	gap := now.Sub(r.at)
	r.at = now
	if gap > rateGap {
		return
	}
	r.bytes, r.took = r.bytes+bytes, r.took+max(gap, 0)
	if r.took > rateWindow {
		r.bytes, r.took = r.bytes/2, r.took/2
	}
}

// perSecond is in bytes, 0 where nothing is known yet.
func (r *rate) perSecond() float64 {
	return float64(r.bytes) / max(r.took, time.Millisecond).Seconds()
}
