package endpoint

import (
	"bytes"
	"errors"
	"slices"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// This file decides what an edit of the device configuration does to the key ring. The ring survives every change of the
// security mode, so that no sequence of edits makes the server forget a leaked key.

// ErrSupersededKey is returned when a change would bring back a key that has been replaced, and the operator has not
// confirmed that. This keeps an old device list from making a leaked key valid again.
var ErrSupersededKey = errors.New("this key has been replaced")

// ErrKeptBootstrapKey is returned when the key that a change replaces would stay valid as the bootstrap key, and the
// operator has not confirmed that. The replaced key could then fetch its successor.
var ErrKeptBootstrapKey = errors.New("the replaced key is also the bootstrap key")

// AdoptRing completes the credentials that were read for a device. If the device has none, c is the zero value, and
// receives the ring that the configuration p holds. The parameter p may be nil.
func (c *Credentials) AdoptRing(p *Provision) {
	if c.Endpoint == "" && p != nil {
		c.ring = p.ring
	}
}

// ringWithoutKey returns the ring of a device that gets a security mode without a pre-shared key, and had the credentials c.
func (c *Credentials) ringWithoutKey() keyring.Ring {
	r, _ := ringAfter(c, false) // a replacement cannot fail
	return r
}

// planRingForEdit returns a function that updates the key rotation state to match an edited device configuration. It
// returns an error if the edit would disrupt or undo a key rotation. The parameter old is nil if the device had no
// configuration, and c holds the device's ring.
func (e *Endpoint) planRingForEdit(c *Credentials, old *Provision, ev *Announce) (change func(*keyring.Ring), err error) {
	edited := &ev.Device
	var previous provision.Device
	if old != nil {
		previous, err = old.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	}
	isSameKey := bytes.Equal(previous.BootstrapPSKKey.Bytes(), edited.BootstrapPSKKey.Bytes())
	isSame := isSameKey && previous.BootstrapIdentity() == edited.BootstrapIdentity()
	serverKey := edited.PSKKey.Bytes()
	bootstrapKey := edited.BootstrapPSKKey.Bytes()
	keepsServerKey := c.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), serverKey)
	revivesBootstrapKey := !isSameKey &&
		(e.isSuperseded(*c, bootstrapKey) || e.revivesDeletedBootstrapKey(ev.Tenant, c, &previous, bootstrapKey))
	restoresBootstrapKey := hasOpenBootstrap(&previous) && e.hasEndedLast(c, c.ring.Bootstrap, bootstrapKey)
	if !ev.Consent.Reinstate && (e.needsReinstating(ev.Tenant, c, serverKey) || revivesBootstrapKey && !restoresBootstrapKey) {
		return nil, ErrSupersededKey
	}
	if !ev.Consent.KeepBootstrapKey && e.keepsKeyForBootstrap(c, edited) {
		return nil, ErrKeptBootstrapKey
	}
	return func(r *keyring.Ring) {
		r.LacksBootstrap = !edited.GetsKeyByBootstrap()
		if !isSameKey {
			r.Bootstrap.NoteSupplied(revivesBootstrapKey)
		}
		switch {
		case isSame || previous.BootstrapIdentity() == "":
		case isSameKey:
			r.RenameBootstrapKey(e.bootstrapKeyOf(&previous, old.Serial))
		default:
			isCopyOfServerKey := bytes.Equal(bootstrapKey, serverKey) // it has leaked if the server key has
			r.PairBootstrapKey(keepsServerKey && !isCopyOfServerKey)
			r.ReplaceBootstrapKey(e.bootstrapKeyOf(&previous, old.Serial))
		}
	}, err
}

// keepsKeyForBootstrap reports whether the configuration next replaces the key in c by a secret that this very key could
// fetch from the bootstrap server.
func (e *Endpoint) keepsKeyForBootstrap(c *Credentials, next *provision.Device) bool {
	hasSecret := !next.PSKKey.IsZero() || !next.PrivateKey.IsZero()
	if !c.HasPreSharedKey() || !hasSecret || next.BootstrapIdentity() == "" {
		return false
	}
	bootstrapKey := next.BootstrapPSKKey.Bytes()
	return !bytes.Equal(bootstrapKey, next.PSKKey.Bytes()) && c.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), bootstrapKey)
}

// needsReinstating reports whether a device with the credentials c may get key for the LwM2M server only by confirmation.
func (e *Endpoint) needsReinstating(tenant string, c *Credentials, key []byte) bool {
	return e.revives(*c, key) && !e.restoresServerKey(c, key) || e.revivesDeletedServerKey(tenant, c, key)
}

// restoresServerKey reports whether a device without credentials gets back the key that it had last. That needs no
// confirmation, because nothing has replaced the key. The same applies to a bootstrap account without security.
func (e *Endpoint) restoresServerKey(c *Credentials, key []byte) bool {
	return !c.Exist() && e.hasEndedLast(c, c.ring.Server, key)
}

// hasEndedLast reports whether key is the most recently ended key of an account in the ring of c.
func (e *Endpoint) hasEndedLast(c *Credentials, a keyring.Account, key []byte) bool {
	if len(a.Ended) == 0 {
		return false
	}
	plain, err := c.OpenKey(e.shard.Env.Seal, wire.EndpointKey(e.id), a.Ended[0])
	return err == nil && bytes.Equal(plain, key)
}

// revives reports whether key is an earlier key of the device, and not its current key for the LwM2M server.
func (e *Endpoint) revives(c Credentials, key []byte) bool {
	return e.isSuperseded(c, key) && !c.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), key)
}

func (e *Endpoint) isSuperseded(c Credentials, key []byte) bool {
	return c.HasSuperseded(e.shard.Env.Seal, wire.EndpointKey(e.id), key)
}

// HasSuperseded reports whether key equals one of the previous keys that c remembers, whether still valid or not. The
// parameter place is the database key under which the credentials are stored.
func (c *Credentials) HasSuperseded(s nodeenv.Sealer, place, key []byte) bool {
	r := c.Ring()
	return len(key) > 0 && slices.ContainsFunc(r.SealedKeys(), func(sealed *[]byte) bool {
		known, err := c.open(s, place, *sealed)
		return err == nil && bytes.Equal(known, key)
	})
}

// keepRingInConfiguration stores the ring of a device that an edit has left without credentials. The parameter old holds
// the ring before the edit, and change is the result of planRingForEdit.
func (e *Endpoint) keepRingInConfiguration(old *Credentials, change func(*keyring.Ring), fx *Effects) {
	r := old.ringWithoutKey()
	change(&r)
	p := *e.said
	p.ring = r
	if !p.ring.IsZero() {
		e.storeProvision(&p, fx)
	}
}
