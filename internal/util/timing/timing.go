// Package timing supplements package time with helpers for the services of a node: waits that a context
// can cancel, periodic loops, and the minimum and maximum of two times. It has no clock of its own.
package timing

import (
	"context"
	"iter"
	"time"
)

// Sleep waits for the duration d, or until ctx is done. It returns false if ctx is done.
func Sleep(ctx context.Context, d time.Duration) bool { return SleepOrWake(ctx, d, nil) }

// SleepOrWake is like Sleep, but also returns early when it receives a value from wake.
func SleepOrWake(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-time.After(d):
	case <-wake:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Ticks yields the time at the end of each period, until stop is closed. Like a time.Ticker, it drops the ticks
// that a slow loop misses.
func Ticks(stop <-chan struct{}, period time.Duration) iter.Seq[time.Time] {
	return ticks(stop, period, false)
}

// NowAndTicks is like Ticks, but first yields the current time, even if stop is already closed.
func NowAndTicks(stop <-chan struct{}, period time.Duration) iter.Seq[time.Time] {
	return ticks(stop, period, true)
}

func ticks(stop <-chan struct{}, period time.Duration, beginsNow bool) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		ticker := time.NewTicker(period)
		defer ticker.Stop()
		for more := !beginsNow || yield(time.Now()); more; {
			select {
			case now := <-ticker.C:
				more = yield(now)
			case <-stop:
				return
			}
		}
	}
}

// IsClosed reports, without blocking, whether c is closed. Nothing must ever be sent on c.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Await returns the error that it receives from done, or ctx.Err() if ctx is done first.
func Await(ctx context.Context, done <-chan error) error {
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Wake signals a goroutine through c, a channel with a buffer of one, without blocking. It does nothing
// if a signal is already pending.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Min returns the earlier of two times. The zero time is earlier than all others.
func Min(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// Earlier returns the earlier of two deadlines, where the zero time means that there is no deadline.
func Earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// Max returns the later of two times.
func Max(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
