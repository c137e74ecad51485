package endpoint

import (
	"dormouse/actors/conn"
	"dormouse/actors/nodeenv"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// These functions serve code that reads stored contact records without loading their endpoints, such as backups and the
// checks of certificates. conn.Record explains where the secret of a DTLS session is stored.

// LoadSecret reads the device's encrypted DTLS session secret into c.Secret, if the secret is stored separately from c.
// Pass the database key of c. The field stays nil if the session has ended since c was read.
func (c *Contact) LoadSecret(state wire.Reader, shard ids.Shard, key []byte) (err error) {
	if c.SecretApart {
		c.Secret, _, err = state.Get(shard, wire.ClassSecret, key, nil)
	}
	return err
}

// OpenProof returns the decrypted description of the certificate or public key that authenticated the device's session.
// It returns nil if there is no session or the device uses a pre-shared key.
//
// LoadSecret must be called first. The parameter place is the database key of c.
func (c *Contact) OpenProof(s nodeenv.Sealer, place []byte) ([]byte, error) {
	if c.KeyPair == 0 || c.Secret == nil {
		return nil, nil
	}
	return conn.OpenProof(s, c.Secret, nodeenv.SealPlace(wire.ClassContact, place))
}

// OpenResumption decrypts and parses the stored record that lets a device resume its DTLS session.
func OpenResumption(s nodeenv.Sealer, id ids.Endpoint, record []byte) (*session.Resumption, error) {
	return conn.OpenResumption(s, id, record)
}

// sealedPartsOfContact returns the encrypted fields of a serialized Contact. There is at most one: the DTLS session
// secret.
func sealedPartsOfContact(record []byte) (parts [][]byte, err error) {
	var c Contact
	err = c.Parse(record)
	if c.Secret != nil {
		parts = [][]byte{c.Secret}
	}
	return parts, err
}
