package s3

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"dormouse/internal/util/timing"
)

// With these limits, a command fails within 30 seconds if the endpoint refuses connections or never responds. A
// transfer may take any length of time while data is moving.
const (
	firstSilence = 9 * time.Second  // how long a first attempt waits while no data moves
	laterSilence = 16 * time.Second // the same for further attempts
	retryPeriod  = 15 * time.Second // how long after its first failure a request is repeated
	quickTries   = 4                // how often the client sends a request without a body within one attempt
)

var errSilent = errors.New("it does not respond")

// watchdog is an HTTP transport that notices whether data moves, and repeats requests that fail or stall. Data of
// any request counts, because on a slow link one request may have to wait for the others.
type watchdog struct {
	next  http.RoundTripper
	moved atomic.Uint64 // increases whenever data is sent or received
}

// RoundTrip implements http.RoundTripper.
func (w *watchdog) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		r = r.Clone(r.Context())
		r.Body = watchedBody{r.Body, w}
	}
	response, err := w.next.RoundTrip(r)
	if err == nil {
		w.moved.Add(1)
		response.Body = watchedBody{response.Body, w}
	}
	return response, err
}

type watchedBody struct {
	io.ReadCloser
	watch *watchdog
}

func (b watchedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.watch.moved.Add(uint64(n))
	return n, err
}

// retry calls attempt until it succeeds, fails for a lasting reason, or has kept failing for retryPeriod.
func (w *watchdog) retry(ctx context.Context, attempt func(context.Context) error) error {
	err := w.supervise(ctx, firstSilence, attempt)
	for first := time.Now(); err != nil && ctx.Err() == nil && isTemporary(err) && time.Since(first) < retryPeriod; {
		if timing.Sleep(ctx, rand.N(100*time.Millisecond+time.Since(first)/8)) {
			err = w.supervise(ctx, laterSilence, attempt)
		}
	}
	return err
}

// supervise calls attempt, and cancels it if no data moves for the given time. It counts ticks instead of reading the
// clock, so that the time for which the process was suspended does not count.
func (w *watchdog) supervise(ctx context.Context, limit time.Duration, attempt func(context.Context) error) error {
	const step = 250 * time.Millisecond
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for seen, silence := w.moved.Load(), time.Duration(0); silence < limit; silence += step {
			if !timing.Sleep(ctx, step) {
				return
			}
			if moved := w.moved.Load(); moved != seen {
				seen = moved
				silence = 0
			}
		}
		cancel(errSilent)
	}()
	err := attempt(ctx)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
