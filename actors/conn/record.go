package conn

import (
	"bytes"
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/wire"
)

// Record gives a connection access to its fields of the endpoint's contact record. The connection changes the fields
// that Record points to, and only reads the others.
//
// The secret of a session is about half of a contact record, and it changes only with a handshake. It therefore has a
// record of its own, which a message does not rewrite. A secret that a release before 0.4.0 stored inside the contact
// record moves out when that record is next written. In both places it is encrypted for the contact record, so it can
// move without being decrypted.
type Record struct {
	Path        *wire.ReturnPath // the way to the device
	Unproven    *bool            // Path has a new address, from which only one datagram has come
	MessageID   *uint16          // the server's last message ID when the record was last written
	Session     *[]byte          // the state of the main session, or nil if there is none
	Secret      *[]byte          // the encrypted secret of that session; may be nil if SecretApart is set
	SecretApart *bool            // the secret is stored in its own record (wire.ClassSecret)
	Changed     *bool            // the contact record must be written with the current event

	HasCredentials bool // the device must authenticate itself
	HasKeyPair     bool // its credentials are a certificate or a raw public key
	OwnsAddress    bool // the signpost for plain datagrams from Path leads to this endpoint
}

// Load initialises State from a contact record that has just been parsed, and from the responses that were stored in
// it. Afterwards, the connection's fields no longer refer to the record's bytes.
func (c Conn) Load(responses []byte) error {
	r := &c.Record
	*r.Secret = bytes.Clone(*r.Secret)
	if c.hasMainSession() {
		*r.Session = append(c.State.stateBuffer[:0], *r.Session...)
	}
	return c.State.exchanges.Load(*r.MessageID, responses)
}

// Flush copies the state of the main session into the record if that state has changed, and then marks the record as
// changed. The endpoint calls it at the end of an event, before it decides whether to write the record.
func (c Conn) Flush() {
	if !c.hasMainSession() {
		return
	}
	state, hasChanged := c.State.main.AppendChangedState(c.State.stateBuffer[:0])
	if hasChanged {
		*c.Record.Session = state
		*c.Record.Changed = true
	}
}

// PrepareWrite updates the record just before the endpoint encodes it. If mustPutSecret is true, the endpoint must write
// secret as its record of wire.ClassSecret, after the contact record.
func (c Conn) PrepareWrite() (secret []byte, mustPutSecret bool) {
	r := &c.Record
	*r.MessageID = c.State.exchanges.LastID()
	if !c.hasMainSession() || *r.SecretApart {
		return nil, false
	}
	*r.SecretApart = true
	return *r.Secret, true
}

// AppendResponses appends the stored form of the newest responses, which is the last part of a contact record.
func (c Conn) AppendResponses(dst []byte, now time.Time) []byte {
	return c.State.exchanges.AppendResponses(dst, now)
}

// Reseal encrypts the secrets of all sessions again, under the node's current key. It writes them from memory, because
// the store may not yet have a session whose commit is under way.
func (c Conn) Reseal(fx *agenda.Effects) error {
	sides := c.sideSessions()
	if len(sides) > 0 {
		c.storeSideSessions(sides, fx)
	}
	c.resealResumption(fx)
	main, err := c.loadMainSession()
	if main.Exists() {
		c.setSecret(main.SealSecret(c.Host.Keys(), c.secretOwner()))
	}
	return err
}

func (c Conn) hasMainSession() bool { return *c.Record.Session != nil }

func (c Conn) secretOwner() Owner { return Owner{wire.ClassContact, c.Endpoint} }

// mainSession returns the main session, or the zero Session if there is none. It aborts the event if the session cannot
// be read. Only a new handshake replaces a session whose stored form is damaged.
func (c Conn) mainSession() Session {
	main, err := c.loadMainSession()
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the stored DTLS session: %w", uint64(c.Endpoint), err))
	}
	return main
}

// loadMainSession is mainSession for callers that can continue without the session.
func (c Conn) loadMainSession() (main Session, err error) {
	if c.State.main.Exists() || !c.hasMainSession() {
		return c.State.main, nil
	}
	secret := *c.Record.Secret
	if secret == nil && *c.Record.SecretApart {
		secret, err = c.Host.ReadSecret()
		if err != nil {
			return Session{}, err
		}
	}
	c.State.main, err = RestoreSession(secret, *c.Record.Session, c.Host.Keys(), c.secretOwner(), c.Scratch.secret[:])
	return c.State.main, err
}

// setSecret replaces the encrypted secret. Clearing SecretApart makes the next write store the new secret.
func (c Conn) setSecret(secret []byte) {
	*c.Record.Secret = secret
	*c.Record.SecretApart = false
	*c.Record.Changed = true
}

// deleteSecret forgets the secret and deletes its record.
func (c Conn) deleteSecret(fx *agenda.Effects) {
	c.setSecret(nil)
	// The record may exist even if SecretApart was not set; see setSecret.
	fx.Batch.Delete(wire.ClassSecret, wire.EndpointKey(c.Endpoint))
}
