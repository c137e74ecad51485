package cli

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/timing"
	"dormouse/node/client"
	"dormouse/node/view"
)

const (
	minPollInterval = 50 * time.Millisecond // the interval doubles after each poll
	maxPollInterval = time.Second
	// retryPeriod is how long a request is retried while the node is busy or unreachable.
	retryPeriod = 20 * time.Second
)

// deviceOperation tracks an operation that the command has created for one device: its latest state,
// and any error.
type deviceOperation struct {
	target
	op     platform.Operation
	raw    []byte // the operation's JSON from the API
	absent string // why the command stopped waiting for the device, or ""
	err    error
}

func hasEnded(s platform.Status) bool { return s == platform.Successful || s == platform.Failed }

// createOperation creates the operation for q's device through the API, and stores the operation or the
// error in q.
func (a *askCommand) createOperation(ctx context.Context, q *deviceOperation) {
	body := platform.NewOperation{Device: q.id, Text: a.text, Fragments: a.fragments}.Append(nil)
	idempotent := *a.api
	idempotent.once = rand.Text() // an idempotency key, so that a retry creates no second operation
	q.err = a.requestOperation(ctx, q, func() ([]byte, error) { return idempotent.do(http.MethodPost, platform.OperationsPath, body) })
}

// awaitOperation polls the operation in q until it has ended or ctx is done. Without --timeout, it also
// returns as soon as it finds that the device is currently unreachable and is not being woken.
func (a *askCommand) awaitOperation(ctx context.Context, q *deviceOperation) {
	if a.noWait {
		return
	}
	poll := func() ([]byte, error) {
		return a.api.do(http.MethodGet, platform.OperationsPath+"/"+q.op.ID.String(), nil)
	}
	announced := false
	var wakeState platform.WakeState
	for pause := minPollInterval; q.err == nil && !hasEnded(q.op.Status); pause = min(2*pause, maxPollInterval) {
		wake := waking.StatusOf(&q.op)
		if (wake == nil || wake.IsUnsuccessful()) && q.op.Status == platform.Pending && !announced {
			q.absent = a.fetchAbsence(q.target)
			if q.absent != "" && a.timeout == 0 {
				return
			}
			announced = q.absent != ""
			if announced && !a.selected.isSet() {
				_ = a.say("%s %s; waiting for up to %s.", shown(q.endpoint), q.absent, a.timeout)
			}
		}
		if wake != nil && wake.State != wakeState && wake.State != platform.WakeRequested && wake.State != platform.WakeCalling {
			wakeState = wake.State
			_ = a.say("%s", describeWake(&q.op))
		}
		if !timing.Sleep(ctx, pause) {
			q.absent = ""
			return
		}
		q.err = a.requestOperation(ctx, q, poll)
	}
	q.absent = ""
}

// requestOperation sends an API request by calling do, and stores the operation from the response in q.
// It retries for up to retryPeriod while the node is busy or unreachable.
func (a *askCommand) requestOperation(ctx context.Context, q *deviceOperation, do func() ([]byte, error)) error {
	end := time.Now().Add(retryPeriod)
	for {
		a.requestSlots <- struct{}{}
		body, err := do()
		<-a.requestSlots
		if err == nil {
			if q.op, err = platform.ParseOperation(body); err != nil {
				return fmt.Errorf("cannot read the server's response: %w", err)
			}
			q.raw = body
			return nil
		}
		switch statusOf(err) {
		case 0, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		default:
			return err
		}
		neverAnswered := q.op.ID == 0 && statusOf(err) == 0 // the address may be wrong
		if neverAnswered || time.Now().After(end) {
			return err
		}
		if !timing.Sleep(ctx, maxPollInterval) {
			return err
		}
	}
}

// fetchAbsence reads a device's managed object and returns a phrase that explains why the device cannot
// be reached now. It returns "" if the device is connected, or if the request fails.
func (a *askCommand) fetchAbsence(t target) string {
	a.requestSlots <- struct{}{}
	defer func() { <-a.requestSlots }()
	d, err := a.fetchObject(t.id)
	if err != nil {
		return ""
	}
	return a.explainAbsence(t.id, &d)
}

