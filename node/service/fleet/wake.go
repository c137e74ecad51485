package fleet

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/node/api"
	"dormouse/node/core/listing"
)

const whyOnlyLwM2MWakes = "only LwM2M devices can be woken"

// OnWakeRequest sets the function that is called after a request to wake a device has been committed in a shard. The
// function must not block. OnWakeRequest must be called before the node serves requests.
func (f *Fleet) OnWakeRequest(notify func(ids.Shard)) { f.notifyWake = notify }

// wakeReceipt stores a request to wake a device in the batch that creates its operation.
type wakeReceipt struct {
	request waking.Request
	ofJob   endpoint.Receipt // nil for a single operation
}

func (r wakeReceipt) Check() error {
	if r.ofJob == nil {
		return nil
	}
	return r.ofJob.Check()
}

func (r wakeReceipt) Write(b *wire.Batch, created ids.Operation) {
	if r.ofJob != nil {
		r.ofJob.Write(b, created)
	}
	r.request.Operation = created
	r.request.Queue(b)
}

// requestWake extends the event that creates an operation, so that it also asks to wake the device.
func (f *Fleet) requestWake(e ids.Endpoint, submit *endpoint.Submit) {
	lane := waking.Lane{Tenant: f.whose.tenant, IsBulk: submit.Receipt != nil}
	submit.Receipt = wakeReceipt{waking.Request{Lane: lane, Endpoint: e}, submit.Receipt}
	reply := submit.Reply
	submit.Reply = func(op operations.Operation, err error) {
		if err == nil && f.notifyWake != nil {
			f.notifyWake(op.ID.Shard())
		}
		reply(op, err)
	}
}

// WakeSubject describes an operation and its device for the decision whether to wake the device.
func (f *Fleet) WakeSubject(id ids.Operation, now time.Time) (s waking.Subject, err error) {
	op, err := f.stored(id)
	if errors.Is(err, api.ErrNotFound) {
		return s, nil
	}
	if err != nil || op.Status.Ended() {
		return s, err
	}
	p, r, _, err := f.provisioned(op.Device)
	expiry := op.ExpiresAt()
	return waking.Subject{
		IsWaiting:   expiry.IsZero() || expiry.After(now),
		Listens:     r.Record.Registered && r.Contact.Listens(now, f.env.Settings()),
		IsSuspended: r.Contact.Suspended || f.env.Suspended != nil && f.env.Suspended()[f.whose.tenant],
		LastHeard:   r.Contact.LastContact, Endpoint: r.Record.Name, Number: p.Device.WakeNumber,
	}, err
}

// CountWakeNumbers returns how many of the devices have a number for waking.
func (f *Fleet) CountWakeNumbers(ctx context.Context, devices []ids.Object) (count int64, err error) {
	v := f.request()
	numbers, err := listing.Map(ctx, v.state, devices, func(id ids.Object) (string, error) {
		p, _, _, err := v.provisioned(id)
		return p.Device.WakeNumber, err
	})
	for _, number := range numbers {
		if number != "" {
			count++
		}
	}
	return count, err
}

// addWakeStatus adds the progress of waking the device to the explanation of why an operation is pending. Any other
// operation gets a field for it.
func (v view) addWakeStatus(p *platform.Operation, r *records, now time.Time) error {
	if !p.Fragments.Wakes() {
		return nil
	}
	stored, err := waking.ReadStatus(v.state, r.Record.Tenant, r.ID, p.ID)
	if err != nil || stored == nil {
		return err
	}
	status := waking.Current(*stored, now, r.Contact.LastContact)
	switch {
	case p.Waiting == nil && status.State == platform.WakeRequested: // the device has needed no call
	case p.Waiting == nil:
		p.Fragments = p.Fragments.With(waking.StatusFragment, platform.Encode(status))
	case status.State == platform.WakeAccepted: // the call matters more than the next check-in
		p.Waiting.Wake = &status
		p.Waiting.Text = status.Describe(formatMinute) + " " + p.Waiting.Text
	default:
		p.Waiting.Wake = &status
		p.Waiting.Text += " " + status.Describe(formatMinute)
	}
	return nil
}
