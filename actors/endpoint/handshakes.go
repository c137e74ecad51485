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

// rememberProof makes sure that the history holds the proof of a session that ends, so that the expiry of the device's
// certificate is still watched. The history lacks the proof if the handshake was made below format level 5.
func (e *Endpoint) rememberProof(proof []byte, fx *Effects) {
	if len(proof) == 0 || e.shard.Env.level() < format.Fifth {
		return
	}
	if history := e.handshakeHistory(); history.SetProof(proof) {
		history.Write(&fx.Batch, wire.EndpointKey(e.id))
	}
}

// forgetProof removes the proof from the history, so that the device no longer counts as a user of its certificate. It
// must be called after the session has ended. It also writes if the committed history has no proof, because a write
// that adds one may not be committed yet.
func (e *Endpoint) forgetProof(fx *Effects) {
	if e.shard.Env.level() < format.Fifth {
		return
	}
	history := e.handshakeHistory()
	history.SetProof(nil)
	history.Write(&fx.Batch, wire.EndpointKey(e.id))
}

// handshakeHistory reads the committed history. A missing or malformed record gives an empty one.
func (e *Endpoint) handshakeHistory() handshakes.History {
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassHandshakes, wire.EndpointKey(e.id), nil)
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the handshake history: %w", uint64(e.id), err))
	}
	history, _ := handshakes.Parse(record)
	return history
}

// isAbandoned reports whether a full DTLS handshake began clearly before that of the device's newest session. The
// device has then given it up, and its last flight was delayed. For a resumed handshake, session.Resumption.Turn
// decides that instead.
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
