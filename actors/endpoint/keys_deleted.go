package endpoint

import (
	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// This file lets a device remember its keys after its credentials have been deleted, so that an old list cannot bring a
// leaked key back. Such a device has no configuration that could hold the key ring. Its credentials record therefore
// stays, with the ended keys and nothing else.

// Exist reports whether c holds credentials. It is false for the zero value, and for a record with only ended keys.
func (c *Credentials) Exist() bool { return c.Endpoint != "" }

// credentialsOrEndedKeys is like credentials. If the credentials were deleted, found is false and c has their ended keys.
func (e *Endpoint) credentialsOrEndedKeys() (c Credentials, found bool, err error) {
	if e.at.Secured || !e.known {
		return e.credentials()
	}
	c, _, err = e.credentialsRecord()
	if c.Exist() { // their deletion is being committed
		return Credentials{}, false, nil
	}
	return c, false, err
}

// keepEndedKeys stores the keys of the credentials old, which have just been withdrawn, as ended keys. A name that has
// never registered leaves nothing behind, because there is no device with which the record could be deleted later.
func (e *Endpoint) keepEndedKeys(old *Credentials, fx *Effects) {
	level := e.shard.Env.FormatLevel()
	if !e.known || level < format.Eighth {
		return
	}
	// Store an encrypted empty key, so that re-encryption and backups need no special case.
	empty := e.shard.Env.Seal.Seal(nil, nil, SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id)))
	e.putCredentials(&Credentials{Key: empty, ring: old.ringWithoutKey(level)}, fx)
}

// forgetEndedKeys deletes the record that keepEndedKeys has stored, if there is one. The device must have no credentials.
func (e *Endpoint) forgetEndedKeys(fx *Effects) {
	c, _, _ := e.credentialsOrEndedKeys() // a failed read fails the event
	if !c.ring.IsZero() {
		fx.Batch.Delete(wire.ClassCredentials, wire.EndpointKey(e.id))
		e.proof = new(Credentials)
	}
}
