package wakeup

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/target"
)

// startCall handles a request in the background, unless its device already has a call. It releases the slot that the
// caller has taken.
func (w *worker) startCall(ctx context.Context, r waking.Request) {
	_, isCalling := w.calling.LoadOrStore(r.Endpoint, true)
	if isCalling {
		<-w.slots
		return
	}
	w.working.Go(func() {
		if err := w.call(ctx, r); err != nil {
			w.pauseAfter(ctx, err)
		}
		w.calling.Delete(r.Endpoint)
		<-w.slots
	})
}

// call takes the steps in the package comment. It first decides again, because the request may have waited for a slot.
func (w *worker) call(ctx context.Context, r waking.Request) error {
	tenant := access.Named(r.Tenant)
	webhook, err := w.load(tenant)
	if err != nil {
		return err
	}
	b := new(wire.Batch)
	facts, err := w.decide(r, &webhook, b)
	if facts == nil {
		return errors.Join(err, w.commit(ctx, b))
	}
	request, err := w.prepare(ctx, r, &webhook.Record, &facts.Subject)
	if err != nil {
		r.Settle(b, waking.NotCalled(facts.Now, err.Error()))
		return w.commit(ctx, b)
	}
	isGranted, err := w.count(ctx, countArgs{tenant, webhook.Revision})
	if !isGranted { // the request stays, and the next pass finds the reason
		return err
	}
	device := waking.Device{
		Count:    facts.Device.Add(facts.Today),
		Callee:   facts.Callee(),
		Revision: webhook.Revision,
		Last:     platform.Wake{State: platform.WakeCalling, Time: time.Now().UTC().Truncate(time.Millisecond)},
	}
	r.RecordCall(b, device)
	if err := w.commit(ctx, b); err != nil {
		return err
	}
	outcome := w.send(w.running, request) // the call continues if the shard gets another leader
	outcome.Time = device.Last.Time
	device.Last = outcome
	b = new(wire.Batch)
	r.RecordCall(b, device)
	err = w.commit(ctx, b)
	if err != nil || device.Last.State == platform.WakeAccepted {
		return err
	}
	return w.noteFailure(ctx, tenant, r.Endpoint, device.Last)
}

// prepare returns the HTTP request that wakes a device. The text of an error is a reason for the operation's status.
func (s *Service) prepare(ctx context.Context, r waking.Request, webhook *record, subject *waking.Subject) (*providerCall, error) {
	secrets, err := s.openSecrets(access.Named(r.Tenant), webhook)
	if err != nil {
		return nil, err
	}
	values := &waking.Values{
		Number: subject.Number, Sender: webhook.Sender, Endpoint: subject.Endpoint, Secrets: secrets,
		DeviceID: r.Endpoint.Object().String(), OperationID: r.Operation.String(),
	}
	if webhook.UsesTrigger() {
		instance, err := s.o.Fleet(r.Tenant).ServerInstance(ctx, r.Endpoint.Object())
		if err != nil {
			return nil, errors.New("the trigger cannot be addressed: " + strings.TrimSuffix(api.SentenceOf(err).Text, "."))
		}
		values.Trigger = waking.Trigger(instance, uint16(rand.Uint32()), rand.Uint32())
	}
	filled, err := webhook.Fill(values)
	if err != nil {
		return nil, errors.New("the template yields an invalid request for it: " + err.Error())
	}
	call := &providerCall{success: webhook.Success, Call: target.Call{
		Server: serverAt(filled.URL, webhook.CA, filled.Headers), Method: filled.Method, ContentType: filled.ContentType, Body: filled.Body,
		Confidential: values.Confidential(),
	}}
	if webhook.TokenURL != "" {
		call.grant = &grant{OAuth: webhook.OAuth, Tenant: r.Tenant, Secret: secrets[waking.ClientSecret], CA: webhook.CA, Receiver: webhook.URL}
	}
	return call, nil
}
