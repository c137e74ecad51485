package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
)

const (
	// keepEvery is how often outcomes are kept: what is done between is done again by
	// the next leader, without harm.
	keepEvery = time.Second
	// keepRows is at most how much of them one write has, bytes.
	keepRows = 128 << 10
)

// slot is a line that is under way; done gets its outcome.
type slot struct {
	done chan connector.Outcome
	read uint64 // of the file, when the line was read
}

// bulk works a file off.
func (w *worker) bulk(ctx context.Context) error {
	j, found, err := w.read(w.o.Env.State, w.id)
	if err != nil || !found || j.State != connector.Waiting {
		return err
	}
	if (j.Kind == connector.Update || j.Kind == connector.Remove) && w.o.Watch != nil {
		w.watch = w.o.Watch(j.Tenant)
	}
	ctx, cancel := context.WithCancel(credentials.WithConsent(ctx, j.Consent))
	var lines sync.WaitGroup
	defer func() { cancel(); lines.Wait() }()
	under := make(chan slot, parallel-1) // and the one whose outcome is awaited
	end := make(chan error, 1)
	begun := *j.Job // collect changes the other one
	go func() {
		end <- w.begin(ctx, &begun, under, &lines)
		close(under)
	}()
	if err := w.collect(j.Job, under); err != nil {
		cancel()
		for range under { // who reads the file may wait for room
		}
		return err
	}
	switch err := <-end; {
	case err == io.EOF:
		w.unknown = w.all
		w.warnOfLostDevices(ctx, begun.Done > 0)
		return w.end("")
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, provision.ErrHeader), errors.Is(err, provision.ErrNotText), errors.Is(err, provision.ErrTooLarge), isFile(err), errors.Is(err, errSealed):
		return w.end(sentence(err))
	default:
		return err
	}
}

// begin reads the lines that have no outcome yet, and begins what is to be done with each.
func (w *worker) begin(ctx context.Context, j *connector.Job, under chan<- slot, lines *sync.WaitGroup) error {
	f := &file{state: w.o.Env.State, seal: w.o.Env.Seal, id: w.id, pieces: j.Pieces}
	from, err := open(j, f, w.devices.Rules())
	csv, isCSV := from.(*provision.Reader)
	if isCSV && err == nil {
		w.unknown = few(csv.Unknown())
		defer func() { w.all, w.warned = few(csv.Unknown()), csv.Warnings() }()
	}
	// Each goroutine serves many lines, because growing a new stack for each line would take much of the time.
	tasks := make(chan func())
	defer close(tasks)
	for err == nil {
		var line provision.Line
		if line, err = from.Next(); err != nil || uint64(line.Number) <= j.Done {
			continue
		}
		if line.Number%parallel == 0 && !w.o.Door.YieldToDevices(ctx, owner.ShortYield) {
			return ctx.Err()
		}
		s := slot{make(chan connector.Outcome, 1), f.read}
		if isCSV {
			s.read = uint64(csv.Offset())
		}
		select {
		case under <- s: // there is room: at most so many are under way
		case <-ctx.Done():
			return ctx.Err()
		}
		if len(line.Faults) > 0 {
			s.done <- atFault(&line)
			continue
		}
		task := func() {
			if j.Kind == connector.Remove {
				s.done <- w.remove(ctx, &line)
			} else {
				s.done <- w.importLine(ctx, &line, j.Kind == connector.Update)
			}
		}
		select {
		case tasks <- task:
		default:
			lines.Go(func() {
				task()
				for next := range tasks {
					next()
				}
			})
		}
	}
	return err
}

// few are the first of many columns, as an operation may show them.
func few(names []string) []string {
	const most, longest = 20, 60
	list := make([]string, 0, min(len(names), most+1))
	for i, name := range names {
		if i == most {
			return append(list, fmt.Sprintf("and %d more", len(names)-most))
		}
		if text := []rune(name); len(text) > longest {
			name = string(text[:longest]) + "…"
		}
		list = append(list, name)
	}
	return list
}

// atFault names the first fault, and has the others behind it.
func atFault(line *provision.Line) connector.Outcome {
	first := line.Faults[0]
	o := connector.Outcome{Line: line.Number, Name: line.Device.Endpoint, Result: connector.Fault, Column: first.Column, Reason: first.Reason}
	o.Column = cmp.Or(o.Column, first.Name)
	for _, f := range line.Faults[1:] {
		o.Reason += "; " + f.Error()
	}
	return o
}

// collect keeps the outcomes in the order of the lines.
func (w *worker) collect(j *connector.Job, under <-chan slot) error {
	var rows []byte
	kept := time.Now()
	for s := range under {
		o := <-s.done
		if o.Line == 0 {
			return errInterrupted
		}
		rows = j.Add(o, rows)
		j.Read = s.read
		if len(rows) < keepRows && time.Since(kept) < keepEvery {
			continue
		}
		if err := w.keep(j, rows); err != nil {
			return err
		}
		rows, kept = rows[:0], time.Now()
	}
	if len(rows) == 0 {
		return nil
	}
	return w.keep(j, rows)
}

// errInterrupted says that a line has no outcome: the work ended before.
var errInterrupted = errors.New("connector: the work was interrupted")

// keep writes what j has of outcomes, if the job is not over.
func (w *worker) keep(j *connector.Job, rows []byte) error {
	return w.storeProgress(j, rows, func(now time.Time, at stored) {
		at.Unknown = w.unknown
		w.show(now, at)
	})
}

// storeProgress stores a job together with new rows of its results, and with the changes that update makes. It returns
// errOver if the job has ended.
func (w *worker) storeProgress(j *connector.Job, rows []byte, update func(now time.Time, at stored)) error {
	return w.change(w.at, w.id, w.by, func(now time.Time, at stored, fx *endpoint.Effects) error {
		if at.State != connector.Waiting {
			return errOver
		}
		if len(rows) > 0 {
			fx.Batch.Put(wire.ClassPiece, connector.ResultKey(w.id, j.Results), rows)
			j.Results++
		}
		*at.Job = *j
		update(now, at)
		return nil
	})
}

// end ends the job; failure is "" where all lines have an outcome.
func (w *worker) end(failure string) error {
	return w.change(w.at, w.id, w.by, func(now time.Time, j stored, fx *endpoint.Effects) error {
		if j.State != connector.Waiting {
			return errOver
		}
		j.Unknown, j.Warnings = w.unknown, w.warned
		w.show(now, j)
		j.End(j.op, failure)
		w.show(now, j)
		w.dropFile(w.id, fx)
		return nil
	})
}

// callOf names the registration of a line: the same one whenever and wherever it is made,
// by which the endpoint knows that it was made before. See endpoint.NewSerial.
func (w *worker) callOf(line int) fleet.Call {
	mix := uint64(w.id) * 0x9e3779b97f4a7c15 >> 44 // of jobs of one millisecond
	return fleet.Call(uint64(w.id.Time().UnixMilli())<<20 | (uint64(line)^mix)&(1<<20-1))
}
