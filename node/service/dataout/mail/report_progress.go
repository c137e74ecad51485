package mail

import (
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/timing"
)

const (
	// claimLife is how long a claim stays valid unless the sending node renews it. It is also the longest delay that
	// a crash of that node adds.
	claimLife = time.Minute
	// The pause after a failed attempt starts at firstBackoff and doubles up to maxReportBackoff.
	firstBackoff     = 10 * time.Second
	maxReportBackoff = time.Hour
	// maxDeferredAttempts limits the attempts for recipients that the SMTP server keeps deferring. With the pauses
	// above, the last attempt is made after about three and a half hours.
	maxDeferredAttempts = 12
)

// reportProgress is the stored state of a report's delivery (docs/formats/reports.md). Its methods are pure.
type reportProgress struct {
	ID         uint64         `json:"id,string"` // of the report's record
	LastPeriod string         `json:"lastPeriod,omitempty"`
	Previous   string         `json:"previous,omitempty"` // the period that was sent before LastPeriod
	LastSent   time.Time      `json:"lastSent,omitzero"`
	LastError  *ReportProblem `json:"lastError,omitempty"`
	Deferred   []string       `json:"deferred,omitempty"` // recipients that are still to receive LastPeriod
	// Rejected explains which recipients will never receive LastPeriod. It is kept while the deferred recipients are
	// retried, so that their success does not hide the rejections.
	Rejected string `json:"rejected,omitempty"`

	// The following fields describe the attempts to send one period with one revision of the definition. They are
	// zero when nothing remains to be sent.
	Period    string    `json:"period,omitempty"`
	Revision  uint64    `json:"revision,omitempty,string"`
	Attempts  int       `json:"attempts,omitempty"`
	Waits     int       `json:"waits,omitempty"`        // how often the period has been postponed for readings; from format level 8 on
	Claim     uint64    `json:"claim,omitempty,string"` // random number of the attempt that is running
	NotBefore time.Time `json:"notBefore,omitzero"`     // the end of the claim, or of the pause after a failure
}

// withoutFuture forgets what a clock that was ahead has recorded after the time latest. An email of that time lacked
// data, so its period is sent again when it is really due.
func (p reportProgress) withoutFuture(s schedule, latest time.Time) reportProgress {
	if p.NotBefore.After(latest.Add(maxReportBackoff)) {
		p.NotBefore = time.Time{}
	}
	if !p.LastSent.After(latest) {
		return p
	}
	p.LastPeriod = ""
	if previous, ok := s.parse(p.Previous, 0); ok && !previous.to.After(latest) {
		p.LastPeriod = p.Previous
	}
	p.LastSent = time.Time{}
	p.LastError = nil
	p.Deferred = nil
	return p
}

// task is the next email of a report.
type task struct {
	period period
	to     []string
	due    time.Time
}

// nextTask returns the next email of the report d, which has the schedule s.
func (p reportProgress) nextTask(d *definition, s schedule, now time.Time) task {
	next := s.next(p.LastPeriod, now)
	t := task{next, d.Record.To, s.dueAt(next)}
	if last, ok := s.parse(p.LastPeriod, 0); ok && t.due.After(now) {
		if waiting := commonAddresses(p.Deferred, d.Record.To); len(waiting) > 0 {
			t = task{last, waiting, p.LastSent}
		}
	}
	// A new period or a corrected definition ends the pause after a failure, but must wait for a running attempt.
	isRetry := p.Period == t.period.label && p.Revision == d.Revision
	if (isRetry || p.Claim != 0) && p.NotBefore.After(t.due) {
		t.due = p.NotBefore
	}
	return t
}

// isClaimed reports whether a node is sending the report at the given time.
func (p reportProgress) isClaimed(now time.Time) bool { return p.Claim != 0 && p.NotBefore.After(now) }

// begin returns the progress after an attempt has claimed a period.
func (p reportProgress) begin(claim uint64, label string, revision uint64, now time.Time) reportProgress {
	if p.Period != label || p.Revision != revision {
		p.Period = label
		p.Revision = revision
		p.Attempts = 0
		p.Waits = 0
	}
	p.Attempts++
	p.Claim = claim
	p.NotBefore = now.Add(claimLife)
	return p
}

// outcome is the result of one attempt to send a report.
type outcome struct {
	Period   string   `json:"period"`
	Accepted bool     `json:"accepted,omitempty"` // for at least one recipient
	Deferred []string `json:"deferred,omitempty"`
	Rejected string   `json:"rejected,omitempty"` // the part of Problem about permanently rejected recipients
	// Problem is empty if all went well, and also if the attempt was interrupted and should be repeated at once.
	Problem string `json:"problem,omitempty"`
	// WaitsUntil is set if nothing was sent because readings are awaited. It is the time at which the wait ends.
	WaitsUntil time.Time `json:"waitsUntil,omitzero"`
}

// end returns the progress after the attempt with the given claim has ended.
func (p reportProgress) end(claim uint64, o outcome, now time.Time) reportProgress {
	if p.Claim != claim { // the claim has expired, or this outcome has been recorded already
		if o.Accepted && o.Period == p.Period && o.Period != p.LastPeriod {
			p.LastPeriod = o.Period
			p.LastSent = now
			p.LastError = newProblem(now, o.Problem)
			p.Deferred = o.Deferred
			p.Rejected = o.Rejected
		}
		return p
	}
	p.Claim = 0
	p.NotBefore = time.Time{}
	if !o.Accepted && o.Problem == "" {
		p.Attempts--
		if !o.WaitsUntil.IsZero() {
			p.Waits++
			p.NotBefore = timing.Min(now.Add(backoff(p.Waits)), o.WaitsUntil)
		}
		return p
	}
	if o.Period == p.LastPeriod { // only deferred recipients were tried
		o.Problem = joinProblems(p.Rejected, o.Problem)
		o.Rejected = joinProblems(p.Rejected, o.Rejected)
	}
	p.LastError = newProblem(now, o.Problem)
	if o.Accepted {
		if o.Period != p.LastPeriod {
			p.Attempts = 1 // deferred recipients get all their attempts, however long the first acceptance took
		}
		p.LastPeriod = o.Period
		p.LastSent = now
		p.Deferred = o.Deferred
		p.Rejected = o.Rejected
	}
	if p.LastPeriod == o.Period && (len(p.Deferred) == 0 || p.Attempts >= maxDeferredAttempts) {
		return reportProgress{ID: p.ID, LastPeriod: p.LastPeriod, LastSent: p.LastSent, LastError: p.LastError}
	}
	p.NotBefore = now.Add(backoff(p.Attempts))
	return p
}

// backoff returns the pause after the given number of attempts, which is at least 1.
func backoff(attempts int) time.Duration {
	return min(firstBackoff<<min(attempts-1, 16), maxReportBackoff)
}

// newProblem returns nil if the message is empty.
func newProblem(now time.Time, message string) *ReportProblem {
	if message == "" {
		return nil
	}
	return &ReportProblem{now, message}
}

// joinProblems joins two explanations, either of which may be empty.
func joinProblems(a, b string) string {
	return strings.TrimPrefix(strings.TrimSuffix(a+"; "+b, "; "), "; ")
}

// isFailing reports whether the latest attempt has reached no recipient, so that the period is still to be sent.
func (p reportProgress) isFailing() bool {
	return p.LastError != nil && (p.Attempts > 0 || p.Waits == 0) && p.Period != "" && p.Period != p.LastPeriod
}

// commonAddresses returns the addresses that are in both lists.
func commonAddresses(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(address string) bool { return !slices.Contains(b, address) })
}