// explainAbsence is describeAbsence, except that it asks the server whether a silent device is really asleep.
func (inv *invocation) explainAbsence(id ids.Object, d *client.Device) string {
	absence := inv.describeAbsence(d, time.Now())
	if absence == "" || !d.Registration.Registered {
		return absence
	}
	var rhythm platform.Rhythm
	err := inv.ask(http.MethodGet, platform.DeviceAddress(id.String(), "rhythm"), nil, &rhythm)
	lastMessage := "; its last message arrived at " + formatLocalTime(d.Availability.LastMessage, time.Now())
	switch {
	case err != nil:
	case rhythm.State == string(checkin.NotResponding):
		return "is not responding" + lastMessage
	case rhythm.SleepAssumed:
		return "is asleep or not responding" + lastMessage
	}
	return absence
}

// describeAbsence returns why the device cannot be reached now, such as "is asleep", or "" if it is
// connected.
func (inv *invocation) describeAbsence(d *client.Device, now time.Time) string {
	next := d.Registration.NextContact
	last := d.Availability.LastMessage
	switch {
	case d.Registration.Suspended:
		return "is suspended, and cannot connect until you run " + inv.hint("devices resume")
	case d.EndDevice != nil && d.EndDevice.Prefix == "":
		return "is no longer listed by its gateway; its last message arrived at " + formatLocalTime(last, now)
	case d.Connection.Status != "DISCONNECTED":
		return ""
	case last.IsZero():
		return "has never connected"
	case !d.Registration.Registered:
		return "is not registered; its last message arrived at " + formatLocalTime(last, now)
	case view.DisconnectionPhrases[d.Registration.Disconnected] != "":
		return view.DisconnectionPhrases[d.Registration.Disconnected]
	case next.IsZero():
		return "is asleep"
	case next.Before(now):
		return "is late: it was expected to check in at about " + formatLocalTime(next, now)
	}
	return "is asleep, and is expected to check in at about " + formatLocalTime(next, now)
}

// formatLocalTime formats t in the local time zone. It omits the date if t is on the same day as now.
func formatLocalTime(t, now time.Time) string {
	t = t.Local()
	now = now.Local()
	if t.YearDay() == now.YearDay() && t.Year() == now.Year() {
		return t.Format("15:04")
	}
	return t.Format("2006-01-02 15:04")
}

// printOutcome prints the results of an operation, or explains why there are no results yet. The
// returned error determines the exit status.
func (a *askCommand) printOutcome(q *deviceOperation) error {
	id := q.op.ID.String()
	switch {
	case q.err != nil && q.op.ID != 0:
		return fmt.Errorf("operation %s continues on the server, but its status could not be retrieved: %w", id, q.err)
	case q.err != nil:
		return q.err
	case a.noWait && !a.json:
		_, err := fmt.Fprintln(a.Out, id)
		return err
	case a.json:
		if _, err := fmt.Fprintf(a.Out, "%s\n", q.raw); err != nil || a.noWait {
			return err
		}
	}
	if hasEnded(q.op.Status) {
		return a.printResults(q)
	}
	status := Waits
	switch {
	case q.absent != "":
		_ = a.say("%s %s.", shown(q.endpoint), q.absent)
	case a.signalled.Err() != nil:
		status = Interrupted
	default:
		_ = a.say("%s did not respond before the timeout.", shown(q.endpoint))
	}
	if sentence := describeWake(&q.op); sentence != "" {
		_ = a.say("%s", sentence)
	}
	if q.op.Status == platform.Executing {
		_ = a.say("Operation %s is in progress. To see its result later, run: %s", id, a.hint("operations show", id))
	} else {
		_ = a.say("Operation %s is queued, and will be delivered when the device connects. Use \"%s\" to "+
			"see its result, or \"%s\" to cancel it.", id, a.hint("operations show", id), a.hint("operations cancel", id))
	}
	if at, _ := q.op.Fragments.ExpiresAt(); !at.IsZero() {
		_ = a.say("It expires at %s, and is not sent after that.", at.Local().Format(time.RFC3339))
	}
	return ending(status)
}

// printResults prints the results of an operation that has ended.
func (a *askCommand) printResults(q *deviceOperation) error {
	if !a.json {
		resultPrinter{invocation: a.invocation, device: q.id}.print(&q.op)
	}
	if q.op.Status == platform.Failed {
		return ending(Failed)
	}
	return nil
}
