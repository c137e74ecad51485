package rollout

import (
	"time"

	"dormouse/internal/util/timing"
)

const (
	// burstTime is the burst allowance of a campaign's rate limiter: a device's update may start this much
	// earlier than an evenly spaced schedule would allow.
	burstTime = 5 * time.Second
	// startsSpan is the sliding window in which startsPerMinute is enforced. The extra second allows
	// for the time that a request takes to reach the device.
	startsSpan = time.Minute + time.Second
)

// startLimiter is the rate limiter that enforces a campaign's startsPerMinute and bytesPerSecond limits.
type startLimiter struct {
	// inherited is the time at which the previous leader's permits have settled. Until the first start,
	// the limiter assumes that the previous leader left no unused allowance.
	inherited time.Time

	starts    []time.Time // the start times within the last startsSpan
	startFree time.Time   // when the next start is due on an evenly spaced schedule
	bytesFree time.Time   // when all charged bytes will have been sent at the allowed rate
}

func startDistance(l Limits) time.Duration { return time.Minute / time.Duration(l.StartsPerMinute) }

func burst(l Limits) time.Duration { return burstTime.Truncate(startDistance(l)) }

func transferTime(l Limits, bytes int64) time.Duration {
	if l.BytesPerSecond == 0 {
		return 0
	}
	return time.Duration(float64(bytes) / float64(l.BytesPerSecond) * float64(time.Second))
}

// refusal returns a sentence that names the rate limit that keeps a device from starting now, or "" if
// the device may start.
func (p *startLimiter) refusal(now time.Time, l Limits, bytes int64) string {
	for len(p.starts) > 0 && now.Sub(p.starts[0]) >= startsSpan {
		p.starts = p.starts[1:]
	}
	if !p.inherited.IsZero() {
		p.startFree, p.bytesFree = p.inherited.Add(startDistance(l)+burst(l)), p.inherited.Add(transferTime(l, bytes))
	}
	// If a limit has been raised, the new limit takes effect immediately.
	p.startFree = timing.Min(p.startFree, now.Add(startDistance(l)+burst(l)))
	p.bytesFree = timing.Min(p.bytesFree, now.Add(transferTime(l, bytes)+time.Second))
	switch {
	case int64(len(p.starts)) >= l.StartsPerMinute, p.startFree.After(now.Add(burst(l))):
		return "Waiting because the campaign has reached its limit of device starts per minute."
	case p.bytesFree.After(now.Add(time.Second)):
		return "Waiting because the campaign has reached its limit of bytes per second."
	}
	return ""
}

func (p *startLimiter) charge(now time.Time, l Limits, bytes int64) {
	p.inherited = time.Time{}
	p.starts = append(p.starts, now)
	p.startFree = timing.Max(p.startFree, now).Add(startDistance(l))
	p.bytesFree = timing.Max(p.bytesFree, now).Add(transferTime(l, bytes))
}
