package endpoint

import (
	"bytes"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Below format level 8, a device configuration cannot hold a gate. The part of the gate that closes it is therefore stored
// as the interim gate, in a record of wire.ClassMeta that earlier releases ignore. That record counts only until the
// configuration holds a gate. An earlier release leaves it behind when it deletes the device, so the record names the
// device's time of creation, and does not apply to another device with the same name.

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
func (p *Provision) readGate(s State, at gatePlace) (keyring.PlainGate, error) {
	if !p.Gate.IsZero() {
		return p.Gate, nil
	}
	if !p.interimGate.IsZero() {
		return p.interimGate, nil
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

// putGate stores as much of a change of the gate as the format level allows, and reports whether it has written anything.
// The argument before is the result of readGate.
func (p *Provision) putGate(at gatePlace, before, after keyring.PlainGate, level format.Level, b *wire.Batch) bool {
	isInterim := level < format.Eighth && p.Gate.IsZero() // a new leader may not know the level yet
	if isInterim {
		after = keyring.PlainGate{IsInDoubt: after.IsInDoubt, UsedFrom: after.UsedFrom}
	}
	switch {
	case after == before:
		return false
	case isInterim:
		p.interimGate = after
		b.Put(wire.ClassMeta, interimGateKey(at.key), after.Append(wire.AppendTime(nil, at.created)))
	default:
		p.Gate = after
		b.Put(wire.ClassProvision, at.key, p.Append(nil))
	}
	return true
}

// deleteInterimGate is called when the device configuration is deleted.
func (e *Endpoint) deleteInterimGate(fx *Effects) {
	key := interimGateKey(wire.EndpointKey(e.id))
	_, found, _ := e.shard.state().Get(e.shard.ID, wire.ClassMeta, key, nil) // a failed read fails the event
	if found || e.said != nil && !e.said.interimGate.IsZero() {
		fx.Batch.Delete(wire.ClassMeta, key)
	}
}
