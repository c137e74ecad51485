package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"dormouse/actors/connector"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
)

const (
	// The outcomes are stored after each step, which should take stepTime, so that the progress is current. The next
	// leader repeats an unfinished step, which does no harm.
	stepTime = time.Second
	// Where single lines are slow, a step takes as long as linesInSeries of them. Fewer lines would hardly shorten it, because
	// they are processed concurrently.
	linesInSeries = 3
	// The number of lines in a step follows from the duration of the previous step.
	minStepLines   = 16
	firstStepLines = 256
	maxStepLines   = 8192
	// keepRows is at most how much of them one write has, bytes.
	keepRows = 128 << 10
)

// pendingLine is a line whose outcome has not been stored yet.
type pendingLine struct {
	provision.Line
	read    uint64 // the position in the file when the line was read
	outcome connector.Outcome
	took    time.Duration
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
	w.consent = credentials.CodesOf(j.Consent)
	wasResumed := j.Done > 0
	switch err := w.processFile(ctx, j.Job); {
	case err == io.EOF:
		w.warnOfLostDevices(ctx, wasResumed)
		return w.end("")
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, provision.ErrHeader), errors.Is(err, provision.ErrNotText), errors.Is(err, provision.ErrTooLarge), isFile(err), errors.Is(err, errSealed):
		return w.end(sentence(err))
	default:
		return err
	}
}

// processFile processes the lines that have no outcome yet. It returns io.EOF after the last one.
func (w *worker) processFile(ctx context.Context, j *connector.Job) error {
	f := &file{state: w.o.Env.State, seal: w.o.Env.Seal, id: w.id, pieces: j.Pieces}
	from, readErr := open(j, f, w.devices.Rules())
	if readErr != nil {
		return readErr
	}
	csv, isCSV := from.(*provision.Reader)
	for size := firstStepLines; readErr == nil; {
		began := time.Now()
		var lines []*pendingLine
		for readErr == nil && len(lines) < size {
			line := &pendingLine{}
			line.Line, readErr = from.Next()
			line.read = f.read
			if isCSV {
				line.read = uint64(csv.Offset())
			}
			if readErr == nil && uint64(line.Number) > j.Done {
				lines = append(lines, line)
			}
		}
		if isCSV {
			w.unknown, w.warned = few(csv.Unknown()), csv.Warnings()
		}
		err := w.processLines(ctx, j.Kind, lines)
		if err == nil {
			err = w.keepOutcomes(j, lines)
		}
		if err != nil {
			return err
		}
		size = nextStepLines(size, time.Since(began), meanDuration(lines))
	}
	return readErr
}

func meanDuration(lines []*pendingLine) (mean time.Duration) {
	for _, line := range lines {
		mean += line.took / time.Duration(len(lines))
	}
	return mean
}

// nextStepLines returns the number of lines for the next step, given the size of the last one, its duration, and that of one line.
func nextStepLines(lines int, took, ofLine time.Duration) int {
	fitting := time.Duration(lines) * max(stepTime, linesInSeries*ofLine) / max(took, time.Millisecond)
	return min(max(int(fitting), minStepLines), maxStepLines)
}

// processLines gives each line its outcome.
func (w *worker) processLines(ctx context.Context, kind connector.Kind, lines []*pendingLine) error {
	shardOf := func(line *pendingLine) ids.Shard {
		return w.o.Env.Shards.Of(w.o.Env.Key.Endpoint(line.Device.Endpoint))
	}
	return owner.ChangeAll(ctx, w.o.Door, lines, shardOf, func(line *pendingLine) error {
		began := time.Now()
		switch {
		case len(line.Faults) > 0:
			line.outcome = atFault(&line.Line)
		case kind == connector.Remove:
			line.outcome = w.remove(ctx, &line.Line)
		default:
			line.outcome = w.importLine(ctx, &line.Line, kind == connector.Update)
		}
		line.took = time.Since(began)
		if line.outcome.Line == 0 {
			return errInterrupted
		}
		return nil
	})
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

// keepOutcomes stores the outcomes in the order of the lines.
func (w *worker) keepOutcomes(j *connector.Job, lines []*pendingLine) error {
	var rows []byte
	for i, line := range lines {
		rows = j.Add(line.outcome, rows)
		j.Read = line.read
		if len(rows) < keepRows && i+1 < len(lines) {
			continue
		}
		if err := w.keep(j, rows); err != nil {
			return err
		}
		rows = rows[:0]
	}
	return nil
}

// errInterrupted says that a line has no outcome: the work ended before.
var errInterrupted = errors.New("the work was interrupted")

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
