package endpoint

import (
	"bytes"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Release 0.7.0 could not store a gate in a device configuration until its upgrade was finalized. It stored the part of
// the gate that closes it as the interim gate, in a record of wire.ClassMeta. That record counts only until the
// configuration holds a gate. Release 0.6.0 left it behind when it deleted the device, so the record names the device's
// time of creation, and does not apply to another device with the same name.

func interimGateKey(endpointKey []byte) []byte { return append([]byte("plain gate "), endpointKey...) }

// gatePlace identifies the device to which a gate belongs.
type gatePlace struct {
	shard   ids.Shard
	key     []byte // the key of the device configuration
	created time.Time
}

func (e *Endpoint) gatePlace() gatePlace {
	return gatePlace{e.shard.ID, wire.EndpointKey(e.id), e.reg().Created}
}

// readGate returns the gate that applies to the configuration p.
func (p *Provision) readGate(s wire.Reader, at gatePlace) (keyring.PlainGate, error) {
	if !p.Gate.IsZero() {
		return p.Gate, nil
	}
	record, _, err := s.Get(at.shard, wire.ClassMeta, interimGateKey(at.key), nil)
	encoded, isOfDevice := bytes.CutPrefix(record, wire.AppendTime(nil, at.created))
	if err != nil || !isOfDevice {
		return keyring.PlainGate{}, err
	}
	f := wire.NewFields(encoded)
	gate := keyring.ParsePlainGate(&f)
	if f.Err() != nil { // a damaged record must not open the gate
		return keyring.PlainGate{IsInDoubt: true}, nil
	}
	return gate, nil
}

// gateOf is readGate for the endpoint's own configuration.
func (e *Endpoint) gateOf(p *Provision) keyring.PlainGate {
	g, _ := p.readGate(e.shard.state(), e.gatePlace()) // a failed read fails the event
	return g
}

// deleteInterimGate is called when the device configuration is deleted.
func (e *Endpoint) deleteInterimGate(fx *Effects) {
	key := interimGateKey(wire.EndpointKey(e.id))
	_, found, _ := e.shard.state().Get(e.shard.ID, wire.ClassMeta, key, nil) // a failed read fails the event
	if found {
		fx.Batch.Delete(wire.ClassMeta, key)
	}
}
