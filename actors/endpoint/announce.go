package endpoint

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/dropped"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

var (
	// ErrAnnounced says that an operator has registered the endpoint.
	ErrAnnounced = errors.New("a device configuration already exists")
	// ErrQuota says that the tenant has as many devices as it may have.
	ErrQuota = errors.New("the tenant has reached its device quota")
)

// Announce makes a device known before it speaks, or changes what its operator says
// of it. One batch has all: its registration record, so that it is a managed object
// from then on, the credentials of its server connection, and the device itself.
//
// A device that nobody had announced, of the same tenant, is taken over with all that
// is known of it. That its identities are nobody else's is the caller's to see to.
type Announce struct {
	Tenant string           // of another one's device it is ErrTenant
	Device provision.Device // checked, and with all its keys: that of PSK_GENERATED too
	// Fragments are stored in the managed object, in addition to those that follow from Device.
	Fragments platform.Fragments
	// Untouched names the fragments of Device that keep the values that they have in the managed object.
	Untouched []string
	// Serial is that of the record from now on (NewSerial). One that has it already was
	// written by this very call, made before: nothing is changed.
	Serial uint64
	// Before is that of the record which this one replaces. 0: there must be none, else
	// it is ErrAnnounced.
	Before uint64
	// Unclaimed refuses a name that any tenant has in any way, with ErrAnnounced or ErrTenant.
	Unclaimed bool
	// Consent has the same meaning as in SetCredentials, and applies to both pre-shared keys.
	Consent keyring.Consent
	// Until is as that of SetCredentials.
	Until time.Time
	// Reply gets the identities that the endpoint had.
	Reply func(before []string, err error)
}

func (ev *Announce) handle(e *Endpoint, now time.Time, fx *Effects) { e.announce(now, ev, fx) }
func (ev *Announce) refuse(err error)                               { ev.Reply(nil, err) }

// NewSerial is a serial for Provision that is greater than the one before, and than
// those of an hour ago, and that nobody else makes.
func NewSerial(now time.Time, before uint64, random uint32) uint64 {
	return max(uint64(now.UnixMilli())<<20|uint64(random>>12), before+1)
}

// provisioned is what the operator says of the device, nil for nothing: also what is
// being committed.
func (e *Endpoint) provisioned() (*Provision, error) {
	switch {
	case !e.known, e.said == &nothingSaid:
		return nil, nil
	case e.said != nil:
		return e.said, nil
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassProvision, wire.EndpointKey(e.id), nil)
	if err != nil || !found {
		return nil, err
	}
	p, err := ParseProvision(raw)
	if err != nil {
		return nil, fmt.Errorf("endpoint %016x: %w", uint64(e.id), err)
	}
	return &p, nil
}

// nothingSaid stands for a record that was deleted since the endpoint is in memory.
var nothingSaid Provision

func (e *Endpoint) putProvision(now time.Time, serial uint64, d *provision.Device, fx *Effects) {
	key := wire.EndpointKey(e.id)
	p := &Provision{Serial: serial, Changed: now, Device: d.WithoutKeys()}
	if e.shard.Env.SealsCommands() {
		p.Device.FirmwareURL = changelog.BlankURLs(d.FirmwareURL) // the registration record has the URL that is used
	}
	old, _ := e.provisioned() // the caller has read it
	if old != nil {
		p.Gate = old.Gate
	}
	if d.HasUsedKey {
		p.Gate.ImportUsed()
	}
	p.Device.HasUsedKey = false // the gate has it now
	p.SealKeys(e.shard.Env.Seal, key, d)
	e.storeProvision(p, fx)
}

func (e *Endpoint) storeProvision(p *Provision, fx *Effects) {
	fx.Batch.Put(wire.ClassProvision, wire.EndpointKey(e.id), p.Append(nil))
	e.said = p
}

// setPath changes the group path in the device's configuration, if it has one.
func (e *Endpoint) setPath(now time.Time, path string, fx *Effects) error {
	said, err := e.provisioned()
	if said == nil {
		return err
	}
	p := *said
	p.Device.Path = path
	p.Changed = now
	p.Serial = NewSerial(now, said.Serial, e.shard.Env.Random()) // an edit that has read the old path must not write it back
	e.storeProvision(&p, fx)
	return nil
}

func (e *Endpoint) announce(now time.Time, ev *Announce, fx *Effects) {
	before, err := e.announced(now, ev, fx)
	replyIdentities(ev.Reply, before, err, fx)
}

