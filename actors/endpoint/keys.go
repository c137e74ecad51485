package endpoint

import (
	"bytes"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// This file connects package keyring to a device's records. The newest key for the LwM2M server is Credentials.Key, and
// the newest bootstrap key is in the device configuration. All other keys are in the ring of the Credentials. A device
// with the security mode NO_SEC has no Credentials, so its configuration holds the ring. For a device without a
// configuration, see keys_deleted.go.

// Ring returns the state of the device's key rotation: its older keys, and how far the delivery of its new keys has
// come.
func (c *Credentials) Ring() keyring.Ring {
	r := c.ring
	if c.Former != nil && len(r.Server.Older) == 0 {
		// Such a record does not say whether the new key has left the server.
		former := keyring.Key{Identity: c.Former.Identity, Encrypted: c.Former.Key, Serial: c.Former.Serial}
		r.Server.Progress = keyring.Offered
		r.Server.Older = []keyring.Key{former}
	}
	return r
}

// setRing stores the key rotation state r in the credentials. The former public key of a device with a key pair is
// stored only in Former.
func (c *Credentials) setRing(r keyring.Ring) {
	c.Former = nil
	if older := r.Server.Older; len(older) > 0 {
		oldest := older[len(older)-1]
		c.Former = &FormerCredentials{Identity: oldest.Identity, Key: oldest.Encrypted, Serial: oldest.Serial}
	}
	if c.Mode != "" {
		r.Server.Progress = c.ring.Server.Progress
		r.Server.Older = nil
	}
	c.ring = r
}

// HasPreSharedKey reports whether c holds a pre-shared key for the LwM2M server. It is false for the zero value.
func (c *Credentials) HasPreSharedKey() bool { return c.Endpoint != "" && c.Mode == "" }

// OpenKey decrypts k, one of the device's pre-shared keys. The parameter place is the database key under which the
// credentials are stored.
func (c *Credentials) OpenKey(s nodeenv.Sealer, place []byte, k keyring.Key) ([]byte, error) {
	return c.open(s, place, k.Encrypted)
}

// Resumes reports whether a session may be resumed, given the serial number of the key that established it. Sessions of
// an older key cannot be resumed once the device may have received a newer one. This forces a full handshake, which
// shows which key the device uses.
func (c *Credentials) Resumes(serial uint64) bool {
	return serial == c.Serial || c.ring.Server.Progress == keyring.Waiting && c.ring.Server.Accepts(serial)
}

// Restored updates credentials that were read from a backup, and reports whether they may have changed. It marks
// undelivered keys as possibly delivered, because the device may have received them after the backup was taken.
func (c *Credentials) Restored() bool {
	c.ring.Restored()
	return !c.ring.IsZero()
}

func (c *Credentials) newestKey() keyring.Key {
	return keyring.Key{Identity: c.Identity, Encrypted: c.Key, Serial: c.Serial}
}

// Restored is like [Credentials.Restored], for the ring that the configuration holds.
func (p *Provision) Restored() bool {
	p.ring.Restored()
	return !p.ring.IsZero()
}

// KeyRing returns the state of the device's key rotation, including uncommitted changes. It must be called inside
// Endpoint.Transact.
func (e *Endpoint) KeyRing() keyring.Ring {
	c, _ := e.keyRecords()
	return c.Ring()
}

// keyRecords returns the device's credentials with its ring. It returns the configuration only for a device that has no
// pre-shared key for the LwM2M server.
func (e *Endpoint) keyRecords() (Credentials, *Provision) {
	c := e.mustReadCredentials()
	if c.HasPreSharedKey() {
		return c, nil
	}
	configuration, _ := e.provisioned() // a failed read fails the event
	c.AdoptRing(configuration)
	return c, configuration
}

// mustReadCredentials returns the device's credentials, or the zero value if it has none. A read error aborts the
// handling of the current event.
func (e *Endpoint) mustReadCredentials() Credentials {
	c, _, err := e.credentials()
	if err != nil {
		agenda.Abort(err)
	}
	return c
}

// ChangeKeyRing lets the given function modify the state of the device's key rotation, and stores the result if it
// differs. It does nothing for a device that has neither credentials nor a configuration. It must be called inside
// Endpoint.Transact.
func (e *Endpoint) ChangeKeyRing(change func(*keyring.Ring), fx *Effects) {
	c, configuration := e.keyRecords()
	r := c.Ring()
	if !c.Exist() && configuration == nil {
		return
	}
	before := r.Append(make([]byte, 0, 256))
	change(&r)
	if r.IsZero() || bytes.Equal(before, r.Append(make([]byte, 0, 256))) {
		return
	}
	if !c.Exist() {
		p := *configuration
		p.ring = r
		e.storeProvision(&p, fx)
		return
	}
	if c.ring.IsZero() && r.Server.Progress != keyring.Unchanged { // a release before 0.6.0 has begun the rotation
		configuration, _ = e.provisioned() // a failed read fails the event
		describeBootstrap(&r, configuration)
	}
	c.setRing(r)
	e.putCredentials(&c, fx)
}

// IsConfigurationOutdated reports whether the device configuration with the given serial number has been replaced. It
// compares with the configuration in memory, which may not be committed yet.
func (e *Endpoint) IsConfigurationOutdated(serial uint64) bool {
	return e.said != nil && e.said.Serial != serial
}

// ringAfter returns the key rotation state that results when an operator gives a device a new pre-shared key. The keys
// in the old credentials stay valid only if keepsOld is true.
func ringAfter(old *Credentials, keepsOld bool) (r keyring.Ring, err error) {
	if !old.HasPreSharedKey() {
		return old.ring, nil
	}
	r = old.Ring()
	r.Delivery = keyring.Delivery{}
	if !keepsOld {
		r.Server.Replace(old.newestKey())
		return r, nil
	}
	err = r.Server.Rotate(old.newestKey())
	r.Server.Progress = keyring.Delivered
	return r, err
}

// describeBootstrap records in r whether the device can fetch a new key by bootstrapping, and whether it keeps its
// existing bootstrap key. It is called after the key for the LwM2M server has changed. The configuration may be nil.
func describeBootstrap(r *keyring.Ring, configuration *Provision) {
	r.LacksBootstrap = configuration == nil || !configuration.Device.GetsKeyByBootstrap()
	r.PairServerKey(configuration != nil && configuration.Device.BootstrapIdentity() != "")
}

// bootstrapKeyOf encrypts the bootstrap key in the device configuration d, and returns it with its identity and the
// given serial number.
func (e *Endpoint) bootstrapKeyOf(d *provision.Device, serial uint64) keyring.Key {
	sealed := e.shard.Env.Seal.Seal(nil, d.BootstrapPSKKey.Bytes(), nodeenv.SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id)))
	return keyring.Key{Identity: d.BootstrapIdentity(), Encrypted: sealed, Serial: serial}
}

