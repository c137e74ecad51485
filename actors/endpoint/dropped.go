package endpoint

import (
	"time"

	"dormouse/actors/dropped"
	"dormouse/codec/wire"
)

// NoteDropped adds a record to b that tells a tenant which of its queued work was discarded, and why. Code that
// discards unfinished operations or acknowledged data must call it with the same batch. Nothing is written if n.Work is
// empty.
func (s *Shard) NoteDropped(now time.Time, n dropped.Note, b *wire.Batch) {
	if n.Work != (dropped.Work{}) {
		n.Time = now.UTC()
		n.Put(b, s.nextOperation(now))
	}
}

// noteDropped adds a record to b that tells the tenant how much of a device's queued work was discarded, and why.
func noteDropped(e *Endpoint, now time.Time, tenant string, cause dropped.Cause, w dropped.Work, b *wire.Batch) {
	n := dropped.Note{Tenant: tenant, Cause: cause, Device: e.id.Object().String(), Work: w}
	n.Name = n.Device
	if e.known {
		n.Name = e.reg().Name
	}
	e.shard.NoteDropped(now, n, b)
}

// noteLeaving adds a record to b that counts the queued operations and data that are lost when a device leaves its
// tenant. The caller must discard them in the same commit.
func noteLeaving(e *Endpoint, now time.Time, cause dropped.Cause, b *wire.Batch) (err error) {
	w := dropped.Work{Operations: int(e.at.Active)}
	w.Payloads, w.DeadLetters, err = e.shard.Decoding().Count(e.id.Object())
	if err != nil {
		return err
	}
	// Incomplete notifications and messages that wait at a gateway survive a move to another tenant.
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
