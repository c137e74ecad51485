package credentials

import "dormouse/codec/ids"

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
