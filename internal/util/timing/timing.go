// Package timing supplements package time with helpers for the services of a node: waits that a context
// can cancel, and the minimum and maximum of two times. It has no clock of its own.
package timing

import (
	"context"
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

// Max returns the later of two times.
func Max(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
