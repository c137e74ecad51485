package endpoint

import (
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Below format level 8, a device configuration cannot hold a gate. A restore at such a level therefore stores
// keyring.PlainGate.IsInDoubt as an empty record of wire.ClassMeta, which earlier releases ignore. That record counts only
// until the device has a stored gate, so it need not be deleted before the device configuration.

func doubtKey(endpointKey []byte) []byte { return append([]byte("key in doubt "), endpointKey...) }

// readGate returns the gate that applies to the stored configuration p, whose record has the given key.
func (p *Provision) readGate(s State, shard ids.Shard, key []byte) (keyring.PlainGate, error) {
	if !p.Gate.IsZero() {
		return p.Gate, nil
	}
	_, found, err := s.Get(shard, wire.ClassMeta, doubtKey(key), nil)
	return keyring.PlainGate{IsInDoubt: found}, err
}

// gateOf is readGate for the endpoint's own configuration.
func (e *Endpoint) gateOf(p *Provision) keyring.PlainGate {
	g, _ := p.readGate(e.shard.state(), e.shard.ID, wire.EndpointKey(e.id)) // a failed read fails the event
	return g
}

// deleteDoubt is called when the device configuration is deleted.
func (e *Endpoint) deleteDoubt(fx *Effects) {
	key := doubtKey(wire.EndpointKey(e.id))
	_, found, _ := e.shard.state().Get(e.shard.ID, wire.ClassMeta, key, nil) // a failed read fails the event
	if found {
		fx.Batch.Delete(wire.ClassMeta, key)
	}
}
