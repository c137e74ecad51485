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
	history := e.handshakeHistory()
	history.Add(
		handshakes.Handshake{
			At: now, Begun: e.conn().SessionBegunAt(),
			IsResumed: origin == conn.ResumedHandshake, HasConnectionID: e.conn().HasConnectionID(),
			Proof: e.conn().Peer().Proof,
		},
		handshakes.Activity{Beats: e.at.Beats, LastContact: e.at.LastContact},
		e.at.awakeFor(e.shard.Env.Settings()),
	)
	history.Write(&fx.Batch, wire.EndpointKey(e.id))
}

// rememberProof saves the proof of identity of a DTLS session that is ending in the device's handshake history, so that
// the server keeps monitoring the expiry of the device's certificate. The history already has the proof unless the
// handshake took place below format level 5.
func (e *Endpoint) rememberProof(proof []byte, fx *Effects) {
	if len(proof) == 0 || e.shard.Env.level() < format.Fifth {
		return
	}
	if history := e.handshakeHistory(); history.SetProof(proof) {
		history.Write(&fx.Batch, wire.EndpointKey(e.id))
	}
}

// forgetProof removes the device's proof of identity from its handshake history, so that the device is no longer listed
// as using its certificate. It must be called after the session has ended. It writes the record even if the committed
// history has no proof, because an uncommitted write may have added one.
func (e *Endpoint) forgetProof(fx *Effects) {
	if e.shard.Env.level() < format.Fifth {
		return
	}
	history := e.handshakeHistory()
	history.SetProof(nil)
	history.Write(&fx.Batch, wire.EndpointKey(e.id))
}

// handshakeHistory reads the device's committed history of handshakes. It returns an empty history if the record is
// missing or malformed, and aborts the event if the store cannot be read.
func (e *Endpoint) handshakeHistory() handshakes.History {
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassHandshakes, wire.EndpointKey(e.id), nil)
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the handshake history: %w", uint64(e.id), err))
	}
	history, _ := handshakes.Parse(record)
	return history
}

// isAbandoned reports whether ev completes a full DTLS handshake that the device has already given up. It assumes so if
// the handshake began more than handshakes.MinPatience before that of the device's newest session, which happens when
// its final messages are delayed. Resumed handshakes are checked with session.Resumption.Turn instead.
func (e *Endpoint) isAbandoned(now time.Time, ev *Establish) bool {
	if ev.Age < handshakes.MinPatience || ev.IsResumed || ev.Path.IsStream() || e.shard.Env.level() < format.Fifth {
		return false
	}
	current := e.conn().SessionBegunAt()
	if current.IsZero() {
		history := e.handshakeHistory()
		current = history.NewestBegun()
	}
	return current.Sub(now.Add(-ev.Age)) > handshakes.MinPatience && !current.After(now) // the clock may have been set back
}

// deleteHandshakes deletes the handshake history of a device that is removed or released. It must be called after the
// session has ended.
func (e *Endpoint) deleteHandshakes(fx *Effects) {
	if e.shard.Env.level() >= format.Fifth {
		fx.Batch.Delete(wire.ClassHandshakes, wire.EndpointKey(e.id))
	}
}
