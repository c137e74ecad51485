package endpoint

import (
	"slices"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// LostKeys replaces the pre-shared keys that were encrypted with a lost seal key by random ones. The device then stays
// protected, its handshakes are rejected as having a wrong key, and the ordinary commands can give it another key.
type LostKeys struct {
	Seal   nodeenv.Sealer
	IsLost func(sealed []byte) bool // reports whether the seal key of an encrypted text is missing
	NewKey func() []byte            // returns a random pre-shared key
}

// Replace adds the changes for one device of a restored shard to b. It reports whether the device has lost a key.
func (l LostKeys) Replace(state wire.Reader, shard ids.Shard, place []byte, b *wire.Batch) (hasLostKey bool, err error) {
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
	serverKey, isKnown := l.serverKey(&c, &p, place)
	hasLostKey = !isKnown && (c.HasPreSharedKey() || p.Device.Identity() != "")
	if isConfigured && l.IsLost(p.Keys) {
		hasOtherKeys := l.replaceInConfiguration(&p, place, serverKey)
		hasLostKey = hasLostKey || hasOtherKeys
	}
	if isConfigured && l.affects(wire.ClassProvision, configuration) {
		l.replaceInRing(&p.ring, place)
		b.Put(wire.ClassProvision, place, p.Append(nil))
	}
	if hasCredentials && l.affects(wire.ClassCredentials, credentials) {
		l.replaceInCredentials(&c, place, serverKey)
		b.Put(wire.ClassCredentials, place, c.Append(nil))
	}
	return hasLostKey, nil
}

// affects reports whether a well-formed record has a part whose seal key is lost.
func (l LostKeys) affects(class wire.Class, record []byte) bool {
	sealed, _ := Sealed(class, record)
	return slices.ContainsFunc(sealed, l.IsLost)
}

// serverKey returns the key for the LwM2M server from whichever record is readable, or else a random key.
func (l LostKeys) serverKey(c *Credentials, p *Provision, place []byte) (key []byte, isKnown bool) {
	key, err := c.Open(l.Seal, place)
	if err == nil {
		return key, true
	}
	d, err := p.Open(l.Seal, place)
	if err == nil {
		return d.PSKKey.Bytes(), true
	}
	return l.NewKey(), false
}

// replaceInConfiguration reports whether the device has pre-shared keys besides the one for the LwM2M server.
func (l LostKeys) replaceInConfiguration(p *Provision, place, serverKey []byte) (hasOtherKeys bool) {
	d := p.Device
	if d.Identity() != "" {
		d.PSKKey = provision.NewKey(serverKey)
	}
	if d.BootstrapIdentity() != "" {
		d.BootstrapPSKKey = provision.NewKey(l.NewKey())
		hasOtherKeys = true
	}
	d.Servers = slices.Clone(d.Servers)
	for i := range d.Servers {
		if security := &d.Servers[i].Security; security.Mode == provision.PSK {
			security.PSKKey = provision.NewKey(l.NewKey())
			hasOtherKeys = true
		}
	}
	p.SealKeys(l.Seal, place, &d)
	return hasOtherKeys
}

func (l LostKeys) replaceInCredentials(c *Credentials, place, serverKey []byte) {
	if !c.HasPreSharedKey() {
		serverKey = nil
	}
	l.replaceKey(&c.Key, place, serverKey)
	ring := c.Ring()
	l.replaceInRing(&ring, place)
	c.setRing(ring)
}

func (l LostKeys) replaceInRing(r *keyring.Ring, place []byte) {
	r.NoteLostKeys(l.IsLost)
	for _, sealed := range r.SealedKeys() {
		l.replaceKey(sealed, place, l.NewKey())
	}
}

// replaceKey stores key in the place of an encrypted key whose seal key is lost.
func (l LostKeys) replaceKey(sealed *[]byte, place, key []byte) {
	if l.IsLost(*sealed) {
		*sealed = l.Seal.Seal(nil, key, nodeenv.SealPlace(wire.ClassCredentials, place))
	}
}
