package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/internal/conn"
	"dormouse/actors/internal/effects"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/handshakes"
)

// countHandshake adds the handshake of a new main session to the device's record of wire.ClassHandshakes. It must be
// called before the handshake is counted as a contact.
//
// The record is not kept in memory. If a second handshake ends before the first one is committed, only the second is
// counted, which does not matter for a statistic.
func (e *Endpoint) countHandshake(now time.Time, origin conn.Origin, fx *Effects) {
	if e.shard.Env.level() < format.Fifth {
		return
	}
	key := wire.EndpointKey(e.id)
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassHandshakes, key, nil)
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the handshake history: %w", uint64(e.id), err))
	}
	history, _ := handshakes.Parse(record) // a missing or malformed record begins a new history
	history.Add(
		handshakes.Handshake{At: now, IsResumed: origin == conn.ResumedHandshake, HasConnectionID: e.conn().HasConnectionID()},
		handshakes.Activity{Beats: e.at.Beats, LastContact: e.at.LastContact},
		e.at.awakeFor(e.shard.Env.Settings()),
	)
	fx.Batch.Put(wire.ClassHandshakes, key, history.Append(nil))
}

// deleteHandshakes deletes the handshake history of a device that is removed or loses its credentials.
func (e *Endpoint) deleteHandshakes(fx *Effects) {
	if e.at.Secured && e.shard.Env.level() >= format.Fifth {
		fx.Batch.Delete(wire.ClassHandshakes, wire.EndpointKey(e.id))
	}
}
