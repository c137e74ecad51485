package credentials

import (
	"cmp"
	"errors"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// Key is a pre-shared key with which a client may make a handshake.
type Key struct {
	Secret   []byte
	Endpoint string
	Serial   uint64 // a handshake is void if the endpoint no longer has this serial at its end
}

// Keys returns the keys of an identity on the LwM2M server's listeners, the newest first. There
// are two while a key is rotated under the same identity, and none for an identity that nobody
// has, whatever claim there is. An error says that a record cannot be read. Keys reads the
// store, and may block for as long as that takes.
func (s *Store) Keys(identity []byte) (keys []Key, err error) {
	d := s.decoy()
	name, claimed, claimErr := s.claimant(identity)
	e := s.env.Key.Endpoint(name)
	c, found, err := s.recordOf(s.state, e)
	if !claimed || !found || c.Endpoint != name || !c.Has(string(identity)) {
		c, _ = endpoint.ParseCredentials(d.credentials) // ours
		_, openErr := c.Open(s.env.Seal, d.place)
		return nil, s.warn(cmp.Or(claimErr, err, openErr))
	}
	add := func(open func(endpoint.Sealer, []byte) ([]byte, error), serial uint64) {
		secret, openErr := open(s.env.Seal, wire.EndpointKey(e))
		keys, err = append(keys, Key{secret, name, serial}), errors.Join(err, openErr)
	}
	if c.Identity == string(identity) {
		add(c.Open, c.Serial)
	}
	if c.Former != nil && c.Former.Identity == string(identity) {
		add(c.OpenFormer, c.Former.Serial)
	}
	if err != nil {
		return nil, s.warn(err)
	}
	return keys, nil
}

// BootstrapKeys is Keys on the bootstrap server's listeners. The one key is that of the
// endpoint's bootstrap account, with the serial of its registration (endpoint.Provision).
func (s *Store) BootstrapKeys(identity []byte) ([]Key, error) {
	d := s.decoy()
	name, claimed, claimErr := s.claimant(identity)
	e := s.env.Key.Endpoint(name)
	p, found, err := s.provisionOf(s.state, e)
	place := wire.EndpointKey(e)
	known := claimed && found && p.Device.Endpoint == name && p.Device.BootstrapIdentity() == string(identity)
	if !known {
		p, _ = endpoint.ParseProvision(d.provision) // ours
		place = d.place
	}
	device, openErr := p.Open(s.env.Seal, place)
	if err = cmp.Or(claimErr, err, openErr); err != nil || !known || device.BootstrapPSKKey.IsZero() {
		return nil, s.warn(err)
	}
	return []Key{{device.BootstrapPSKKey.Bytes(), name, p.Serial}}, nil
}
