package devicecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

// maxSilences is the number of consecutive unanswered requests after which the device is considered
// absent and the run ends.
const maxSilences = 2

// test holds the state of one running test case. The first failure, skip or error stops the test. All
// later steps then do nothing and return zero values, so a case can be written as a plain sequence of
// steps.
type test struct {
	*device
	ctx    context.Context
	result Result
	err    error // an error that ends the whole run

	step        string // description of the last request, for the report
	first, last string // IDs of the first and last operation that sent a request
	undos       []undo
}

// undo describes how to revert one change that a test case made to the device.
type undo struct {
	what string
	run  func(*test)
}

func (d *device) newTest(ctx context.Context) *test {
	return &test{device: d, ctx: ctx, result: Result{Outcome: Passed}}
}

func (t *test) running() bool { return t.result.Outcome == Passed }

// expect asserts a condition. If the argument holds is false, it fails the test and records the descriptions
// of the expected and the actual behaviour.
func (t *test) expect(holds bool, expected, got string) {
	if !holds && t.running() {
		t.result.Outcome = Failed
		t.result.Step = t.step
		t.result.Expected = expected
		t.result.Got = got
	}
}

func (t *test) skip(format string, args ...any) {
	if t.running() {
		t.result.Outcome = Skipped
		t.result.Reason = fmt.Sprintf(format, args...)
	}
}

// skipUnless skips the test if the device lacks an optional feature. The argument has tells whether the device has
// the feature, and the argument what names the feature for the report.
func (t *test) skipUnless(has bool, what string) {
	if !has {
		t.skip("the device has no %s", what)
	}
}

// abort ends the whole run if err is not nil. The current case is marked as skipped, because such an
// error says nothing about the device.
func (t *test) abort(err error) {
	if err != nil {
		t.err = cmp.Or(t.err, err)
		t.skip("not finished")
	}
}

// pause sleeps for d, unless the test has stopped. It aborts the run if the context is done first.
func (t *test) pause(d time.Duration) {
	if !t.running() {
		return
	}
	if !timing.Sleep(t.ctx, d) {
		t.abort(t.ctx.Err())
	}
}

// command executes a command on the device through the server, and fails the test if the device does not
// respond. The argument step describes the command in the report.
func (t *test) command(step, command string) Answer {
	a := t.try(step, command, t.options.Timeout)
	if t.running() && a.Code == "" && (!a.Ended || a.Error != "") {
		t.handleNoResponse(a)
	}
	return a
}

// try executes a command on the device, and waits for the result until the timeout given by patience. Unlike
// [test.command], it does not treat a missing response as a failure.
func (t *test) try(step, command string, patience time.Duration) Answer {
	t.abort(t.ctx.Err())
	if !t.running() {
		return Answer{}
	}
	ctx, cancel := context.WithTimeout(t.ctx, patience)
	defer cancel()
	t.step = step
	a, err := t.server.Run(ctx, command)
	t.abort(errors.Join(err, t.ctx.Err()))
	if t.running() && a.Code != "" {
		t.first = cmp.Or(t.first, a.Operation)
		t.last = a.Operation
		t.silences = 0
	}
	return a
}

// handleNoResponse handles a command that got no response. If the device ignored the request, the test fails.
// If the request was never sent, or the device has ignored maxSilences requests in a row, the run is
// aborted with ErrAbsent.
func (t *test) handleNoResponse(a Answer) {
	sent := len(t.logFrom(a.Operation)) > 0
	if sent {
		t.first, t.last = cmp.Or(t.first, a.Operation), a.Operation
	}
	if a.Ended {
		return
	}
	t.silences++
	if !sent || t.silences >= maxSilences {
		t.abort(fmt.Errorf("%w within %v; it may be asleep, busy with other operations, or offline", ErrAbsent, t.options.Timeout))
	}
	t.expect(false, "a response", fmt.Sprintf("none within %v", t.options.Timeout))
}

// onExit registers a function that undoes a change to the device when the test ends. The argument what
// describes the previous state, for the report. Call onExit before making the change, because a request whose
// response is lost may still have taken effect.
func (t *test) onExit(what string, run func(*test)) {
	if t.running() {
		t.undos = append(t.undos, undo{what, run})
	}
}

// undoAll reverts the test's changes in reverse order, and lists the changes that could not be reverted
// in the result.
func (t *test) undoAll() {
	for _, u := range slices.Backward(t.undos) {
		undoing := t.newTest(context.WithoutCancel(t.ctx))
		if errors.Is(t.err, ErrAbsent) {
			undoing.abort(t.err)
		}
		u.run(undoing)
		if !undoing.running() {
			t.result.NotUndone = append(t.result.NotUndone, u.what)
		}
		t.err = cmp.Or(t.err, undoing.err)
	}
}
