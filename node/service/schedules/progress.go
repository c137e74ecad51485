package schedules

import (
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

// maxListed is the maximum number of runs that one outage or restore adds to the history. Earlier ones are only counted.
const maxListed = 1000

// progress says how far a schedule has come in its calendar. Its methods use no clock and no I/O.
type progress struct {
	// Through is the time up to which every run has been recorded, or was not wanted.
	Through time.Time `json:"through"`
	// Ahead lists the runs after Through that may have started already, because the clock has since been set back.
	Ahead []time.Time `json:"ahead,omitempty"`
	// Since and Restores are the values of the definition that have been taken into account.
	Since    time.Time `json:"since"`
	Restores int       `json:"restores,omitempty"`
	// Runs is the number of the newest run.
	Runs int64 `json:"runs,omitempty"`
}

// nextDue returns the first run after the given time that has not been recorded, or the zero time.
func (p *progress) nextDue(c calendar, after time.Time) time.Time {
	due := c.next(timing.Max(after, p.Through))
	for slices.ContainsFunc(p.Ahead, due.Equal) {
		due = c.next(due)
	}
	return due
}

// isBehind reports whether advance would change anything.
func (p *progress) isBehind(r *record, c calendar, now time.Time) bool {
	if p.Restores != r.Restore.Number || !p.Since.Equal(r.Since) {
		return true
	}
	due := p.nextDue(c, time.Time{})
	return !r.isPaused() && !due.IsZero() && !due.After(now)
}

// advance moves the progress to the present, and returns the runs that have become due, oldest first. Only the last of
// them can have the outcome RunStarted, which asks the caller to start it.
func (p *progress) advance(r *record, when *plan, now time.Time) (runs []Run) {
	if p.Restores != r.Restore.Number {
		p.Restores = r.Restore.Number
		p.Through = timing.Max(p.Through, r.Restore.Since)
		until := now
		if !r.isPaused() { // it has been resumed already
			until = r.Since
		}
		runs = p.pass(when.calendar, until, RunUnknown)
	}
	if !p.Since.Equal(r.Since) {
		p.Since = r.Since
		p.Through = timing.Max(p.Through, r.Since)
	}
	if r.isPaused() {
		return runs
	}
	due := p.pass(when.calendar, now, RunMissed)
	if last := len(due) - 1; last >= 0 && now.Sub(due[last].Due) <= when.maxDelay {
		due[last].Outcome = RunStarted
	}
	return append(runs, due...)
}

// pass moves Through over the runs that are due until the given time, and returns them with the given outcome.
func (p *progress) pass(c calendar, until time.Time, outcome string) (runs []Run) {
	var unlisted int64
	for due := p.nextDue(c, time.Time{}); !due.IsZero() && !due.After(until); due = p.nextDue(c, due) {
		p.Through = due
		runs = append(runs, Run{Outcome: outcome, Due: due})
		if len(runs) > maxListed {
			runs = runs[1:]
			unlisted++
		}
	}
	if unlisted > 0 {
		runs[0].Earlier = unlisted
	}
	p.Ahead = slices.DeleteFunc(p.Ahead, func(t time.Time) bool { return !t.After(p.Through) })
	return runs
}

// rewind moves the progress back to the present after the clock has been set back. It takes the recorded runs, and returns
// those of them that lie in the future and have certainly not started. Their records are void, and they become due again.
func (p *progress) rewind(now time.Time, recorded []Run) (void []Run) {
	p.Through = now
	p.Ahead = nil
	for _, run := range recorded {
		switch {
		case !run.Due.After(now):
		case run.Outcome == RunStarted || run.Outcome == RunUnknown:
			p.Ahead = append(p.Ahead, run.Due)
		default:
			void = append(void, run)
		}
	}
	return void
}