// announced carries it out: all is checked before anything is changed.
func (e *Endpoint) announced(now time.Time, ev *Announce, fx *Effects) (before []string, err error) {
	d := &ev.Device
	if err := e.mayBe(now, d.Endpoint, ev.Tenant, ev.Until); err != nil {
		return nil, err
	}
	said, err := e.provisioned()
	if err != nil {
		return nil, err
	}
	old, secured, err := e.credentials()
	if err != nil {
		return nil, err
	}
	old.AdoptRing(said)
	if before, err = e.identities(); err != nil {
		return nil, err
	}
	switch {
	case said != nil && said.Serial == ev.Serial:
		return before, nil
	case said != nil && ev.Before == 0, ev.Unclaimed && (secured || e.known && !e.reg().Released):
		return nil, ErrAnnounced
	case ev.Before != 0 && (said == nil || said.Serial != ev.Before):
		return nil, fmt.Errorf("%w: the device configuration was changed by another request", ErrBusy)
	case !e.known || e.left(ev.Tenant):
		err = e.room(ev.Tenant)
	}
	if said == nil && e.known { // an earlier release may have released the name
		e.deleteInterimGate(fx)
	}
	var changeRing func(*keyring.Ring)
	if err == nil {
		changeRing, err = e.planRingForEdit(&old, said, ev)
	}
	if err == nil {
		err = e.announceAs(now, ev, fx)
	}
	if err != nil {
		return nil, err
	}
	e.putProvision(now, ev.Serial, d, fx)
	e.secureAs(now, ev, &old, secured, fx)
	if e.at.Secured {
		e.ChangeKeyRing(changeRing, fx)
	} else {
		e.keepRingInConfiguration(&old, changeRing, fx)
	}
	e.observer().ReplanWithoutAlarms(now, fx) // its default periods may have changed
	return before, nil
}

// announceAs makes the registration record say what the operator says.
func (e *Endpoint) announceAs(now time.Time, ev *Announce, fx *Effects) error {
	settings := e.reg().Settings
	if e.left(ev.Tenant) {
		settings = New(e.shard, e.id).whole.Settings
	}
	settings, err := settings.With(append(ev.Device.Fragments().Without(ev.Untouched...), ev.Fragments...))
	if err == nil {
		err = e.vacate(now, ev.Tenant, fx)
	}
	if err != nil {
		return err
	}
	if !e.known {
		e.create(now, ev.Device.Endpoint, ev.Tenant, fx)
		e.adoptKeptAlarms(ev.Tenant, now.After)
	}
	if settings != e.reg().Settings {
		settings.Changed = now.Truncate(time.Millisecond)
		e.objectChanged()
	}
	e.reg().Settings, e.reg().Released, e.saveRegistration = settings, false, true
	return nil
}

// secureAs gives the endpoint the credentials that its registration says.
func (e *Endpoint) secureAs(now time.Time, ev *Announce, old *Credentials, secured bool, fx *Effects) {
	set := &SetCredentials{Endpoint: ev.Device.Endpoint, Tenant: ev.Tenant, Identity: ev.Device.Identity(), Key: ev.Device.PSKKey.Bytes()}
	switch {
	case ev.Device.Mode.UsesKeyPair():
		e.secureByKeyPair(now, ev, old, fx)
	case set.Identity == "" && secured:
		e.withdraw(now, old, fx)
	case set.Identity == "", secured && e.sameCredentials(old, set):
	default:
		ring, _ := ringAfter(old, false) // a replacement cannot fail
		ring.IsFromEdit = ring.Server.Progress != keyring.Unchanged
		e.prove(now, set, old, ring, fx)
	}
}

// mayBe reports whether the endpoint may be a tenant's under a name: it is already, or
// nobody's; vacate makes room then.
func (e *Endpoint) mayBe(now time.Time, name, tenant string, until time.Time) error {
	c, found, err := e.credentials()
	if err != nil {
		return err
	}
	its := c.Tenant
	if e.known {
		its = e.reg().Tenant
	}
	switch {
	case !until.IsZero() && now.After(until):
		return fmt.Errorf("%w: the change timed out before it could be applied", ErrBusy)
	case e.known && e.reg().Name != name, found && c.Endpoint != name:
		return fmt.Errorf("%w: this endpoint name cannot be used, because "+
			"its hash collides with that of another endpoint name", ErrCredentials) // once in 2^64
	case !e.known && !found, its == tenant, e.left(tenant):
		return nil
	}
	return ErrTenant
}

// left reports that another tenant has released the endpoint, and what is known of it
// is in the way.
func (e *Endpoint) left(tenant string) bool {
	return e.known && e.reg().Released && e.reg().Tenant != tenant
}

// vacate deletes what left reports.
func (e *Endpoint) vacate(now time.Time, tenant string, fx *Effects) error {
	if !e.left(tenant) {
		return nil
	}
	if err := e.archiveLifecycle(now, fx); err != nil {
		return err
	}
	return e.wipe(now, dropped.NameTaken, &wire.Batch{}, fx)
}

// room reports whether there is any for a device more.
func (e *Endpoint) room(tenant string) error {
	switch env := e.shard.Env; {
	case env.Full():
		return ErrFull
	case env.Quota != nil && !env.Quota(tenant, false):
		return ErrQuota
	}
	return nil
}
