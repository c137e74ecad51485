package endpoint

import (
	"dormouse/actors/internal/conn"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// These functions serve code that reads stored contact records without loading their endpoints, such as backups and the
// checks of certificates. conn.Record explains where the secret of a DTLS session is stored.

// LoadSecret sets c.Secret from the store if the secret of the DTLS session has a record of its own. key is the
// key of the contact record. Secret stays nil if the session has ended since c was read.
func (c *Contact) LoadSecret(state State, shard ids.Shard, key []byte) (err error) {
	if c.SecretApart {
		c.Secret, _, err = state.Get(shard, wire.ClassSecret, key, nil)
	}
	return err
}

// OpenProof returns the proof of the session in the contact record of an endpoint. It is nil
// without a session, and with a pre-shared key. The caller must have called LoadSecret.
func (c *Contact) OpenProof(s Sealer, place []byte) ([]byte, error) {
	if c.KeyPair == 0 || c.Secret == nil {
		return nil, nil
	}
	return conn.OpenProof(s, c.Secret, SealPlace(wire.ClassContact, place))
}

// OpenResumption decrypts and parses an endpoint's record of wire.ClassResumption.
func OpenResumption(s Sealer, id ids.Endpoint, record []byte) (*session.Resumption, error) {
	return conn.OpenResumption(s, id, record)
}

// sealedPartsOfContact implements Sealed for a contact record.
func sealedPartsOfContact(record []byte) (parts [][]byte, err error) {
	var c Contact
	err = c.Parse(record)
	if c.Secret != nil {
		parts = [][]byte{c.Secret}
	}
	return parts, err
}
