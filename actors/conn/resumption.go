package conn

import (
	"bytes"
	"errors"
	"fmt"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A device has at most one DTLS session that it can resume. Its record (wire.ClassResumption) outlives the main session,
// and a signpost leads from its session ID to the endpoint. The node of a handshake reads both, and the connection
// checks the record again when the handshake is complete.
//
// The record is always read from the store, and never kept in memory. That is correct only because the events that write
// it are exclusive: no other event of the endpoint runs while such a write is waiting for its commit.

// ErrNotResumable means that a session was revoked, replaced or resumed elsewhere while its handshake was under way.
var ErrNotResumable = errors.New("the DTLS session can no longer be resumed")

// OpenResumption decrypts and parses an endpoint's record of wire.ClassResumption.
func OpenResumption(sealer Sealer, id ids.Endpoint, record []byte) (*session.Resumption, error) {
	plain, err := sealer.Open(nil, record, Owner{wire.ClassResumption, id}.append(nil))
	if err != nil {
		return nil, err
	}
	defer clear(plain)
	return session.ParseResumption(plain)
}

// readResumption returns the resumable session. If its record exists but cannot be decrypted, the session is nil.
func (c Conn) readResumption() (r *session.Resumption, hasRecord bool) {
	if !c.Record.HasCredentials {
		return nil, false
	}
	record, hasRecord, err := c.Host.Read(wire.ClassResumption)
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the resumable DTLS session: %w", uint64(c.Endpoint), err))
	}
	if hasRecord {
		r, _ = OpenResumption(c.Host.Keys().Sealer, c.Endpoint, record)
	}
	return r, hasRecord
}

func (c Conn) writeResumption(r *session.Resumption, fx *agenda.Effects) {
	sealed := c.Host.Keys().Sealer.Seal(nil, r.Append(nil), Owner{wire.ClassResumption, c.Endpoint}.append(nil))
	fx.Batch.Put(wire.ClassResumption, wire.EndpointKey(c.Endpoint), sealed)
}

// keepResumable makes the session of a full handshake the resumable one. It stores nothing for a device that has never
// shown that it resumes sessions. It returns ErrNotResumable if the record is of this very handshake, because storing it
// again would reset its turn.
func (c Conn) keepResumable(h *Handshake, fx *agenda.Effects) error {
	if h.Resumption == nil { // resumption is turned off, but an older session must not return when it is turned on again
		c.ForbidResumption(fx)
		return nil
	}
	old, hasRecord := c.readResumption()
	if !hasRecord && !h.WantsToResume {
		return nil
	}
	if old != nil && old.Master == h.Resumption.Master {
		return ErrNotResumable
	}
	if old != nil && old.Sign() != h.Resumption.Sign() {
		fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: old.Sign(), Clear: true})
	}
	c.writeResumption(h.Resumption, fx)
	fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: h.Resumption.Sign()})
	return nil
}

// useResumption notes the turn of a resumed handshake. It returns ErrNotResumable if the session is no longer stored, or
// if this handshake or a later one has been committed already.
func (c Conn) useResumption(used *session.Resumption, fx *agenda.Effects) error {
	stored, _ := c.readResumption()
	if stored == nil || stored.ID != used.ID || used.Turn < stored.Turn {
		return ErrNotResumable
	}
	stored.Turn = used.Turn + 1
	c.writeResumption(stored, fx)
	return nil
}

// ConfirmEstablished reports whether the session of a DTLS handshake is in use already. That happens when the node of the
// handshake did not learn the outcome of its first attempt. The session may have sent records since, even after a full
// handshake, so it must keep its sequence numbers. Only the signposts are set again, because they may be what has failed.
func (c Conn) ConfirmEstablished(h Handshake, fx *agenda.Effects) bool {
	if h.Session.IsTLS() {
		return false
	}
	isSame := func(s Session) bool {
		return s.Exists() && s.live.Local == h.Session.Local && bytes.Equal(s.live.Secrets.KeyBlock, h.Session.Secrets.KeyBlock)
	}
	main, _ := c.loadMainSession() // a session that cannot be read is empty
	isInUse := isSame(main)
	for _, side := range c.sideSessions() {
		isInUse = isInUse || isSame(side.Session)
	}
	if !isInUse {
		return false
	}
	fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: Session{h.Session}.sign(h.Path.Peer)})
	if h.Resumption != nil && !h.IsResumed {
		if stored, _ := c.readResumption(); stored != nil && stored.ID == h.Resumption.ID {
			fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: stored.Sign()})
		}
	}
	return true
}

// ForbidResumption deletes the resumable session, so that the device's next handshake is a full one.
func (c Conn) ForbidResumption(fx *agenda.Effects) {
	r, hasRecord := c.readResumption()
	if hasRecord {
		fx.Batch.Delete(wire.ClassResumption, wire.EndpointKey(c.Endpoint))
	}
	if r != nil {
		fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: r.Sign(), Clear: true})
	}
}

// resealResumption encrypts the resumable session under the node's current key. It deletes a record that it cannot
// decrypt, which costs the device only a full handshake.
func (c Conn) resealResumption(fx *agenda.Effects) {
	r, hasRecord := c.readResumption()
	switch {
	case r != nil:
		c.writeResumption(r, fx)
	case hasRecord:
		c.ForbidResumption(fx)
	}
}

// isFatalAlert reports whether a record ends its session with an error. Such a session must not be resumed (RFC 5246,
// section 7.2.2), unlike one that a close_notify has ended.
func isFatalAlert(record session.Content) bool {
	if record.Type != dtlsrec.TypeAlert {
		return false
	}
	alert, err := record.Alert()
	return err == nil && alert.Ends() && alert.Description != dtlsrec.CloseNotify
}
