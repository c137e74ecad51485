package endpoint

import (
	"bytes"
	"slices"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// This file decides which keys return with a device from a backup.

// UnverifiedKeys is the operator's decision about keys that may have been replaced after the backup.
type UnverifiedKeys string

// The values of UnverifiedKeys. Without a decision, a device that has such a key does not return.
const (
	RestoreUnverified  UnverifiedKeys = "restore"
	WithholdUnverified UnverifiedKeys = "withhold"
)

// KeyPlan says what happens to the keys of a device that returns.
type KeyPlan struct {
	keyring.Judgement
	hasRecord                           bool
	withholdsServer, withholdsBootstrap bool

	// IsPossible is false if the device cannot return without a confirmation. Only a pre-shared key for this server can be
	// withheld.
	IsPossible bool
	// IsSuspended says that the device returns suspended, with plain bootstrap closed.
	IsSuspended bool
	// StaysSuspended says that there is a reason for the suspension besides a replacement, so that it must outlast an undo.
	StaysSuspended bool
}

// WithholdsKey reports whether the device returns without one of its keys.
func (p *KeyPlan) WithholdsKey() bool { return p.withholdsServer || p.withholdsBootstrap }

// PlanKeys compares the keys of the device with the records that deletions have left in its shard.
func (d *Returning) PlanKeys(s wire.Reader, shard ids.Shard, choice UnverifiedKeys) (p KeyPlan, err error) {
	deletions, err := readDeletions(s, shard, d.id, d.registration.Tenant)
	if err != nil {
		return p, err
	}
	c := &d.credentials
	saved := keyring.SavedKeys{HasServerKey: c.HasPreSharedKey(), HasBootstrapKey: d.device.BootstrapIdentity() != "", HasKeyPair: c.Mode != ""}
	d.keyPrinter().addKeys(&saved.Deletion, c, &d.device)
	p.Judgement = deletions.Judge(&saved)
	p.hasRecord = len(deletions) > 0
	withholds := func(v keyring.Verdict) bool {
		return v == keyring.KeyEnded || v == keyring.KeyUnverified && choice == WithholdUnverified
	}
	p.withholdsServer = withholds(p.Server)
	p.withholdsBootstrap = withholds(p.Bootstrap)
	p.IsPossible = choice == RestoreUnverified || !p.HasUnverified() || choice == WithholdUnverified && p.Others == keyring.KeyCurrent
	wasSuspended := d.contact.Suspended
	if d.Replacement().IsReplaced() {
		wasSuspended = d.Replacement().Next.WasSuspended
	}
	p.StaysSuspended = wasSuspended || p.WasSuspended || p.WasSecured || p.WithholdsKey()
	p.IsSuspended = d.contact.Suspended || p.WasReplaced || p.StaysSuspended
	return p, nil
}

// ClosesPlainBootstrap reports whether the plain bootstrap of the device is open in the backup, but returns closed. That is
// necessary unless the record of the deletion shows that the key cannot be in use.
func (d *Returning) ClosesPlainBootstrap(now time.Time, p *KeyPlan) bool {
	if !d.wasBootstrapOpen || d.configuration == nil {
		return false
	}
	gate := d.configuration.Gate
	gate.Recovered(now, &p.Judgement, p.IsSuspended)
	return !gate.IsOpen(now, keyring.PlainUsage{})
}

func (d *Returning) keyPrinter() keyPrinter { return keyPrinter{unsealed{}, wire.EndpointKey(d.id)} }

// readDeletions returns the records of all tenants for an endpoint name.
func readDeletions(s wire.Reader, shard ids.Shard, id ids.Endpoint, own string) (all keyring.Deletions, err error) {
	err = eachTenantsRecord(s, shard, wire.ClassDeletion, id, func(tenant string, record []byte) error {
		d, err := keyring.ParseDeletion(record)
		at := len(all)
		if tenant == own {
			at = 0
		}
		all = slices.Insert(all, at, d)
		return err
	})
	return all, err
}

// eachTenantsRecord visits the records that all tenants have for an endpoint name, in a class with the keys of
// wire.DeletionKey. It needs two lookups for each tenant that has records of the class in the shard.
func eachTenantsRecord(s wire.Reader, shard ids.Shard, class wire.Class, id ids.Endpoint, visit func(tenant string, record []byte) error) error {
	for from := []byte(nil); ; {
		var tenant string
		isLast := true
		err := s.Scan(shard, class, from, nil, false, func(key, _ []byte) bool {
			name, _, _ := bytes.Cut(key, []byte{0})
			tenant = string(name)
			isLast = false
			return false
		})
		if err != nil || isLast {
			return err
		}
		from = wire.PrefixEnd(wire.DeletionPrefix(tenant))
		record, found, err := s.Get(shard, class, wire.DeletionKey(tenant, id), nil)
		if err == nil && found {
			err = visit(tenant, record)
		}
		if err != nil {
			return err
		}
	}
}

// applyKeyPlan replaces the withheld keys by random stand-ins, which it notes in the record of the deletion. The device
// therefore stays protected, and the ordinary commands can give it another key.
func (d *Returning) applyKeyPlan(now time.Time, p *KeyPlan, newKey func() []byte, deletion *keyring.Deletion) {
	c := &d.credentials
	ring := c.Ring()
	ring.Restored()
	ring.Delivery = keyring.Delivery{} // the operation that delivers the keys does not return
	if p.hasRecord || p.WithholdsKey() {
		// A deletion ends the keys that were still valid beside the newest ones.
		ring.Server.Retire()
		ring.RetireBootstrapKeys()
	}
	if p.Server == keyring.KeyEnded {
		ring.Server.Replace(c.newestKey())
	}
	if p.Bootstrap == keyring.KeyEnded {
		ring.ReplaceBootstrapKey(keyring.Key{Identity: d.device.BootstrapIdentity(), Encrypted: d.device.BootstrapPSKKey.Bytes(), Serial: d.configuration.Serial})
	}
	if p.withholdsServer {
		c.Key = newKey()
		c.Changed = now
		ring.Server.Progress = keyring.Waiting
		describeBootstrap(&ring, d.configuration)
		d.device.PSKKey = provision.NewKey(c.Key)
		deletion.ServerStandIn = d.keyPrinter().of(c.Key)
	}
	if p.withholdsBootstrap {
		d.device.BootstrapPSKKey = provision.NewKey(newKey())
		ring.IsCutOff = true
		deletion.BootstrapStandIn = d.keyPrinter().of(d.device.BootstrapPSKKey.Bytes())
	}
	d.setRing(ring)
	if keyring.ExposesSecrets(&d.device) {
		d.configuration.Gate.Recovered(now, &p.Judgement, p.IsSuspended)
	}
}
