package credentials

import (
	"cmp"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/domain/keyring"
)

// Key is a pre-shared key with which a device may perform a DTLS handshake, together with the device's
// endpoint name.
type Key struct {
	Secret   []byte
	Endpoint string
	Serial   uint64 // the handshake is discarded if the endpoint's serial has changed by the time it completes
}

// Keys returns the pre-shared keys with which a PSK identity may connect to the LwM2M server, newest first.
// There are several keys during a rotation. There are none if the identity is unknown, or is only reserved and belongs to
// no device. Keys reads the store, so it may block, and returns an error if a record cannot be read.
func (s *Store) Keys(identity []byte) (keys []Key, err error) {
	keys, _, err = s.KnownKeys(identity)
	return keys, err
}

// KnownKeys is like Keys, but also returns keys that have been ended, with which the cause of a rejection can be named.
func (s *Store) KnownKeys(identity []byte) (valid, ended []Key, err error) {
	d := s.decoy()
	name, claimed, claimErr := s.claimant(identity)
	c, found, err := s.recordOf(s.state, s.env.Key.Endpoint(name))
	account := c.Ring().Server
	wasUsed := slices.ContainsFunc(account.LikelyEnded(), func(k keyring.Key) bool { return k.Identity == string(identity) })
	if !claimed || !found || c.Endpoint != name || !c.Has(string(identity)) && !wasUsed {
		c, _ = endpoint.ParseCredentials(d.credentials) // cannot fail, because this package encoded the decoy
		_, openErr := c.Open(s.env.Seal, d.place)
		return nil, nil, s.warn(cmp.Or(claimErr, err, openErr))
	}
	newest := keyring.Key{Identity: c.Identity, Encrypted: c.Key, Serial: c.Serial}
	return s.openKeys(&c, name, string(identity), append([]keyring.Key{newest}, account.Older...), account.LikelyEnded())
}

// openKeys decrypts those keys of two lists that belong to an identity.
func (s *Store) openKeys(c *endpoint.Credentials, name, identity string, validKeys, endedKeys []keyring.Key) (valid, ended []Key, err error) {
	place := wire.EndpointKey(s.env.Key.Endpoint(name))
	for i, k := range slices.Concat(validKeys, endedKeys) {
		if k.Identity != identity {
			continue
		}
		secret, err := c.OpenKey(s.env.Seal, place, k)
		switch {
		case err != nil:
			return nil, nil, s.warn(err)
		case i < len(validKeys):
			valid = append(valid, Key{secret, name, k.Serial})
		default:
			ended = append(ended, Key{secret, name, k.Serial})
		}
	}
	return valid, ended, nil
}

// BootstrapKeys is like [Store.Keys] for the bootstrap server. The newest key has the serial number of the device's
// stored configuration (endpoint.Provision).
func (s *Store) BootstrapKeys(identity []byte) ([]Key, error) {
	keys, _, err := s.KnownBootstrapKeys(identity)
	return keys, err
}

// KnownBootstrapKeys is like [Store.KnownKeys] for the bootstrap server.
func (s *Store) KnownBootstrapKeys(identity []byte) (valid, ended []Key, err error) {
	d := s.decoy()
	name, claimed, claimErr := s.claimant(identity)
	e := s.env.Key.Endpoint(name)
	p, found, err := s.provisionOf(s.state, e)
	place := wire.EndpointKey(e)
	known := claimed && found && p.Device.Endpoint == name && p.Device.BootstrapIdentity() == string(identity)
	if !known {
		p, _ = endpoint.ParseProvision(d.provision) // cannot fail, because this package encoded the decoy
		place = d.place
	}
	device, openErr := p.Open(s.env.Seal, place)
	c, _, ringErr := s.recordOf(s.state, e) // it is read second, so that a concurrent rotation hides no key
	err = cmp.Or(claimErr, err, openErr, ringErr)
	if err != nil || !known || device.BootstrapPSKKey.IsZero() {
		return nil, nil, s.warn(err)
	}
	c.AdoptRing(&p)
	account := c.Ring().Bootstrap
	older, ended, err := s.openKeys(&c, name, string(identity), account.Older, account.LikelyEnded())
	if err != nil {
		return nil, nil, err
	}
	return append([]Key{{device.BootstrapPSKKey.Bytes(), name, p.Serial}}, older...), ended, nil
}
