package devicecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/internal/timing"
)

// maxSilences ends a run whose device has gone.
const maxSilences = 2

// test is one case under way. The first failure, skip or error stops it: all later
// steps do nothing and return zero values, so a case reads as a plain list of steps.
type test struct {
	*device
	ctx    context.Context
	result Result
	err    error // ends the whole run

	step        string // the last request, in words
	first, last string // operations that sent something
	undos       []undo
}

// undo takes back one change.
type undo struct {
	what string
	run  func(*test)
}

func (d *device) newTest(ctx context.Context) *test {
	return &test{device: d, ctx: ctx, result: Result{Outcome: Passed}}
}

func (t *test) running() bool { return t.result.Outcome == Passed }

// expect fails the test unless a condition holds.
func (t *test) expect(holds bool, expected, got string) {
	if !holds && t.running() {
		t.result.Outcome, t.result.Step, t.result.Expected, t.result.Got = Failed, t.step, expected, got
	}
}

func (t *test) skip(format string, args ...any) {
	if t.running() {
		t.result.Outcome, t.result.Reason = Skipped, fmt.Sprintf(format, args...)
	}
}

// need skips the test unless the device has something optional.
func (t *test) need(has bool, what string) {
	if !has {
		t.skip("the device has no %s", what)
	}
}

// abort ends the run if there is an error. That is no verdict on the device.
func (t *test) abort(err error) {
	if err != nil {
		t.err = cmp.Or(t.err, err)
		t.skip("not finished")
	}
}

// pause lets time pass.
func (t *test) pause(d time.Duration) {
	if !t.running() {
		return
	}
	if !timing.Sleep(t.ctx, d) {
		t.abort(t.ctx.Err())
	}
}

// command has the server carry out a command. The device must answer it.
func (t *test) command(step, command string) Answer {
	a := t.try(step, command, t.options.Timeout)
	if t.running() && a.Code == "" && (!a.Ended || a.Error != "") {
		t.unanswered(a)
	}
	return a
}

// try is command for a device that may have a reason to be silent.
func (t *test) try(step, command string, patience time.Duration) Answer {
	if t.abort(t.ctx.Err()); !t.running() {
		return Answer{}
	}
	ctx, cancel := context.WithTimeout(t.ctx, patience)
	defer cancel()
	t.step = step
	a, err := t.server.Run(ctx, command)
	t.abort(errors.Join(err, t.ctx.Err()))
	if t.running() && a.Code != "" {
		t.first, t.last, t.silences = cmp.Or(t.first, a.Operation), a.Operation, 0
	}
	return a
}

// unanswered tells a request that the device ignored from one that never left.
func (t *test) unanswered(a Answer) {
	sent := len(t.logFrom(a.Operation)) > 0
	if sent {
		t.first, t.last = cmp.Or(t.first, a.Operation), a.Operation
	}
	if a.Ended {
		return
	}
	if t.silences++; !sent || t.silences >= maxSilences {
		t.abort(fmt.Errorf("%w within %v: it sleeps, is busy with other operations, or has gone", ErrAbsent, t.options.Timeout))
	}
	t.expect(false, "a response", fmt.Sprintf("none within %v", t.options.Timeout))
}

// onExit notes how to undo a change. It comes before the change, because a request
// whose answer is lost may still have had its effect.
func (t *test) onExit(what string, run func(*test)) {
	if t.running() {
		t.undos = append(t.undos, undo{what, run})
	}
}

// undoAll undoes the changes, the last first, and reports those that it cannot.
func (t *test) undoAll() {
	for _, u := range slices.Backward(t.undos) {
		undoing := t.newTest(context.WithoutCancel(t.ctx))
		if errors.Is(t.err, ErrAbsent) {
			undoing.abort(t.err)
		}
		if u.run(undoing); !undoing.running() {
			t.result.NotUndone = append(t.result.NotUndone, u.what)
		}
		t.err = cmp.Or(t.err, undoing.err)
	}
}
