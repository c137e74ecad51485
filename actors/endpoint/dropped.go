package endpoint

import (
	"time"

	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/dropped"
)

// NoteDropped records that a batch drops queued work, so that the tenant is told. Every place that
// drops unfinished operations or acknowledged data calls it with that batch. It writes nothing if
// the note counts no work, or below format level 5.
func (s *Shard) NoteDropped(now time.Time, n dropped.Note, b *wire.Batch) {
	if n.Work != (dropped.Work{}) && s.Env.level() >= format.Fifth {
		n.Time = now.UTC()
		n.Put(b, s.nextOperation(now))
	}
}

// noteDropped is NoteDropped for work that a tenant had queued for a device.
func noteDropped(e *Endpoint, now time.Time, tenant string, cause dropped.Cause, w dropped.Work, b *wire.Batch) {
	n := dropped.Note{Tenant: tenant, Cause: cause, Device: e.id.Object().String(), Work: w}
	n.Name = n.Device
	if e.known {
		n.Name = e.reg().Name
	}
	e.shard.NoteDropped(now, n, b)
}

// noteLeaving counts the work that a device loses when it leaves its tenant, and notes it. The
// caller drops that work in the same commit. Incomplete notifications, and messages that wait at
// a gateway, are not lost when the device moves to another tenant.
func noteLeaving(e *Endpoint, now time.Time, cause dropped.Cause, b *wire.Batch) (err error) {
	if e.shard.Env.level() < format.Fifth {
		return nil
	}
	w := dropped.Work{Operations: int(e.at.Active)}
	w.Payloads, w.DeadLetters, err = e.shard.Decoding().Count(e.id.Object())
	if err != nil {
		return err
	}
	if cause != dropped.Moved {
		for part := e.backlog; part != nil; part = part.next {
			w.Values += len(part.nodes)
		}
		w.GatewayMessages = e.gateway().CountWaiting()
		for _, mark := range e.at.Marks {
			if mark.Incomplete != 0 && e.backlog == nil { // otherwise it has arrived, and its values were counted
				w.Notifications++
			}
		}
	}
	noteDropped(e, now, e.reg().Tenant, cause, w, b)
	return nil
}
