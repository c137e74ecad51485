package endpoint

import (
	"crypto/rand"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/provision"
	"dormouse/codec/wire"
)

// LostKeys replaces the pre-shared keys that were encrypted with a lost seal key by random ones. The device then stays
// protected, its handshakes are rejected as having a wrong key, and the ordinary commands can give it another key.
type LostKeys struct {
	Seal   Sealer
	IsLost func(sealed []byte) bool // reports whether the seal key of an encrypted text is missing
	Level  format.Level
}

// Replace adds the changes for one device of a restored shard to b. It reports whether the device has lost a key.
func (l LostKeys) Replace(state State, shard ids.Shard, place []byte, b *wire.Batch) (hasLostKey bool, err error) {
	credentials, hasCredentials, err := state.Get(shard, wire.ClassCredentials, place, nil)
	if err != nil {
		return false, err
	}
	configuration, isConfigured, err := state.Get(shard, wire.ClassProvision, place, nil)
	if err != nil {
		return false, err
	}
	var c Credentials
	if hasCredentials {
		c, err = ParseCredentials(credentials)
		if err != nil {
			return false, err
		}
	}
	var p Provision
	if isConfigured {
		p, err = ParseProvision(configuration)
		if err != nil {
			return false, err
		}
	}
	serverKey := l.serverKey(&c, &p, place)
	if isConfigured && l.IsLost(p.Keys) {
		hasLostKey = l.replaceInConfiguration(&p, place, serverKey)
		b.Put(wire.ClassProvision, place, p.Append(nil))
	}
	if hasCredentials && l.replaceInCredentials(&c, place, serverKey) {
		hasLostKey = hasLostKey || c.Mode == ""
		b.Put(wire.ClassCredentials, place, c.Append(nil))
	}
	return hasLostKey, nil
}

// serverKey returns the key for the LwM2M server from whichever record is readable, or else a random key.
func (l LostKeys) serverKey(c *Credentials, p *Provision, place []byte) []byte {
	key, err := c.Open(l.Seal, place)
	if err == nil {
		return key
	}
	d, err := p.Open(l.Seal, place)
	if err == nil {
		return d.PSKKey.Bytes()
	}
	return randomKey()
}

// replaceInConfiguration reports whether the device has any pre-shared key.
func (l LostKeys) replaceInConfiguration(p *Provision, place, serverKey []byte) bool {
	d := p.Device
	if d.Identity() != "" {
		d.PSKKey = provision.NewKey(serverKey)
	}
	if d.BootstrapIdentity() != "" {
		d.BootstrapPSKKey = provision.NewKey(randomKey())
	}
	p.SealKeys(l.Seal, place, &d)
	return d.Identity() != "" || d.BootstrapIdentity() != ""
}

func (l LostKeys) replaceInCredentials(c *Credentials, place, serverKey []byte) (hasChanged bool) {
	replace := func(sealed *[]byte, key []byte) {
		if l.IsLost(*sealed) {
			*sealed = l.Seal.Seal(nil, key, SealPlace(wire.ClassCredentials, place))
			hasChanged = true
		}
	}
	if c.Mode != "" {
		serverKey = nil
	}
	replace(&c.Key, serverKey)
	ring := c.Ring()
	for _, sealed := range ring.SealedKeys() {
		replace(sealed, randomKey())
	}
	c.setRing(ring, l.Level)
	return hasChanged
}

func randomKey() []byte {
	key := make([]byte, 16)
	rand.Read(key) // never fails (crypto/rand)
	return key
}
