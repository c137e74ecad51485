package credentials

import "dormouse/codec/ids"

// Lookup is one of Keys, for a caller that can try no more than one: see notice. Unknown are
// also the identities whose records cannot be read.
func (s *Store) Lookup(identity []byte) (key []byte, name string, serial uint64, ok bool) {
	keys, _ := s.Keys(identity)
	if len(keys) > 1 && s.notice.former(s.env.Key.Endpoint(keys[0].Endpoint), keys[0].Serial) {
		keys = keys[len(keys)-1:]
	}
	return firstKey(keys)
}

func firstKey(keys []Key) (key []byte, name string, serial uint64, ok bool) {
	if len(keys) == 0 {
		return nil, "", 0, false
	}
	return keys[0].Secret, keys[0].Endpoint, keys[0].Serial, true
}

// Wrong says that a client could not prove itself with the key of a serial, which Lookup
// gave. It does not block.
func (s *Store) Wrong(name string, serial uint64) { s.notice.wrong(s.env.Key.Endpoint(name), serial) }

// LookupBootstrap is Lookup on the bootstrap server's listeners: the key is that of
// the endpoint's bootstrap account, and serial that of its registration
// (endpoint.Provision).
func (s *Store) LookupBootstrap(identity []byte) (key []byte, name string, serial uint64, ok bool) {
	keys, _ := s.BootstrapKeys(identity)
	return firstKey(keys)
}

// TenantOf tells whose the credentials of an endpoint are that has nothing else.
func (s *Store) TenantOf(id ids.Endpoint) (string, error) {
	c, _, err := s.recordOf(s.state, id)
	return c.Tenant, err
}

// warn tells of what kept a look-up from its answer, and returns it.
func (s *Store) warn(err error) error {
	if err != nil {
		s.logger.Warn("cannot look up a pre-shared key", "error", err)
	}
	return err
}

// claimant is the endpoint that claims an identity; else one by the name of the
// identity, to be looked for all the same.
func (s *Store) claimant(identity []byte) (name string, claimed bool, err error) {
	c, err := s.claim(s.env.Key.Identity(identity))
	if err != nil || c.Endpoint == "" || c.Identity != string(identity) {
		return string(identity), false, err
	}
	return c.Endpoint, true, nil
}

// Holder is the endpoint, whosever it is, that has an identity for one of its connections; ""
// where nobody has.
func (s *Store) Holder(identity string) (name string, err error) {
	c, err := s.claim(s.env.Key.Identity([]byte(identity)))
	if err != nil || c.Identity != identity {
		return "", err
	}
	if has, err := s.has(c); err != nil || !has {
		return "", err
	}
	return c.Endpoint, nil
}
