package endpoint

import (
	"errors"
	"time"

	"dormouse/codec/provision"
	"dormouse/codec/wire"
	"dormouse/internal/domain/keyring"
)

// RotateKeys gives the device generated keys, which wait for its next bootstrap. It needs format level 7. It fails with
// ErrNotFound unless the device has a pre-shared key in the tenant.
type RotateKeys struct {
	Tenant       string
	Key          []byte
	BootstrapKey []byte // nil keeps the bootstrap key; it is ignored if the device has none
	Reply        func(Rotated, error)
}

// Rotated is the result of RotateKeys.
type Rotated struct {
	Ring              keyring.Ring
	HasPlainBootstrap bool // the device bootstraps without DTLS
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
	if !old.IsKeyOf(ev.Tenant) {
		return result, ErrNotFound
	}
	r := old.Ring()
	r.Delivery = keyring.Delivery{}
	r.IsGuarded = true
	r.KeepsBootstrapKey = ev.BootstrapKey == nil && len(r.Bootstrap.Older) == 0 && !r.IsCutOff
	err = r.Server.Rotate(old.newestKey())
	if err != nil {
		return result, err
	}
	if configuration != nil {
		err = ev.changeConfiguration(e, now, configuration, &r, fx)
		if err != nil {
			return result, err
		}
		result.HasPlainBootstrap = configuration.Device.BootstrapSecurity() == provision.NoSec
	}
	e.prove(now, &SetCredentials{Endpoint: old.Endpoint, Tenant: old.Tenant, Identity: old.Identity, Key: ev.Key}, &old, r, fx)
	result.Ring = e.KeyRing()
	return result, nil
}

// changeConfiguration writes the new keys to the device configuration, from which a bootstrap takes them.
func (ev *RotateKeys) changeConfiguration(e *Endpoint, now time.Time, old *Provision, r *keyring.Ring, fx *Effects) error {
	d, err := old.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	if err != nil {
		return err
	}
	d.PSKKey = provision.NewKey(ev.Key)
	if ev.BootstrapKey != nil && d.BootstrapIdentity() != "" {
		err = r.Bootstrap.Rotate(e.bootstrapKeyOf(&d, old.Serial))
		if err != nil {
			return err
		}
		d.BootstrapPSKKey = provision.NewKey(ev.BootstrapKey)
	}
	e.putProvision(now, NewSerial(now, old.Serial, e.shard.Env.Random()), &d, fx)
	return nil
}

// ErrKeyNeeded rejects RetireKeys without AllowsLockout.
var ErrKeyNeeded = errors.New("the device still needs an older key")

// RetireKeys ends all pre-shared keys of the device but the newest of each account, together with their sessions. It
// fails with ErrNotFound unless the device has a pre-shared key in the tenant.
type RetireKeys struct {
	Tenant        string
	AllowsLockout bool
	Reply         func(error)
}

func (ev *RetireKeys) refuse(err error) { ev.Reply(err) }

func (ev *RetireKeys) handle(e *Endpoint, now time.Time, fx *Effects) {
	var err error
	c := e.mustReadCredentials()
	ring := c.Ring()
	switch {
	case !c.IsKeyOf(ev.Tenant):
		err = ErrNotFound
	case ring.NeedsOlderKey() && !ev.AllowsLockout:
		err = ErrKeyNeeded
	default:
		e.retireServerKeys(now, fx)
		e.ChangeKeyRing((*keyring.Ring).RetireBootstrapKeys, fx)
	}
	replyError(ev.Reply, err, fx)
}
