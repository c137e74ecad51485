package credentials

import (
	"bytes"
	"context"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// keepBootstrapKeyCode is the code with which a user accepts that a replaced key still works at the bootstrap server.
const keepBootstrapKeyCode = "keep-bootstrap-key"

// confirmSharedKey returns an error if n replaces a key that is also the device's bootstrap key, unless the user has
// accepted that. The replaced key could otherwise fetch its successor.
func (s *Store) confirmSharedKey(ctx context.Context, n platform.NewCredentials) error {
	c, found, err := s.record(n.Endpoint)
	if err != nil || !found {
		return err
	}
	id := s.env.Key.Endpoint(n.Endpoint)
	p, found, err := s.provisionOf(s.state, id)
	if err != nil || !found || p.Device.BootstrapIdentity() == "" {
		return err
	}
	d, err := p.Open(s.env.Seal, wire.EndpointKey(id))
	if err != nil {
		return err
	}
	bootstrapKey := d.BootstrapPSKKey.Bytes()
	if bytes.Equal(bootstrapKey, n.Key) || !c.HasKey(s.env.Seal, wire.EndpointKey(id), bootstrapKey) {
		return nil
	}
	return backend.RequireConfirmation(ctx, platform.Effect{
		Code: keepBootstrapKeyCode, Counts: map[string]int64{"devices": 1},
		Message: "The replaced key is also the device's bootstrap key, so whoever has it could fetch the new key. " +
			"Set another bootstrapPskKey first, or replace both keys with dormouse credentials rotate.",
	})
}
