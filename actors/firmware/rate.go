package firmware

import "time"

// rate measures the throughput of a transfer over the last few minutes, excluding the time during which
// the device sleeps.
type rate struct {
	bytes int64
	took  time.Duration
	at    time.Time // time of the last progress
}

const (
	rateWindow = 4 * time.Minute
	// rateGap is the longest pause that counts as transfer time when throughput is measured. No
	// retransmission comes later than this, so a longer pause must be sleep or an outage.
	rateGap = 90 * time.Second
)

// add records that the given number of bytes has been transferred since the previous call. Older
// measurements lose weight once they span more than rateWindow.
func (r *rate) add(now time.Time, bytes int64) {
	now = now.Truncate(time.Millisecond) // match the stored precision
	gap := now.Sub(r.at)
	r.at = now
	if gap > rateGap {
		return
	}
	r.bytes += bytes
	r.took += max(gap, 0)
	if r.took > rateWindow {
		r.bytes = r.bytes / 2
		r.took = r.took / 2
	}
}

// perSecond returns the throughput in bytes per second, or 0 if nothing has been measured yet.
func (r *rate) perSecond() float64 {
	return float64(r.bytes) / max(r.took, time.Millisecond).Seconds()
}