// useKey records a handshake with one of the keys of c, and reports whether that has ended older keys.
func (e *Endpoint) useKey(now time.Time, c *Credentials, serial uint64, fx *Effects) (hasEndedKeys bool) {
	if c.Mode != "" {
		return e.useKeyPair(*c, serial, fx)
	}
	before := c.Ring()
	if before.IsZero() {
		return false
	}
	if serial == c.Serial && len(before.Server.Older) > 0 {
		e.changeGate(func(g *keyring.PlainGate) { g.UseNewKey(now, e.secretUsage()) }, fx)
	}
	e.ChangeKeyRing(func(r *keyring.Ring) { r.UseServerKey(serial) }, fx)
	return len(e.KeyRing().Server.Older) < len(before.Server.Older)
}

// confirmKey marks the device's newest key as delivered, after an operator has entered that same key by hand. If
// ev.Replace is set, it also invalidates the older keys.
func (e *Endpoint) confirmKey(now time.Time, ev *SetCredentials, fx *Effects) {
	e.ChangeKeyRing(func(r *keyring.Ring) {
		if r.Server.Progress.IsPending() {
			r.Server.Progress = keyring.Delivered
		}
	}, fx)
	if ev.Replace {
		e.retireServerKeys(now, fx)
	}
}

// retireServerKeys invalidates all of the device's keys for the LwM2M server except the newest, and closes its session.
// It does nothing if there are no older keys.
func (e *Endpoint) retireServerKeys(now time.Time, fx *Effects) {
	if len(e.keys().Ring.Server.Older) == 0 {
		return
	}
	e.ChangeKeyRing(func(r *keyring.Ring) { r.Server.Retire() }, fx)
	// Older keys exist only until the newest one is first used, so any session was established with one of them.
	e.conn().Close(now, "its key was retired", fx)
	e.saveContact = true
}
