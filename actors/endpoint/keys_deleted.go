package endpoint

import (
	"bytes"
	"slices"

	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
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
	return readDeletion(e.shard.state(), e.shard.ID, e.id, tenant)
}

func readDeletion(s wire.Reader, shard ids.Shard, id ids.Endpoint, tenant string) (keyring.Deletion, error) {
	record, found, err := s.Get(shard, wire.ClassDeletion, wire.DeletionKey(tenant, id), nil)
	if err != nil || !found {
		return keyring.Deletion{}, err
	}
	return keyring.ParseDeletion(record)
}

func (e *Endpoint) fingerprint(key []byte) keyring.Fingerprint { return e.keyPrinter().of(key) }

// keyPrinter computes the fingerprints of the keys of one device.
type keyPrinter struct {
	seal  nodeenv.Sealer
	place []byte // the key of the device's records
}

func (e *Endpoint) keyPrinter() keyPrinter {
	return keyPrinter{e.shard.Env.Seal, wire.EndpointKey(e.id)}
}

func (p keyPrinter) of(key []byte) keyring.Fingerprint { return keyring.FingerprintOf(key, p.place) }

// ofSealed is like of, for an encrypted key of the credentials or the ring. A key that cannot be decrypted counts as none.
func (p keyPrinter) ofSealed(sealed []byte) keyring.Fingerprint {
	key, _ := p.seal.Open(nil, sealed, nodeenv.SealPlace(wire.ClassCredentials, p.place))
	return p.of(key)
}

// ofOthers returns the value of keyring.Deletion.Others for a device configuration with its keys.
func (p keyPrinter) ofOthers(device *provision.Device) keyring.Fingerprint {
	all := slices.Concat(device.PrivateKey.Bytes(), []byte(device.PinnedKey()), []byte(device.BootstrapKey()))
	for _, s := range device.Servers {
		all = append(all, s.Security.PSKKey.Bytes()...)
	}
	return p.of(all)
}

// hasServerStandIn reports whether a recovered device still lacks a real key for the LwM2M server. A stand-in becomes a
// real key when a bootstrap delivers it.
func (p keyPrinter) hasServerStandIn(d *keyring.Deletion, c *Credentials) bool {
	return d.ServerStandIn != 0 && c.ring.Server.Progress == keyring.Waiting && p.ofSealed(c.Key) == d.ServerStandIn
}

func (p keyPrinter) hasBootstrapStandIn(d *keyring.Deletion, device *provision.Device) bool {
	return d.BootstrapStandIn != 0 && p.of(device.BootstrapPSKKey.Bytes()) == d.BootstrapStandIn
}

// revivesDeletedServerKey reports whether a device with the credentials c would get a key that was replaced before or
// after a deletion. If the record cannot be read, every new key is suspect.
func (e *Endpoint) revivesDeletedServerKey(tenant string, c *Credentials, key []byte) bool {
	if len(key) == 0 || c.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), key) || e.restoresServerKey(c, key) {
		return false
	}
	d, err := e.deletion(tenant)
	hasSuccessor := c.Exist() || len(c.ring.Server.Ended) > 0
	return err != nil || d.HasEndedServerKey(e.fingerprint(key), hasSuccessor && !e.keyPrinter().hasServerStandIn(&d, c))
}

// revivesDeletedBootstrapKey is like revivesDeletedServerKey, for a new bootstrap key of a device with the
// configuration previous.
func (e *Endpoint) revivesDeletedBootstrapKey(tenant string, c *Credentials, previous *provision.Device, key []byte) bool {
	if len(key) == 0 {
		return false
	}
	d, err := e.deletion(tenant)
	hasSuccessor := !hasOpenBootstrap(previous) || len(c.ring.Bootstrap.Ended) > 0
	return err != nil || d.HasEndedBootstrapKey(e.fingerprint(key), hasSuccessor && !e.keyPrinter().hasBootstrapStandIn(&d, previous))
}

func hasOpenBootstrap(d *provision.Device) bool {
	return d.BootstrapIdentity() == "" && (d.BootstrapMode == "" || d.BootstrapMode == provision.NoSec)
}

// planDeletion returns the record that a deletion of the device or its credentials must leave, or nil if there is
// nothing to remember. What cannot be decoded or decrypted is left out, so that a damaged device can still be deleted.
// The alarms are those that are deleted with the device while they are open.
func (e *Endpoint) planDeletion(alarms ...uint64) *storedDeletion {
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
	before := d.Append(nil)
	if e.known {
		d.WasSuspended = e.Suspended() && !d.IsUnderWay
		d.WasReplaced = isReplaced(e)
		if d.WasReplaced {
			d.WasSuspended = e.reg().Replacement().Next.WasSuspended
		}
		d.OpenAlarms = alarms
	}
	d.IsUnderWay = false
	if configuration != nil || c.Exist() {
		d.WasAlwaysOpen = configuration != nil && configuration.Gate.IsAlwaysOpen
		d.WasKeyUnused = c.Exist() && configuration != nil && keyring.ExposesSecrets(&configuration.Device) && !e.mayHaveUsedKey(configuration)
	}
	e.keyPrinter().addKeys(&d, &c, &device)
	if bytes.Equal(before, d.Append(nil)) {
		return nil
	}
	return &storedDeletion{d, tenant}
}

// noteCauseOfSuspension is called before a request suspends or resumes a device. It lets the deletion of a gateway tell its
// own suspension from an operator's.
func (e *Endpoint) noteCauseOfSuspension(ev *Suspend, fx *Effects) {
	if !e.isGateway() || ev.IsForDeletion && e.at.Suspended {
		return
	}
	tenant := e.common().Tenant
	d, _ := e.deletion(tenant) // a failed read fails the event
	if d.IsUnderWay != ev.IsForDeletion {
		d.IsUnderWay = ev.IsForDeletion
		e.storeDeletion(&storedDeletion{d, tenant}, fx)
	}
}

// addKeys adds the keys of a device to d. An account without security counts the key that it had last as its current one.
func (p keyPrinter) addKeys(d *keyring.Deletion, c *Credentials, device *provision.Device) {
	if device.Endpoint != "" {
		d.Others = p.ofOthers(device)
	}
	ring := c.Ring()
	for _, account := range []keyring.Account{ring.Bootstrap, ring.Server} {
		for _, key := range slices.Backward(slices.Concat(account.Older, account.Ended)) {
			d.End(p.ofSealed(key.Encrypted))
		}
	}
	switch {
	case p.hasServerStandIn(d, c):
	case c.Exist():
		d.KeyChanged = c.Changed
		d.ReplaceServerKey(p.ofSealed(c.Key))
	case len(ring.Server.Ended) > 0:
		d.ReplaceServerKey(p.ofSealed(ring.Server.Ended[0].Encrypted))
	}
	switch {
	case p.hasBootstrapStandIn(d, device):
	case !hasOpenBootstrap(device):
		d.ReplaceBootstrapKey(p.of(device.BootstrapPSKKey.Bytes()))
	case len(ring.Bootstrap.Ended) > 0:
		d.ReplaceBootstrapKey(p.ofSealed(ring.Bootstrap.Ended[0].Encrypted))
	}
}

// storeDeletion stores the result of planDeletion. Call it after the deletion, which may reset the endpoint.
func (e *Endpoint) storeDeletion(d *storedDeletion, fx *Effects) {
	if d != nil {
		fx.Batch.Put(wire.ClassDeletion, wire.DeletionKey(d.tenant, e.id), d.Append(nil))
		e.deleted = d
	}
}
