package endpoint

import (
	"errors"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/timing"
)

// RotateKeys is the event that assigns new pre-shared keys to a device. The device receives them at its next bootstrap.
// The event fails with ErrNotFound unless the device belongs to Tenant and has a pre-shared key that the event replaces.
type RotateKeys struct {
	Tenant       string
	Key          []byte // it is ignored if the device has no pre-shared key for the LwM2M server
	BootstrapKey []byte // nil keeps the bootstrap key; it is ignored if the device has none

	WaitsForBackup      bool // no key is delivered until a backup contains the new bootstrap key
	OpensPlainBootstrap bool // the command deliverkeys may open plain bootstrap

	Reply func(Rotated, error)
}

// Rotated is the result of RotateKeys.
type Rotated struct {
	Ring              keyring.Ring
	HasPlainBootstrap bool // the device bootstraps without DTLS
	AwaitsBackup      bool

	HasOnlyBootstrapKey    bool
	HasKeysForOtherServers bool // they have not changed
}

func (ev *RotateKeys) refuse(err error) { ev.Reply(Rotated{}, err) }

func (ev *RotateKeys) handle(e *Endpoint, now time.Time, fx *Effects) {
	result, err := ev.apply(e, now, fx)
	replyError(func(err error) { ev.Reply(result, err) }, err, fx)
}

func (ev *RotateKeys) apply(e *Endpoint, now time.Time, fx *Effects) (result Rotated, err error) {
	old := e.mustReadCredentials()
	configuration, err := e.provisioned()
	if err != nil {
		return result, err
	}
	keys := e.keysIn(ev.Tenant)
	if !keys.HasServerKey && (!keys.HasKey || ev.BootstrapKey == nil) {
		return result, ErrNotFound
	}
	r := e.KeyRing()
	r.Delivery = keyring.Delivery{}
	if keys.HasServerKey {
		r.IsFromEdit = false
		r.IsBootstrapAhead = ev.BootstrapKey != nil
		err = r.Server.Rotate(old.newestKey())
	}
	if err == nil && configuration != nil {
		err = ev.changeConfiguration(e, now, configuration, &r, fx)
	}
	if err != nil {
		return result, err
	}
	if keys.HasServerKey {
		e.prove(now, &SetCredentials{Endpoint: old.Endpoint, Tenant: old.Tenant, Identity: old.Identity, Key: ev.Key}, &old, r, fx)
	} else {
		r.LacksBootstrap = false
		e.ChangeKeyRing(func(stored *keyring.Ring) { *stored = r }, fx)
	}
	if ev.OpensPlainBootstrap {
		e.confirmTriggers(fx)
	}
	if configuration != nil {
		result.HasPlainBootstrap = e.said.Device.BootstrapSecurity() == provision.NoSec
		result.HasKeysForOtherServers = e.said.Device.HasKeysForOtherServers()
	}
	result.HasOnlyBootstrapKey = !keys.HasServerKey
	result.Ring = e.keys().Ring
	result.AwaitsBackup = e.shard.Env.AwaitsBackup(&result.Ring)
	return result, nil
}

// changeConfiguration writes the new keys to the stored device configuration, so that the next bootstrap delivers them.
// A replaced bootstrap key that the device may hold stays valid in r.
func (ev *RotateKeys) changeConfiguration(e *Endpoint, now time.Time, old *Provision, r *keyring.Ring, fx *Effects) error {
	d, err := old.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	if err != nil {
		return err
	}
	if d.Identity() != "" {
		if e.at.Count > 0 { // the device has registered here, so one of its servers is this cluster
			d.InheritCopiedKey()
		}
		d.PSKKey = provision.NewKey(ev.Key)
	}
	if ev.BootstrapKey != nil && d.BootstrapIdentity() != "" {
		err = r.Bootstrap.Rotate(e.bootstrapKeyOf(&d, old.Serial))
		if err != nil {
			return err
		}
		d.BootstrapPSKKey = provision.NewKey(ev.BootstrapKey)
		r.BackupAfter = time.Time{}
		if ev.WaitsForBackup {
			r.BackupAfter = timing.Max(now, e.shard.Env.lastBackupBegan()) // another node's clock may be ahead
		}
	}
	e.putProvision(now, NewSerial(now, old.Serial, e.shard.Env.Random()), &d, fx)
	return nil
}

// ErrKeyNeeded is returned when retiring a device's older keys could lock the device out. Set RetireKeys.AllowsLockout
// to retire them anyway.
var ErrKeyNeeded = errors.New("the device still needs an older key")

// RetireKeys is the event that invalidates a device's older pre-shared keys and ends their sessions. Only the newest
// server key and the newest bootstrap key stay valid. It fails with ErrNotFound unless the device belongs to Tenant and
// has a pre-shared key.
type RetireKeys struct {
	Tenant        string
	AllowsLockout bool
	Reply         func(error)
}

func (ev *RetireKeys) refuse(err error) { ev.Reply(err) }

func (ev *RetireKeys) handle(e *Endpoint, now time.Time, fx *Effects) {
	var err error
	keys := e.keysIn(ev.Tenant)
	switch {
	case !keys.HasKey:
		err = ErrNotFound
	case keys.Ring.NeedsOlderKey() && !ev.AllowsLockout:
		err = ErrKeyNeeded
	default:
		e.retireServerKeys(now, fx)
		e.ChangeKeyRing((*keyring.Ring).RetireBootstrapKeys, fx)
	}
	replyError(ev.Reply, err, fx)
}
