package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// A device with a certificate or a raw public key also has a Credentials record, so every check that protects a PSK
// device protects this device too. These credentials always come from the device configuration. Their serial number
// invalidates the sessions and handshakes that predate a change of mode, key or tenant. Env.CheckProof checks the
// conditions that change outside the endpoint: expiry, revocation and the tenant's CAs.

// These are the reasons for ending a session that was authenticated with a certificate.
const (
	WhyExpired   = "its certificate has expired"
	WhyRevoked   = "its certificate is revoked"
	WhyUntrusted = "the CA of its certificate is no longer trusted"
)

// KeyPairMode is the compact, stored form of a security mode that uses a key pair: X.509, raw public key or EST. It is
// 0 for a device that uses no key pair.
type KeyPairMode uint8

var keyPairModes = []provision.SecurityMode{"", provision.X509, provision.RPK, provision.EST}

// SecurityMode returns how the device authenticates itself to the LwM2M server.
func (c *Contact) SecurityMode() provision.SecurityMode {
	switch {
	case !c.Secured:
		return provision.NoSec
	case c.KeyPair == 0:
		return provision.PSK
	}
	return keyPairModes[c.KeyPair]
}

// secureByKeyPair stores the credentials of a device that is configured to use a certificate or a raw public key. The
// parameter old holds the previous credentials, or the zero value if there were none.
func (e *Endpoint) secureByKeyPair(now time.Time, ev *Announce, old *Credentials, fx *Effects) {
	d := &ev.Device
	keepFormer := d.KeepFormerKey.Value
	c := Credentials{
		Endpoint: d.Endpoint, Mode: d.Mode, Identity: d.PinnedKey(), Tenant: ev.Tenant,
		Changed: now, Serial: nextSerial(now, old.Serial),
		ring: old.ringWithoutKey(),
	}
	unchanged := old.Mode == c.Mode && old.Identity == c.Identity
	if unchanged && (old.Former == nil || keepFormer) {
		return
	}
	// Store an encrypted empty key, so that re-encryption and backups need no special case for key pairs.
	c.Key = e.shard.Env.Seal.Seal(nil, nil, nodeenv.SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id)))
	if keepFormer && old.Mode == c.Mode {
		// If former credentials still exist, the device never used the ones being replaced, so the former ones stay.
		c.Former = old.Former
		if c.Former == nil {
			c.Former = &FormerCredentials{Identity: old.Identity, Key: old.Key, Serial: old.Serial}
		}
	}
	e.installCredentials(now, &c, fx)
}

// useKeyPair records a handshake with the credentials c, which have a key pair. The first use of a new key pair ends the
// former one, and useKeyPair reports whether that has happened.
func (e *Endpoint) useKeyPair(c Credentials, serial uint64, fx *Effects) (hasEndedKey bool) {
	if c.Former == nil || serial != c.Serial {
		return false
	}
	c.Former = nil
	e.putCredentials(&c, fx)
	return true
}

// nextSerial returns the serial number for credentials that replace others. It does not restart at 1 after credentials
// were deleted, because a handshake with the deleted credentials may still be in progress.
func nextSerial(now time.Time, before uint64) uint64 { return max(before+1, uint64(now.UnixMilli())) }

// installCredentials stores c as the device's credentials. Unless c keeps the previous credentials valid, it closes the
// device's secure session. A device that had registered without credentials is de-registered.
func (e *Endpoint) installCredentials(now time.Time, c *Credentials, fx *Effects) {
	e.putCredentials(c, fx)
	e.owned(c.Tenant, wire.ClassCredentials, uint64(e.id), true, fx)
	switch {
	case c.Former != nil:
	case e.at.Secured:
		e.conn().Close(now, "the credentials were replaced", fx)
	case e.known && e.at.Registered:
		e.unregister(now, changelog.Deregistered, "credentials were added for the device", fx)
	}
	e.at.Secured = true
	e.at.Bare = !e.known
	e.saveContact = true
	e.at.KeyPair = KeyPairMode(slices.Index(keyPairModes, c.Mode))
	if e.known && e.reg().Released {
		e.reg().Released = false
		e.saveRegistration = true
	}
}

// JudgeProof checks whether the certificate or public key that authenticated a session is still valid. It returns the
// reason why the session must end, or "" if it may continue. An empty proof stands for a pre-shared key and always
// passes.
func (e *Env) JudgeProof(now time.Time, proof []byte) (why string, err error) {
	switch {
	case len(proof) == 0:
		return "", nil
	case e.CheckProof == nil:
		return WhyUntrusted, nil
	}
	return e.CheckProof(now, proof)
}
