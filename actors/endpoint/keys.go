package endpoint

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"dormouse/actors/internal/effects"
	"dormouse/codec/format"
	"dormouse/codec/provision"
	"dormouse/codec/wire"
	"dormouse/internal/domain/keyring"
)

// This file connects package keyring to a device's records. The newest key for the LwM2M server is Credentials.Key, and
// the newest bootstrap key is in the device configuration. All other keys are in the ring of the Credentials.

// ErrRotating rejects a change of the security mode that would end a bootstrap key which the device may still need.
var ErrRotating = errors.New("endpoint: the bootstrap key is being rotated")

// ErrSupersededKey rejects a device configuration that would undo a rotation, as an import of the leaked list would.
var ErrSupersededKey = errors.New("endpoint: a rotation has replaced this key")

// Ring returns the device's older keys, and the progress of its new ones.
func (c *Credentials) Ring() keyring.Ring {
	if !c.ring.IsZero() || c.Former == nil {
		return c.ring
	}
	// Such a record does not say whether the new key has left the server.
	former := keyring.Key{Identity: c.Former.Identity, Encrypted: c.Former.Key, Serial: c.Former.Serial}
	return keyring.Ring{Server: keyring.Account{Progress: keyring.Offered, Older: []keyring.Key{former}}}
}

// setRing keeps as much of a ring as the record can hold. Below format level 7, and for a key pair, that is the oldest key.
func (c *Credentials) setRing(r keyring.Ring, level format.Level) {
	c.Former = nil
	if older := r.Server.Older; len(older) > 0 {
		oldest := older[len(older)-1]
		c.Former = &FormerCredentials{Identity: oldest.Identity, Key: oldest.Encrypted, Serial: oldest.Serial}
	}
	if c.Mode == "" && (level >= format.Seventh || !c.ring.IsZero()) { // a new leader may not know the level yet
		c.ring = r
	}
}

// IsKeyOf reports whether the credentials are a pre-shared key of the tenant.
func (c *Credentials) IsKeyOf(tenant string) bool {
	return c.Endpoint != "" && c.Mode == "" && c.Tenant == tenant
}

// KeyState summarizes the ring.
func (c *Credentials) KeyState() keyring.State {
	if c.Mode != "" {
		return keyring.StateNone
	}
	r := c.Ring()
	return r.State()
}

// OpenKey decrypts a key of the ring. The argument place is the key of the record.
func (c *Credentials) OpenKey(s Sealer, place []byte, k keyring.Key) ([]byte, error) {
	return c.open(s, place, k.Encrypted)
}

// Resumes reports whether a session that was made with the given key may be resumed. Once the device may have a newer
// key, it must make a full handshake, which shows the key that it uses.
func (c *Credentials) Resumes(serial uint64) bool {
	return serial == c.Serial || c.ring.Server.Progress == keyring.Waiting && c.ring.Server.Accepts(serial)
}

// Restored adjusts credentials that come from a backup, and reports whether they may have changed.
func (c *Credentials) Restored() bool {
	c.ring.Restored()
	return !c.ring.IsZero()
}

func (c *Credentials) newestKey() keyring.Key {
	return keyring.Key{Identity: c.Identity, Encrypted: c.Key, Serial: c.Serial}
}

// KeyRing returns the ring of the device, including changes that are not committed yet. It must be called inside Transact.
func (e *Endpoint) KeyRing() keyring.Ring {
	c := e.mustReadCredentials()
	return c.Ring()
}

// mustReadCredentials returns the zero value for a device without credentials, and aborts the event if the store fails.
func (e *Endpoint) mustReadCredentials() Credentials {
	c, _, err := e.credentials()
	if err != nil {
		effects.Abort(err)
	}
	return c
}

// ChangeKeyRing applies a change to the ring, and stores the result if it differs. It must be called inside Transact.
func (e *Endpoint) ChangeKeyRing(change func(*keyring.Ring), fx *Effects) {
	c := e.mustReadCredentials()
	r := c.Ring()
	if c.Endpoint == "" {
		return
	}
	before := r.Append(make([]byte, 0, 256))
	change(&r)
	if r.IsZero() || bytes.Equal(before, r.Append(make([]byte, 0, 256))) {
		return
	}
	if c.ring.IsZero() { // the rotation has begun below format level 7
		configuration, _ := e.provisioned() // a failed read fails the event
		describeBootstrap(&r, configuration)
	}
	c.setRing(r, e.shard.Env.level())
	e.putCredentials(&c, fx)
}

