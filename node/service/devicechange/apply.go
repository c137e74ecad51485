package devicechange

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

const (
	// progressPause is the time between two events about the progress.
	progressPause = time.Second
	// maxOutages is the number of devices that may fail for a reason other than their own state, before a job gives up. Each of them
	// may have waited for a shard without a leader.
	maxOutages = 2000
)

// outcome is a failure, with the number of selected devices that it concerns.
type outcome struct {
	Failure
	devices int64
}

// Apply changes the devices of the plan, and passes the events before the last one to send, on the caller's goroutine. It goes on
// after the failure of single devices. An error means that some devices have not been tried, or that audit entries are
// missing, and its message says how many.
func (j *Job) Apply(ctx context.Context, consent api.Consent, send func(Event)) (*Report, error) {
	send(Event{Plan: j.paragraphs()})
	report := &Report{Remaining: j.total}
	total := j.total + int64(len(j.refused))
	var changed atomic.Int64
	failures := make(chan outcome)
	ended := make(chan error)
	go func() { ended <- j.changeAll(ctx, consent, &changed, failures) }()

	ticker := time.NewTicker(progressPause)
	defer ticker.Stop()
	count := func() {
		report.Changed = changed.Load()
		report.Remaining = total - report.Changed - report.Failed
	}
	for {
		select {
		case failed := <-failures:
			report.Failed += failed.devices
			if len(report.Failures) < MaxFailures {
				report.Failures = append(report.Failures, failed.Failure)
			}
			send(Event{Failure: &failed.Failure})
		case <-ticker.C:
			count()
			send(Event{Progress: new(report.Progress)})
		case err := <-ended:
			count()
			return j.finish(report, err)
		}
	}
}

// paragraphs returns the plan without its notices, which a client gets as warnings.
func (j *Job) paragraphs() []string {
	shown := j.Plan.Show(api.PlanRequest{})
	shown.Notices = nil
	return shown.Paragraphs()
}

func (j *Job) changeAll(ctx context.Context, consent api.Consent, changed *atomic.Int64, failures chan<- outcome) error {
	for _, failure := range j.refused {
		failures <- outcome{failure, 1}
	}
	if j.total > 0 && j.steps.begin != nil {
		if err := j.steps.begin(ctx); err != nil {
			return err
		}
	}
	var outages atomic.Int64
	recordRequest := j.requestRecorders()
	return j.forEachTarget(ctx, func(i int32) error {
		if err := j.checkInterruption(); err != nil {
			return err
		}
		if err := recordRequest[i/partSize](); err != nil {
			return err
		}
		t := j.targets[i]
		// A client that disconnects must not separate a change from its audit entry.
		own, cancel := context.WithTimeout(context.WithoutCancel(ctx), j.request.DeviceTimeout)
		defer cancel()
		devices := int64(1 + len(j.along[t.id]))
		err := j.applies[i/partSize](own, t.id, consent)
		if err == nil {
			changed.Add(devices)
			return nil
		}
		verdict, message := api.Judge(err)
		if verdict.Kind == nil { // the message does not reveal the cause
			j.request.Door.Logger.Error("cannot change a device of a selection", "change", j.change.Name, "device", t.id, "error", err)
		}
		failures <- outcome{Failure{t.id.String(), t.endpoint, message}, devices}
		if api.IsClientError(err) {
			return nil
		}
		if outages.Add(1) < maxOutages {
			return nil
		}
		return err
	})
}

// checkInterruption returns an error if a further device's audit entry might not be stored. A full disk is no such reason,
// because deleting devices is a remedy for it.
func (j *Job) checkInterruption() error {
	select {
	case <-j.request.Stopping:
		return api.Refuse(api.ErrBusy, "The node is stopping.")
	default:
	}
	_, cause := j.request.Unrecorded()
	if cause == nil || errors.Is(cause, api.ErrFull) {
		return nil
	}
	return api.Refuse(api.ErrBusy, "The audit log cannot be written.")
}

func (j *Job) finish(report *Report, err error) (*Report, error) {
	report.Summary = fill(j.change.Outcome, report.Changed, j.request.Arguments)
	if j.total == 0 && len(j.refused) == 0 {
		report.Summary = j.Plan.Summary
	}
	if j.steps.afterword != nil {
		report.Summary = strings.TrimSpace(report.Summary + " " + j.steps.afterword())
	}
	if report.Failed > 0 {
		report.Summary += fmt.Sprintf(" The change has failed for %s.", human.Count(report.Failed, "device"))
	}
	unrecorded, _ := j.request.Unrecorded()
	if unrecorded > 0 {
		report.Summary += fmt.Sprintf(" The audit log has the request, but may lack %s, which the node's own log names.", human.Count(unrecorded, "change"))
	}
	if err == nil && unrecorded > 0 {
		return nil, api.Refuse(api.ErrUnknown, "%s", report.Summary)
	}
	if err == nil {
		return report, nil
	}
	if api.IsClientError(err) && report.Remaining == j.total {
		return nil, err
	}
	_, cause := api.Judge(err)
	return nil, api.Refuse(api.ErrUnknown, "The change was interrupted with %s left. Repeat it to complete it. %s %s",
		human.Count(report.Remaining, "device"), report.Summary, cause)
}
