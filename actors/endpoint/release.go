package endpoint

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/lifecycle"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

// Release gives the endpoint's name back: its credentials, its session, its
// registration and what its operator said of it end. Its managed object, values and
// operations stay with the tenant until the name is registered in another one, for
// they lie under it; the same tenant gets them back. Its measurements, events and alarms
// stay with the tenant for good.
type Release struct {
	// Reply gets the identities that the endpoint had.
	Reply func(before []string, err error)
}

// Invalidate ends the registration: the next Update is answered 4.04, and the device
// registers anew.
type Invalidate struct{ Reply func(error) }

func (ev *Release) handle(e *Endpoint, now time.Time, fx *Effects)    { e.release(now, ev, fx) }
func (ev *Release) refuse(err error)                                  { ev.Reply(nil, err) }
func (ev *Invalidate) handle(e *Endpoint, now time.Time, fx *Effects) { e.invalidate(now, ev, fx) }
func (ev *Invalidate) refuse(err error)                               { ev.Reply(err) }

func (e *Endpoint) release(now time.Time, ev *Release, fx *Effects) {
	c, secured, err := e.credentials()
	before, unread := e.identities()
	if err == nil {
		err = unread
	}
	if err == nil && !secured && (!e.known || e.reg().Released) {
		err = ErrNotFound
	}
	if err != nil {
		replyIdentities(ev.Reply, nil, err, fx)
		return
	}
	r := &releasing{now: now, deletion: e.planDeletion()}
	if secured {
		r.credentials = &c
	}
	fx.Fail(runSteps(e, records.Release, releaseSteps, r, fx))
	fx.Fail(e.dropRecords(records.Release, &fx.Batch))
	if e.known {
		e.said, e.reg().Released, e.saveRegistration = &nothingSaid, true, true
	}
	replyIdentities(ev.Reply, before, nil, fx)
}

// releasing holds what the steps of a release share.
type releasing struct {
	now         time.Time
	credentials *Credentials // nil if the device has none
	deletion    *storedDeletion
}

var releaseSteps = []step[*releasing]{
	{"keys", func(e *Endpoint, r *releasing, fx *Effects) error {
		if r.credentials != nil {
			e.withdraw(r.now, r.credentials, fx)
		}
		e.storeDeletion(r.deletion, fx)
		return nil
	}},
	{"", func(e *Endpoint, r *releasing, fx *Effects) error {
		if e.known && e.at.Registered {
			e.unregister(r.now, changelog.Deregistered, "the endpoint name was released", fx)
		}
		return nil
	}},
	{"alarm rules", func(e *Endpoint, r *releasing, fx *Effects) error {
		if e.known {
			e.rules().KeepOnly(r.now, nil, fx)
		}
		return nil
	}},
	{"gateways", func(e *Endpoint, r *releasing, fx *Effects) error {
		if e.known {
			e.gateway().Released(r.now, fx)
		}
		return nil
	}},
}

func (e *Endpoint) invalidate(now time.Time, ev *Invalidate, fx *Effects) {
	if !e.known || !e.at.Registered {
		replyError(ev.Reply, ErrNotFound, fx)
		return
	}
	e.unregister(now, changelog.Deregistered, "by an operator", fx)
	fx.AddNotice(Deregistered, e.name(), "by an operator")
	e.tell(now, lifecycle.DeRegistration, "by an operator", fx)
	replyError(ev.Reply, nil, fx)
}

// archiveLifecycle stores the events in the life of a released device as ordinary events of
// its tenant. So they stay with the rest of its history when another tenant takes the name.
func (e *Endpoint) archiveLifecycle(now time.Time, fx *Effects) error {
	var events []lifecycle.Event
	key := wire.EndpointKey(e.id)
	err := e.shard.state().Scan(e.shard.ID, wire.ClassEvent, key, wire.PrefixEnd(key), false, func(_, value []byte) bool {
		if event, err := lifecycle.Parse(value); err == nil {
			events = append(events, event)
		}
		return true
	})
	if err != nil || len(events) == 0 {
		return err
	}
	r, err := e.recorder(now, fx)
	if err == nil {
		r.LogAs(nil) // they were logged when they happened
	}
	for i := 0; err == nil && i < len(events); i++ {
		x := &events[i]
		_, _, err = r.Happened(x.At, false, &series.Event{Report: series.Report{Type: x.Type.String(), Text: x.Text, Created: x.At, Updated: x.At}}, &fx.Batch)
	}
	return err
}