// IsConfigurationOutdated reports whether the device configuration with the given serial number has been replaced by one
// whose commit may still be under way.
func (e *Endpoint) IsConfigurationOutdated(serial uint64) bool {
	return e.said != nil && e.said.Serial != serial
}

// ringAfter returns the ring for the credentials that an operator supplies in the place of old ones.
func ringAfter(old *Credentials, keepsOld bool) (r keyring.Ring, err error) {
	if old.Endpoint == "" || old.Mode != "" {
		return r, nil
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

// describeBootstrap sets the facts about the device's bootstrap after a change of its server key.
func describeBootstrap(r *keyring.Ring, configuration *Provision) {
	r.LacksBootstrap = configuration == nil || !getsKeyByBootstrap(&configuration.Device)
	hasBootstrapKey := configuration != nil && configuration.Device.BootstrapIdentity() != ""
	r.KeepsBootstrapKey = hasBootstrapKey && (r.KeepsBootstrapKey || r.Bootstrap.Progress == keyring.Unchanged)
}

func getsKeyByBootstrap(d *provision.Device) bool {
	if len(d.Servers) > 0 {
		return slices.ContainsFunc(d.Servers, func(s provision.Server) bool { return s.Security.Mode == "" })
	}
	return d.HasBootstrap() || d.BootstrapIdentity() != "" || d.BootstrapMode != ""
}

// bootstrapKeyOf returns the bootstrap key of a decrypted device configuration as a key of the ring.
func (e *Endpoint) bootstrapKeyOf(d *provision.Device, serial uint64) keyring.Key {
	sealed := e.shard.Env.Seal.Seal(nil, d.BootstrapPSKKey.Bytes(), SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id)))
	return keyring.Key{Identity: d.BootstrapIdentity(), Encrypted: sealed, Serial: serial}
}

// planRingForEdit returns what an operator's edit of the device configuration does to the ring. The argument old is nil for a
// new configuration.
func (e *Endpoint) planRingForEdit(old *Provision, edited *provision.Device) (change func(*keyring.Ring), err error) {
	var previous provision.Device
	if old != nil {
		previous, err = old.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	}
	isSame := previous.BootstrapIdentity() == edited.BootstrapIdentity() &&
		bytes.Equal(previous.BootstrapPSKKey.Bytes(), edited.BootstrapPSKKey.Bytes())
	if isSame && edited.Identity() == "" && len(e.KeyRing().Bootstrap.Older) > 0 {
		return nil, ErrRotating
	}
	if e.undoesRotation(previous.PSKKey, edited.PSKKey) || e.undoesRotation(previous.BootstrapPSKKey, edited.BootstrapPSKKey) {
		return nil, ErrSupersededKey
	}
	return func(r *keyring.Ring) {
		r.LacksBootstrap = !getsKeyByBootstrap(edited)
		if !isSame && previous.BootstrapIdentity() != "" {
			r.ReplaceBootstrapKey(e.bootstrapKeyOf(&previous, old.Serial))
		}
	}, err
}

// undoesRotation reports whether an edit goes back to a key that an operator has rotated or replaced.
func (e *Endpoint) undoesRotation(current, edited provision.Key) bool {
	if current.IsZero() || bytes.Equal(current.Bytes(), edited.Bytes()) {
		return false
	}
	c := e.mustReadCredentials()
	return c.ring.IsGuarded && e.isSuperseded(c, edited.Bytes())
}

// isSuperseded reports whether a key is one of the older or ended keys of the credentials.
func (e *Endpoint) isSuperseded(c Credentials, key []byte) bool {
	return slices.ContainsFunc(c.ring.SealedKeys(), func(sealed *[]byte) bool {
		known, err := c.open(e.shard.Env.Seal, wire.EndpointKey(e.id), *sealed)
		return err == nil && bytes.Equal(known, key)
	})
}

// confirmKey handles an operator who supplies the key that is already the newest.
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

// retireServerKeys ends the older keys for the LwM2M server. If there are any, the newest key has never been used, so all
// sessions end with them.
func (e *Endpoint) retireServerKeys(now time.Time, fx *Effects) {
	if len(e.KeyRing().Server.Older) == 0 {
		return
	}
	e.ChangeKeyRing(func(r *keyring.Ring) { r.Server.Retire() }, fx)
	e.conn().Close(now, "its key was retired", fx)
	e.saveContact = true
}
