package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/conn"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/traffic"
)

// countHandshake adds a completed DTLS handshake to the device's stored handshake statistics. It must be called before
// the handshake updates the device's last contact time.
func (e *Endpoint) countHandshake(now time.Time, origin conn.Origin, fx *Effects) {
	// The record is not kept in memory. If a second handshake ends before the first one is committed, only the second
	// is counted, which does not matter for a statistic.
	history := e.handshakeHistory()
	history.Add(
		traffic.CompletedHandshake{
			At: now, Begun: e.conn().SessionBegunAt(),
			IsResumed: origin == conn.ResumedHandshake, HasConnectionID: e.conn().HasConnectionID(),
			Proof: e.conn().Peer().Proof,
		},
		traffic.Activity{Beats: e.at.Beats, LastContact: e.at.LastContact},
		e.at.awakeFor(e.shard.Env.Settings()),
	)
	history.Write(&fx.Batch, wire.EndpointKey(e.id))
	if origin != conn.ResumedHandshake {
		e.CountInDiary(now, diary.FullHandshake, fx)
	}
}

// rememberProof saves the certificate details of a DTLS session that is ending. They let the server keep monitoring the
// certificate's expiry while the device has no session.
func (e *Endpoint) rememberProof(proof []byte, fx *Effects) {
	if len(proof) == 0 {
		return
	}
	// The history already has the proof unless the session is from a release before 0.4.0.
	if history := e.handshakeHistory(); history.SetProof(proof) {
		history.Write(&fx.Batch, wire.EndpointKey(e.id))
	}
}

// forgetProof removes the certificate details from the device's handshake history, so that the device is no longer
// listed as using that certificate. It must be called after the DTLS session has ended.
func (e *Endpoint) forgetProof(fx *Effects) {
	history := e.handshakeHistory()
	history.SetProof(nil)
	// Write even if the committed history has no proof, because an uncommitted write may have added one.
	history.Write(&fx.Batch, wire.EndpointKey(e.id))
}

// handshakeHistory reads the device's committed history of handshakes. It returns an empty history if the record is
// missing or malformed, and aborts the event if the store cannot be read.
func (e *Endpoint) handshakeHistory() traffic.HandshakeHistory {
	record, _, err := e.shard.state().Get(e.shard.ID, wire.ClassHandshakes, wire.EndpointKey(e.id), nil)
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the handshake history: %w", uint64(e.id), err))
	}
	history, _ := traffic.ParseHandshakeHistory(record)
	return history
}

// isAbandoned reports whether ev completes a full DTLS handshake that the device has probably given up on. It assumes
// so if the device's newest session began more than traffic.MinPatience after this handshake did. This happens when
// the final handshake messages are delayed.
func (e *Endpoint) isAbandoned(now time.Time, ev *Establish) bool {
	// Resumed handshakes are checked with session.Resumption.Turn instead.
	if ev.Age < traffic.MinPatience || ev.IsResumed || ev.Path.IsStream() {
		return false
	}
	current := e.conn().SessionBegunAt()
	if current.IsZero() {
		history := e.handshakeHistory()
		current = history.NewestBegun()
	}
	return current.Sub(now.Add(-ev.Age)) > traffic.MinPatience && !current.After(now) // the clock may have been set back
}

// deleteHandshakes deletes the device's DTLS handshake history together with its other records.
// It must be called after the session has ended.
func (e *Endpoint) deleteHandshakes(fx *Effects) {
	fx.Batch.Delete(wire.ClassHandshakes, wire.EndpointKey(e.id))
}
