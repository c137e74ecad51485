package agenda

import "errors"

// An event that cannot read or store a record fails as a whole: endpoint.Transact discards its effects and reports the
// cause in Effects.Failed. Code that can return calls Fail and returns. Code that has no value to continue with, such as
// the accessor of a record that is read on first use, calls Abort.

// Fail marks the event as failed. Only the first error counts, and a nil error changes nothing.
func (e *Effects) Fail(err error) {
	if e.Failed == nil {
		e.Failed = err
	}
}

// Abort fails the running event with err, and returns directly to RunHandler. It does nothing if err is nil. Outside of
// RunHandler, it is an ordinary panic.
func Abort(err error) {
	if err != nil {
		panic(aborted{err})
	}
}

type aborted struct{ error }

func (a aborted) Unwrap() error { return a.error }

// IsAborted reports whether the event has failed with the error of a call of Abort. That error means a damaged or
// missing record, because an error of the store has already failed the event when Abort is called.
func IsAborted(fx *Effects) bool { return fx.Failed != nil && errors.As(fx.Failed, new(aborted)) }

// UndoOnFailure has undo called if the event or its commit fails. Use it for a change of memory that outlasts the
// endpoint. A reply is not enough for that, because the replies of an aborted event are dropped. It must be harmless to
// call undo twice.
func UndoOnFailure(undo func(), fx *Effects) {
	fx.undos = append(fx.undos, undo)
	fx.Replies = append(fx.Replies, func(failed error) {
		if failed != nil {
			undo()
		}
	})
}

// RunHandler calls handle, and reports whether handle was cut short by Abort. It has then called Fail, and the functions that
// were passed to UndoOnFailure. Other panics pass through.
func RunHandler(fx *Effects, handle func()) (isAborted bool) {
	defer func() {
		r := recover()
		var a aborted
		a, isAborted = r.(aborted)
		if isAborted {
			fx.Fail(a)
			for _, undo := range fx.undos {
				undo()
			}
		} else if r != nil {
			panic(r)
		}
	}()
	handle()
	return false
}
