package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign/campaignwork"
)

func (h campaignHost) MayAsk(now time.Time) bool { return h.e.mayAsk(now) }

func (h campaignHost) InProgress() campaignwork.Request {
	if h.e.task == nil {
		return campaignwork.Request{}
	}
	r := campaignwork.Request{Key: h.e.task, Operation: h.e.task.operation(), IsAcknowledged: h.e.client.Acknowledged()}
	switch t := h.e.task.(type) {
	case *lineTask:
		r.IsLine = true
	case *firmwareTask:
		r.Job = t.asked.Job
		r.Step = t.asked.Step
	}
	return r
}

func (h campaignHost) Resend(now time.Time, fx *Effects) {
	if !h.e.task.out().stale(now) {
		h.e.repeat(now, fx)
	}
}

// monitorTask is an in-flight Read request that a rollout campaign has sent to check on a device.
type monitorTask struct {
	ownRead
	ended campaignwork.ReadEnded
}

func (h campaignHost) PrepareRead(now time.Time, r agenda.Read, ended campaignwork.ReadEnded) (send func(*Effects)) {
	t := &monitorTask{ended: ended}
	isPrepared := t.prepare(h.e, now, r)
	if !isPrepared {
		return nil
	}
	return func(fx *Effects) { h.e.ask(now, t, fx) }
}

func (t *monitorTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	values, isWrongFormat := t.take(e, now, end, fx)
	t.ended(now, campaignwork.ReadResult{End: end, Values: values, IsWrongFormat: isWrongFormat}, fx)
}
