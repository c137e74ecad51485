package wakeup

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Test calls the tenant's webhook for a device, whether or not that is asleep, and returns the outcome. The call counts against
// the tenant's daily limit, but leaves the device its own calls.
func (s *Service) Test(ctx context.Context, by *access.Principal, t TestCall) (platform.Wake, error) {
	webhook, err := s.load(by.Tenant)
	if err != nil {
		return platform.Wake{}, err
	}
	refusal := func(reason string) (platform.Wake, error) {
		return platform.Wake{}, api.Refuse(api.ErrConflict, "No call was made, because %s.", reason)
	}
	if webhook.Record.whyOff() != "" {
		return refusal(webhook.Record.whyOff())
	}
	r := waking.Request{Lane: waking.Lane{Tenant: access.Stored(by.Tenant)}, Endpoint: s.env.Key.Endpoint(t.Endpoint)}
	registration, err := s.o.Fleet(r.Tenant).Registration(ctx, r.Endpoint.Object())
	switch {
	case errors.Is(err, api.ErrNotFound):
		return platform.Wake{}, api.RefuseField(api.ErrUnprocessable, "endpointId", "no device with the endpoint name %.100q has been added.", t.Endpoint)
	case err != nil:
		return platform.Wake{}, err
	case registration.Device.WakeNumber == "":
		return platform.Wake{}, api.RefuseField(api.ErrUnprocessable, "endpointId", "the device has no number for waking in its settings.")
	case registration.Suspended:
		return refusal("the device is suspended")
	}
	call, err := s.prepare(ctx, r, &webhook.Record, &waking.Subject{Endpoint: t.Endpoint, Number: registration.Device.WakeNumber})
	if err != nil {
		return refusal(err.Error())
	}
	isGranted, err := s.count(ctx, countArgs{by.Tenant, webhook.Revision})
	if err != nil {
		return platform.Wake{}, err
	}
	if !isGranted {
		return refusal("the tenant has reached its daily limit of calls, or the webhook has just been changed")
	}
	ctx = context.WithoutCancel(ctx) // the call has been counted, so its outcome is recorded
	began := time.Now().UTC().Truncate(time.Millisecond)
	outcome := s.send(ctx, call)
	outcome.Time = began
	if outcome.State != platform.WakeAccepted {
		ctx, cancel := context.WithTimeout(ctx, waking.CallTimeout)
		defer cancel()
		_ = s.noteFailure(ctx, by.Tenant, r.Endpoint, outcome) // an error must not hide the outcome from the caller
	}
	return outcome, nil
}
