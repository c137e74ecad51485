package campaign

import (
	"time"

	"dormouse/internal/timing"
)

const (
	// burstTime is how far starts may run ahead of an even pace.
	burstTime = 5 * time.Second
	// startsSpan is the minute of startsPerMinute. The second more is for the way to the device.
	startsSpan = time.Minute + time.Second
)

// pace keeps startsPerMinute and bytesPerSecond.
type pace struct {
	// inherited is when the permits of an earlier leader have settled. Until a first start, it is
	// taken to have left nothing over.
	inherited time.Time

	starts    []time.Time // of the last startsSpan
	startFree time.Time   // when the next start is due at an even pace
	bytesFree time.Time   // when the bytes that were charged are paid for
}

func startDistance(l Limits) time.Duration { return time.Minute / time.Duration(l.StartsPerMinute) }

func burst(l Limits) time.Duration { return burstTime.Truncate(startDistance(l)) }

func transferTime(l Limits, bytes int64) time.Duration {
	if l.BytesPerSecond == 0 {
		return 0
	}
	return time.Duration(float64(bytes) / float64(l.BytesPerSecond) * float64(time.Second))
}

// refusal returns why a device may not start now, or "".
func (p *pace) refusal(now time.Time, l Limits, bytes int64) string {
	for len(p.starts) > 0 && now.Sub(p.starts[0]) >= startsSpan {
		p.starts = p.starts[1:]
	}
	if !p.inherited.IsZero() {
		p.startFree, p.bytesFree = p.inherited.Add(startDistance(l)+burst(l)), p.inherited.Add(transferTime(l, bytes))
	}
	// A limit that was raised holds at once.
	p.startFree = timing.Min(p.startFree, now.Add(startDistance(l)+burst(l)))
	p.bytesFree = timing.Min(p.bytesFree, now.Add(transferTime(l, bytes)+time.Second))
	switch {
	case int64(len(p.starts)) >= l.StartsPerMinute, p.startFree.After(now.Add(burst(l))):
		return "The campaign starts as many devices a minute as it may."
	case p.bytesFree.After(now.Add(time.Second)):
		return "The campaign sends as many bytes a second as it may."
	}
	return ""
}

func (p *pace) charge(now time.Time, l Limits, bytes int64) {
	p.inherited, p.starts = time.Time{}, append(p.starts, now)
	p.startFree = timing.Max(p.startFree, now).Add(startDistance(l))
	p.bytesFree = timing.Max(p.bytesFree, now).Add(transferTime(l, bytes))
}
