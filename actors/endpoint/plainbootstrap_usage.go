package endpoint

import (
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// This file finds the evidence that a device has used the secrets of its plain bootstrap, in a loaded endpoint or in
// stored records.

func (e *Endpoint) secretUsage() keyring.PlainUsage {
	if !e.at.Secured {
		return usageByRegistration(&e.at, e.RegisteredAt())
	}
	c := e.mustReadCredentials()
	return usageByHandshakes(&e.at, &c, e.handshakeHistory())
}

// usageByRegistration is for a device whose secrets are for other servers. A Register shows that the device has taken
// its configuration.
func usageByRegistration(at *Contact, registered time.Time) keyring.PlainUsage {
	return keyring.PlainUsage{IsUsed: !registered.IsZero(), Proven: registered, Heard: at.LastContact}
}

func usageByHandshakes(at *Contact, c *Credentials, history traffic.HandshakeHistory) keyring.PlainUsage {
	// A device may have kept one session since before format level 5, which began to record handshakes.
	hasOldSession := at.Path.Secure() && (at.LastContact.After(c.Changed) || !c.ring.IsZero())
	return keyring.PlainUsage{
		IsUsed: history.HasHandshakes() || hasOldSession, First: history.FirstHandshake(), Proven: history.NewestBegun(), Heard: at.LastContact,
	}
}

// storedUsage is secretUsage for an endpoint that is not loaded. A missing or damaged record gives no evidence.
func storedUsage(s wire.Reader, shard ids.Shard, key []byte) (keyring.PlainUsage, error) {
	records := map[wire.Class][]byte{}
	for _, class := range []wire.Class{wire.ClassContact, wire.ClassRegistration, wire.ClassCredentials, wire.ClassHandshakes} {
		record, _, err := s.Get(shard, class, key, nil)
		if err != nil {
			return keyring.PlainUsage{}, err
		}
		records[class] = record
	}
	var at Contact
	if at.Parse(records[wire.ClassContact]) != nil {
		return keyring.PlainUsage{}, nil
	}
	if at.Secured {
		c, _ := ParseCredentials(records[wire.ClassCredentials])
		history, _ := traffic.ParseHandshakeHistory(records[wire.ClassHandshakes])
		return usageByHandshakes(&at, &c, history), nil
	}
	var registered time.Time
	r, err := ParseRegistration(records[wire.ClassRegistration])
	if err == nil {
		registered = r.Since
	}
	return usageByRegistration(&at, registered), nil
}

// storedGatePlace is Endpoint.gatePlace for an endpoint that is not loaded.
func storedGatePlace(s wire.Reader, shard ids.Shard, key []byte) (gatePlace, error) {
	at := gatePlace{shard: shard, key: key}
	record, _, err := s.Get(shard, wire.ClassRegistration, key, nil)
	if err != nil {
		return at, err
	}
	r, err := ParseRegistration(record)
	if err == nil {
		at.created = r.Created
	}
	return at, nil
}

// MayHaveUsedKey reports whether the device gets secrets by plain bootstrap, and may have used them. p must be the
// stored configuration of the endpoint id.
func (p *Provision) MayHaveUsedKey(s wire.Reader, shard ids.Shard, id ids.Endpoint) (bool, error) {
	stored, err := p.readPlainBootstrap(s, shard, id)
	return stored.mayHaveUsedKey(), err
}

// storedPlainBootstrap is what the records of a device say about its plain bootstrap.
type storedPlainBootstrap struct {
	gate            keyring.PlainGate
	usage           keyring.PlainUsage
	hasBootstrapped bool
}

func (b *storedPlainBootstrap) mayHaveUsedKey() bool {
	return b != nil && b.gate.MayBeUsed(b.usage, b.hasBootstrapped)
}

// readPlainBootstrap returns nil if the device gets no secrets by plain bootstrap.
func (p *Provision) readPlainBootstrap(s wire.Reader, shard ids.Shard, id ids.Endpoint) (*storedPlainBootstrap, error) {
	if !keyring.ExposesSecrets(&p.Device) {
		return nil, nil
	}
	u, err := storedUsage(s, shard, wire.EndpointKey(id))
	if err != nil {
		return nil, err
	}
	at, err := storedGatePlace(s, shard, wire.EndpointKey(id))
	if err != nil {
		return nil, err
	}
	gate, err := p.readGate(s, at)
	if err != nil {
		return nil, err
	}
	_, hasBootstrapped, err := s.Get(shard, wire.ClassBootstrap, wire.EndpointKey(id), nil)
	return &storedPlainBootstrap{gate, u, hasBootstrapped}, err
}

// RestorePlainBootstrap applies keyring.PlainGate.Restored to a device configuration from a backup, and returns its
// result.
func RestorePlainBootstrap(s wire.Reader, shard ids.Shard, key, record []byte, now time.Time, b *wire.Batch) (closes bool, err error) {
	p, err := ParseProvision(record)
	if err != nil || !keyring.ExposesSecrets(&p.Device) {
		return false, err
	}
	u, err := storedUsage(s, shard, key)
	if err != nil {
		return false, err
	}
	at, err := storedGatePlace(s, shard, key)
	if err != nil {
		return false, err
	}
	before, err := p.readGate(s, at)
	if err != nil {
		return false, err
	}
	p.Gate = before
	closes = p.Gate.Restored(now, u)
	if p.Gate != before {
		b.Put(wire.ClassProvision, key, p.Append(nil))
	}
	return closes, nil
}
