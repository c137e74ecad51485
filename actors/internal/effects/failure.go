package effects

// An event that cannot read or store a record fails as a whole: endpoint.Transact discards its effects and reports the
// cause in Effects.Failed. Code that can return calls Fail and returns. Code that has no value to continue with, such as
// the accessor of a record that is read on first use, calls Abort.

// Fail marks the event as failed. Only the first error counts, and a nil error changes nothing.
func (e *Effects) Fail(err error) {
	if e.Failed == nil {
		e.Failed = err
	}
}

// Abort fails the running event with err, and returns directly to Run. It does nothing if err is nil. Outside of Run,
// it is an ordinary panic.
func Abort(err error) {
	if err != nil {
		panic(aborted{err})
	}
}

type aborted struct{ error }

// Run calls handle, and reports whether handle was cut short by Abort. It has then called Fail. Other panics pass through.
func Run(fx *Effects, handle func()) (isAborted bool) {
	defer func() {
		r := recover()
		var a aborted
		if a, isAborted = r.(aborted); isAborted {
			fx.Fail(a.error)
		} else if r != nil {
			panic(r)
		}
	}()
	handle()
	return false
}
