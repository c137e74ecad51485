package owner

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// Result runs change and returns a value that the shard's goroutine computed. It is the only safe way
// to obtain such a value: Write, Tell and Settled return as soon as their context is cancelled, while
// the shard may still be running the change. After such a return, any access to a variable that the
// change writes would be a data race.
//
// change must make the shard store the value in *result, and must return nil only after the shard has
// replied. If change fails, Result returns the zero value and does not access *result again.
//
//	return owner.Result(func(count *int) error {
//		return at.Write(ctx, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
//			*count = …
//		})
//	})
func Result[R any](change func(result *R) error) (R, error) {
	result := new(R)
	if err := change(result); err != nil {
		var zero R
		return zero, err
	}
	return *result, nil
}

// Tell sends an event to a device's state machine (its endpoint) in the handle's shard, and waits until the
// resulting changes are committed. The function event builds the event, and must embed the given reply
// callback in it. If ctx is cancelled first, Tell returns immediately, but the event may still be processed.
func (h Here) Tell(ctx context.Context, id ids.Endpoint, event func(reply func(error)) endpoint.Event) error {
	return awaitReply(ctx, func(reply func(error)) error { return h.Post(id, event(reply)) })
}

// awaitReply calls post, which submits a change to a shard, and waits until the shard replies or ctx is
// cancelled. In both cases, the locks attached to ctx stay held until the shard replies.
func awaitReply(ctx context.Context, post func(reply func(error)) error) error {
	done := make(chan error, 1)
	release := retainAll(ctx)
	err := post(func(err error) {
		release()
		done <- err
	})
	if err != nil {
		release()
	}
	return Settled(ctx, done, err)
}

// notRunError wraps the error of a change that the shard accepted but definitely did not apply.
type notRunError struct{ error }

func (e notRunError) Unwrap() error { return e.error }

// NotRun wraps err to indicate that a change was definitely not applied. [Settled] then does not report the
// change's outcome as unknown (api.ErrUnknown).
func NotRun(err error) error { return notRunError{err} }

// Write runs the function put on the shard's goroutine, and waits until the writes that the function added to
// fx are committed. If the function fails, nothing is written.
//
// If ctx is cancelled first, Write returns immediately, but the function may still run and its writes may
// still be committed. For that reason, use [Result] to return a value from the function. Locks and other
// resources attached to ctx stay held until the writes have been committed or have failed; see [Retaining].
func (h Here) Write(ctx context.Context, put func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error) error {
	return awaitReply(ctx, func(reply func(error)) error {
		return h.Do(func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
			if err := put(now, s, fx); err != nil {
				fx.Reset()
				reply(notRunError{err})
				return
			}
			fx.Replies = append(fx.Replies, reply)
		}, func(err error) { reply(notRunError{err}) })
	})
}

// Settled waits for the outcome of a change that was submitted with [Here.Post] or [Here.Do], and converts
// the outcome to an API error. The outcome arrives on the channel done. The argument posted is the error from
// submitting the change; if it is not nil, Settled converts that error without waiting. If ctx is cancelled
// first, Settled returns the context's error.
func Settled(ctx context.Context, done <-chan error, posted error) error {
	if posted != nil {
		return Translate(posted)
	}
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		return ctx.Err()
	}
	if notRun := (notRunError{}); errors.As(err, &notRun) {
		return Translate(notRun.error)
	}
	return Answered(err)
}

// Answered converts the error of a change that a shard had already accepted to an API error. If the
// node lost the leadership or is stopping, the change may still be committed, so Answered returns
// api.ErrUnknown.
func Answered(err error) error {
	if errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrClosed) {
		return fmt.Errorf("%w: %v", api.ErrUnknown, err)
	}
	return Translate(err)
}

// Translate converts an error of package endpoint to the corresponding API error, and returns other errors
// unchanged. An error meaning that another node leads the shard, or that this node is stopping, becomes
// api.ErrBusy. [IsElsewhere] still recognizes that result as a request that was not carried out.
func Translate(err error) error {
	if errors.Is(err, replacement.ErrReplaced) { // bulk operations and campaigns recognize the cause
		return fmt.Errorf("%w (%w)", api.Refuse(api.ErrConflict,
			"The device has been replaced. To use it again, undo the replacement."), replacement.ErrReplaced)
	}
	for _, t := range []struct{ from, to error }{
		{endpoint.ErrNotFound, api.ErrNotFound}, {endpoint.ErrQueue, api.ErrLimit},
		{endpoint.ErrFull, api.ErrFull}, {endpoint.ErrBusy, api.ErrBusy},
		{endpoint.ErrCommand, api.ErrUnprocessable}, {endpoint.ErrFragment, api.ErrUnprocessable},
		{endpoint.ErrStatus, api.ErrConflict},
	} {
		if errors.Is(err, t.from) {
			return api.Refuse(t.to, "%v", clientMessage(err, t.from))
		}
	}
	for _, t := range []struct{ from, to error }{
		{endpoint.ErrElsewhere, endpoint.ErrElsewhere}, {endpoint.ErrMoved, endpoint.ErrElsewhere}, {endpoint.ErrClosed, endpoint.ErrClosed},
	} {
		if errors.Is(err, t.from) {
			return fmt.Errorf("%w (%w)", api.Refuse(api.ErrBusy, "%v", clientMessage(err, t.from)), t.to)
		}
	}
	return err
}

// clientMessage returns the message of err for an API client, without the text of the sentinel error given as kind,
// unless that is all.
func clientMessage(err, kind error) error {
	return platform.MessageOf(err).Part(strings.TrimPrefix(err.Error(), kind.Error()+": "))
}
