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

// OpenProof decrypts the session secret in the contact record, and returns the proof of identity with which the device
// authenticated. place is the key of the contact record. The result is nil if there is no session, or if the device
// uses a pre-shared key. The caller must have called LoadSecret.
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

// sealedPartsOfContact returns the encrypted parts of a stored contact record, which is the DTLS session secret if the
// record contains one. See Sealed.
func sealedPartsOfContact(record []byte) (parts [][]byte, err error) {
	var c Contact
	err = c.Parse(record)
	if c.Secret != nil {
		parts = [][]byte{c.Secret}
	}
	return parts, err
}
