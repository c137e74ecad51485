package endpoint

import (
	"slices"
	"time"

	"dormouse/codec/provision"
	"dormouse/codec/wire"
	"dormouse/internal/domain/changelog"
)

// A device with a certificate or a raw public key has Credentials too, so all that guards a PSK
// device guards it. They always come from its registration. Their serial voids the sessions and
// handshakes that were made before a change of mode, key or tenant. Env.CheckProof judges
// what happens outside the endpoint: expiry, revocation and the tenant's CAs.

// Why a session with a certificate has ended.
const (
	WhyExpired   = "its certificate has expired"
	WhyRevoked   = "its certificate is revoked"
	WhyUntrusted = "the CA of its certificate is no longer trusted"
)

// KeyPairMode is a security mode with a key pair, as the contact record has it. 0 is any other mode.
type KeyPairMode uint8

var keyPairModes = []provision.SecurityMode{"", provision.X509, provision.RPK, provision.EST}

// SecurityMode returns how the endpoint proves itself to the LwM2M server.
func (c *Contact) SecurityMode() provision.SecurityMode {
	switch {
	case !c.Secured:
		return provision.NoSec
	case c.KeyPair == 0:
		return provision.PSK
	}
	return keyPairModes[c.KeyPair]
}

// secureByKeyPair writes the credentials of a registration with a key pair. old is zero for none.
func (e *Endpoint) secureByKeyPair(now time.Time, ev *Announce, old *Credentials, fx *Effects) {
	d := &ev.Device
	keepFormer := d.KeepFormerKey.Value
	c := Credentials{Endpoint: d.Endpoint, Mode: d.Mode, Identity: d.PinnedKey(), Tenant: ev.Tenant, Changed: now, Serial: nextSerial(now, old.Serial)}
	unchanged := old.Mode == c.Mode && old.Identity == c.Identity
	if unchanged && (old.Former == nil || keepFormer) {
		return
	}
	// The sealed key is empty. Resealing and backups need not know that.
	c.Key = e.shard.Env.Seal.Seal(nil, nil, SealPlace(wire.ClassCredentials, wire.EndpointKey(e.id)))
	if keepFormer && old.Mode == c.Mode {
		if c.Former = old.Former; c.Former == nil { // else the device never used the old ones
			c.Former = &FormerCredentials{Identity: old.Identity, Key: old.Key, Serial: old.Serial}
		}
	}
	e.installCredentials(now, &c, fx)
}

// nextSerial is that of credentials which replace others. It does not begin at 1 again after
// credentials were taken away, because a handshake with those may be under way.
func nextSerial(now time.Time, before uint64) uint64 { return max(before+1, uint64(now.UnixMilli())) }

// installCredentials writes new credentials, and ends what was proven by those before them.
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
	e.at.Secured, e.at.Bare, e.saveContact = true, !e.known, true
	e.at.KeyPair = KeyPairMode(slices.Index(keyPairModes, c.Mode))
	if e.known && e.reg().Released {
		e.reg().Released, e.saveRegistration = false, true
	}
}

// JudgeProof asks CheckProof about the proof of a session. One with a pre-shared key has none, and holds.
func (e *Env) JudgeProof(now time.Time, proof []byte) (why string, err error) {
	switch {
	case len(proof) == 0:
		return "", nil
	case e.CheckProof == nil:
		return WhyUntrusted, nil
	}
	return e.CheckProof(now, proof)
}
