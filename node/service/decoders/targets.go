package decoders

import (
	"fmt"
	"sync"
	"time"

	"dormouse/actors/decoding"
	"dormouse/internal/domain/decoder"
)

// targets caches loaded scripts and built-in decoders, because scripts are too large to be read from the
// store for every payload. The cache is emptied whenever any stored definition changes.
type targets struct {
	read sync.Map // maps decoding.Queue to *target
}

// loadTarget returns a tenant's decoder, ready to be called, or false if the decoder does not exist.
// Scripts and built-in decoders are served from a cache.
func (s *shared) loadTarget(tenant, name string) (*target, bool, error) {
	all, err := s.targets.Current(s.o.Group, func() (*targets, error) { return new(targets), nil })
	if err != nil {
		return nil, false, err
	}
	q := decoding.Queue{Tenant: tenant, Decoder: name}
	if to, found := all.read.Load(q); found {
		return to.(*target), true, nil
	}
	to, found, err := s.readTarget(tenant, name)
	if found && to.inside != nil {
		all.read.Store(q, to)
	}
	return to, found, err
}

// readTarget reads a decoder's definition, and decrypts its secrets or prepares its script. It returns
// false if the decoder does not exist.
func (s *shared) readTarget(tenant, name string) (*target, bool, error) {
	d, whose, found, err := s.findDefinition(tenant, name)
	if err != nil || !found {
		return nil, false, err
	}
	c := &target{name: name, revision: d.Revision, timeout: time.Duration(d.Record.Timeout) * time.Millisecond}
	if d.Record.Inside != nil {
		c.inside, err = d.Record.Inside.prepare()
	} else {
		c.url, err = decoder.Address(d.Record.URL)
		if err == nil && d.Record.Secret != nil {
			var secret []byte
			secret, err = s.o.Env.Seal.Open(nil, d.Record.Secret, secretAssociatedData(whose, name))
			if err == nil {
				c.key = decoder.KeyOf(string(secret))
			}
		}
	}
	if err == nil && d.Record.Authorization != nil {
		var header []byte
		header, err = s.o.Env.Seal.Open(nil, d.Record.Authorization, authorizationAssociatedData(whose, name))
		c.authorization = string(header)
	}
	if err != nil {
		return nil, false, fmt.Errorf("cannot load the decoder %s of tenant %s: %w", name, whose, err)
	}
	return c, true, nil
}
