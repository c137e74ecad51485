package pki

import (
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// account holds the security settings of a device at either the LwM2M server or the bootstrap server.
type account struct {
	tenant  string // the name under which the tenant is stored
	mode    provision.SecurityMode
	serials map[string]uint64 // credential serials, by the provision.KeyIdentity of each accepted key; "" accepts any key
}

// serialFor reports whether the device may authenticate with the given public key. If so, it also returns the
// version number (serial) of the stored credentials that allow that key.
func (a *account) serialFor(publicKey []byte) (serial uint64, accepted bool) {
	serial, accepted = a.serials[provision.KeyIdentity(publicKey)]
	if !accepted && a.mode != provision.RPK {
		serial, accepted = a.serials[""]
	}
	return serial, accepted
}

// readRecord reads and parses the record of the given class for the named endpoint. It returns nil if
// the record does not exist.
func readRecord[T any](s *Service, class wire.Class, name string, parse func([]byte) (T, error)) (*T, error) {
	id := s.o.Env.Key.Endpoint(name)
	value, found, err := s.o.State.Get(s.o.Env.Shards.Of(id), class, wire.EndpointKey(id), nil)
	if err == nil && !found {
		return nil, nil
	}
	var record T
	if err == nil {
		record, err = parse(value)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a record of class %q of %q: %w", class, name, err)
	}
	return &record, nil
}

func (s *Service) readRegistration(name string) (*endpoint.Registration, error) {
	r, err := readRecord(s, wire.ClassRegistration, name, endpoint.ParseRegistration)
	if r == nil || (*r).Name != name || (*r).Released {
		return nil, err
	}
	return *r, nil
}

// readAccount reads the security settings of the named device at the LwM2M server or the bootstrap server. It
// returns nil if no tenant has such a device.
//
// The order of its reads matters if the device moves to another tenant meanwhile. It reads the credentials'
// version number (serial) first and the tenant second. A move between the two reads changes the serial, so a
// session with the outdated serial is then rejected.
func (s *Service) readAccount(name string, bootstrap bool) (*account, error) {
	a := &account{mode: provision.NoSec}
	if bootstrap {
		p, err := readRecord(s, wire.ClassProvision, name, endpoint.ParseProvision)
		if err != nil {
			return nil, err
		}
		if p != nil && p.Device.Endpoint == name {
			a.mode, a.serials = p.Device.BootstrapSecurity(), map[string]uint64{p.Device.BootstrapKey(): p.Serial}
		}
	}
	if a.serials == nil {
		c, err := readRecord(s, wire.ClassCredentials, name, endpoint.ParseCredentials)
		if err != nil {
			return nil, err
		}
		if c != nil && c.Endpoint == name {
			return accountOf(c, bootstrap), nil
		}
	}
	r, err := s.readRegistration(name)
	if r == nil {
		return nil, err
	}
	a.tenant = r.Tenant
	return a, nil
}

// accountOf builds an account from a device's stored credentials. These credentials never grant access
// to the bootstrap server, so the account accepts no public key if bootstrap is true.
func accountOf(c *endpoint.Credentials, bootstrap bool) *account {
	if c.Mode == "" || bootstrap {
		return &account{tenant: c.Tenant, mode: provision.PSK}
	}
	a := &account{tenant: c.Tenant, mode: c.Mode, serials: map[string]uint64{}}
	if c.Former != nil {
		a.serials[c.Former.Identity] = c.Former.Serial
	}
	a.serials[c.Identity] = c.Serial
	return a
}

// readClaimant returns the name of the endpoint for which a raw public key is reserved, or "" if no
// endpoint has claimed the key.
func (s *Service) readClaimant(publicKey []byte) (name string, err error) {
	identity := provision.KeyIdentity(publicKey)
	hash := s.o.Env.Key.Identity([]byte(identity))
	value, found, err := s.o.State.Get(s.o.Env.Shards.OfIdentity(hash), wire.ClassClaim, wire.ClaimKey(hash), nil)
	if err != nil || !found {
		return "", err
	}
	c, err := keyring.ParseClaim(value)
	if c.Identity != identity {
		return "", err
	}
	return c.Endpoint, nil
}

// claimedAfter reports whether the named device was added to its tenant at or after time t. It always returns
// false for a device that a platform administrator moved to the tenant.
func (s *Service) claimedAfter(name string, t time.Time) (bool, error) {
	r, err := s.readRegistration(name)
	if err != nil || r != nil && r.Created.Before(t.Truncate(time.Millisecond)) {
		return false, err
	}
	p, err := readRecord(s, wire.ClassProvision, name, endpoint.ParseProvision)
	return p == nil || !p.Device.Moved, err
}
