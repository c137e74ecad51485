package credentials

import (
	"cmp"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/wire"
)

// Key is a pre-shared key with which a device may perform a DTLS handshake, together with the device's
// endpoint name.
type Key struct {
	Secret   []byte
	Endpoint string
	Serial   uint64 // the handshake is discarded if the endpoint's serial has changed by the time it completes
}

// KnownKeys returns the pre-shared keys with which a PSK identity may connect to the LwM2M server, newest first.
// There are several keys during a rotation. There are none if the identity is unknown, or is only reserved and belongs to
// no device. It also returns keys that have been ended, with which the cause of a rejection can be named.
// KnownKeys reads the store, so it may block, and returns an error if a record cannot be read.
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
	if c.Identity == string(identity) {
		secret, err := c.Open(s.env.Seal, wire.EndpointKey(s.env.Key.Endpoint(name)))
		if err != nil {
			return nil, nil, s.warn(err)
		}
		valid = []Key{{secret, name, c.Serial}}
	}
	valid = append(valid, s.openKeys(&c, name, string(identity), account.Older)...)
	return valid, s.openKeys(&c, name, string(identity), account.LikelyEnded()), nil
}

// openKeys decrypts those of a device's replaced keys that belong to an identity. It logs and omits a key that cannot be
// decrypted, because such a key must not prevent the device from using the key that has replaced it.
func (s *Store) openKeys(c *endpoint.Credentials, name, identity string, replaced []keyring.Key) (opened []Key) {
	place := wire.EndpointKey(s.env.Key.Endpoint(name))
	for _, k := range replaced {
		if k.Identity != identity {
			continue
		}
		secret, err := c.OpenKey(s.env.Seal, place, k)
		if err != nil {
			s.logger.Warn("cannot decrypt a pre-shared key that has been replaced", "error", err)
			continue
		}
		opened = append(opened, Key{secret, name, k.Serial})
	}
	return opened
}

// KnownBootstrapKeys is like [Store.KnownKeys] for the bootstrap server. The newest key has the serial number of the
// device's stored configuration (endpoint.Provision).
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
	valid = []Key{{device.BootstrapPSKKey.Bytes(), name, p.Serial}}
	valid = append(valid, s.openKeys(&c, name, string(identity), account.Older)...)
	return valid, s.openKeys(&c, name, string(identity), account.LikelyEnded()), nil
}
