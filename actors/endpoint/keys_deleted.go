package endpoint

import (
	"slices"

	"dormouse/actors/keyring"
	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// This file lets a tenant remember the keys of an endpoint name after the device or its credentials have been deleted, so
// that an old list cannot bring a leaked key back. The record stays when the name is used again.

// storedDeletion is a record of wire.ClassDeletion with the tenant to which it belongs.
type storedDeletion struct {
	keyring.Deletion
	tenant string
}

// Exist reports whether c holds credentials. It is false for the zero value, and for one that has only ended keys.
func (c *Credentials) Exist() bool { return c.Endpoint != "" }

// deletion returns what the tenant remembers of this endpoint name, including a change that is being committed.
func (e *Endpoint) deletion(tenant string) (keyring.Deletion, error) {
	if e.deleted != nil && e.deleted.tenant == tenant {
		return e.deleted.Deletion, nil
	}
	record, found, err := e.shard.state().Get(e.shard.ID, wire.ClassDeletion, wire.DeletionKey(tenant, e.id), nil)
	if err != nil || !found {
		return keyring.Deletion{}, err
	}
	return keyring.ParseDeletion(record)
}

func (e *Endpoint) fingerprint(key []byte) keyring.Fingerprint {
	return keyring.FingerprintOf(key, wire.EndpointKey(e.id))
}

// revivesDeletedServerKey reports whether a device with the credentials c would get a key that was replaced before or
// after a deletion. If the record cannot be read, every new key is suspect.
func (e *Endpoint) revivesDeletedServerKey(tenant string, c *Credentials, key []byte) bool {
	if len(key) == 0 || c.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), key) || e.restoresServerKey(c, key) {
		return false
	}
	d, err := e.deletion(tenant)
	return err != nil || d.HasEndedServerKey(e.fingerprint(key), c.Exist() || len(c.ring.Server.Ended) > 0)
}

// revivesDeletedBootstrapKey is like revivesDeletedServerKey, for a new bootstrap key of a device with the
// configuration previous.
func (e *Endpoint) revivesDeletedBootstrapKey(tenant string, c *Credentials, previous *provision.Device, key []byte) bool {
	if len(key) == 0 {
		return false
	}
	d, err := e.deletion(tenant)
	return err != nil || d.HasEndedBootstrapKey(e.fingerprint(key), !hasOpenBootstrap(previous) || len(c.ring.Bootstrap.Ended) > 0)
}

func hasOpenBootstrap(d *provision.Device) bool {
	return d.BootstrapIdentity() == "" && (d.BootstrapMode == "" || d.BootstrapMode == provision.NoSec)
}

// planDeletion returns the record that a deletion of the device or its credentials must leave, or nil if there is
// nothing to remember. What cannot be decoded or decrypted is left out, so that a damaged device can still be deleted.
func (e *Endpoint) planDeletion() *storedDeletion {
	if e.shard.Env.FormatLevel() < format.Eighth {
		return nil
	}
	// A failed read fails the event.
	c, _, _ := e.credentials()
	configuration, _ := e.provisioned()
	tenant, _ := e.tenant()
	d, _ := e.deletion(tenant)
	c.AdoptRing(configuration)
	var device provision.Device
	if configuration != nil {
		device, _ = configuration.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	}
	wasSuspended := d.WasSuspended
	if e.known {
		d.WasSuspended = e.Suspended()
	}
	if !c.Exist() && c.ring.IsZero() && device.BootstrapPSKKey.IsZero() && d.WasSuspended == wasSuspended {
		return nil
	}
	e.addKeys(&d, &c, &device)
	return &storedDeletion{d, tenant}
}

// addKeys adds the keys of a device to d. An account without security counts the key that it had last as its current one.
func (e *Endpoint) addKeys(d *keyring.Deletion, c *Credentials, device *provision.Device) {
	open := func(sealed []byte) keyring.Fingerprint {
		key, _ := c.open(e.shard.Env.Seal, wire.EndpointKey(e.id), sealed)
		return e.fingerprint(key)
	}
	ring := c.Ring()
	for _, account := range []keyring.Account{ring.Bootstrap, ring.Server} {
		for _, key := range slices.Backward(slices.Concat(account.Older, account.Ended)) {
			d.End(open(key.Encrypted))
		}
	}
	switch {
	case c.Exist():
		d.KeyChanged = c.Changed
		d.ReplaceServerKey(open(c.Key))
	case len(ring.Server.Ended) > 0:
		d.ReplaceServerKey(open(ring.Server.Ended[0].Encrypted))
	}
	switch {
	case !hasOpenBootstrap(device):
		d.ReplaceBootstrapKey(e.fingerprint(device.BootstrapPSKKey.Bytes()))
	case len(ring.Bootstrap.Ended) > 0:
		d.ReplaceBootstrapKey(open(ring.Bootstrap.Ended[0].Encrypted))
	}
}

// storeDeletion stores the result of planDeletion. Call it after the deletion, which may reset the endpoint.
func (e *Endpoint) storeDeletion(d *storedDeletion, fx *Effects) {
	if d != nil {
		fx.Batch.Put(wire.ClassDeletion, wire.DeletionKey(d.tenant, e.id), d.Append(nil))
		e.deleted = d
	}
}
