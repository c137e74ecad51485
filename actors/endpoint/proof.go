package endpoint

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// credentials are those of the endpoint, their key sealed: also those whose commit
// is under way.
func (e *Endpoint) credentials() (c Credentials, found bool, err error) {
	if !e.at.Secured {
		return Credentials{}, false, nil
	}
	if e.proof != nil {
		return *e.proof, true, nil
	}
	raw, found, err := e.shard.state().Get(e.shard.ID, wire.ClassCredentials, wire.EndpointKey(e.id), nil)
	if err != nil || !found {
		return Credentials{}, false, err
	}
	if c, err = ParseCredentials(raw); err != nil {
		return Credentials{}, false, fmt.Errorf("endpoint %016x: cannot read the stored credentials: %w", uint64(e.id), err)
	}
	return c, true, nil
}

// boundName is the name of the endpoint that the session's identity belongs to.
func (e *Endpoint) boundName() (string, error) {
	if e.known {
		return e.reg().Name, nil
	}
	c, found, err := e.credentials()
	if err == nil && !found {
		err = ErrCredentials
	}
	return c.Endpoint, err
}

// setCredentials gives the endpoint credentials. Other ones end its session, the
// first ones its registration too, which was made over plain CoAP. What its operator
// says of the device follows.
func (e *Endpoint) setCredentials(now time.Time, ev *SetCredentials, fx *Effects) {
	err := e.mayBe(now, ev.Endpoint, ev.Tenant, ev.Until)
	old, found, unread := e.credentials()
	said, unsaid := e.provisioned()
	before, _ := e.identities()
	configuration, unopened := e.configurationWith(said, ev)
	err = errors.Join(err, unread, unsaid, unopened)
	same := err == nil && found && e.sameCredentials(&old, ev)
	ring, tooMany := ringAfter(&old, ev.Beside)
	switch {
	case err != nil:
	case same:
		e.confirmKey(now, ev, fx)
	case tooMany != nil:
		err = tooMany
	case old.Mode != "":
		err = fmt.Errorf("%w with %s", ErrAnnounced, old.Mode)
	case found && !ev.Replace && !ev.Beside:
		err = fmt.Errorf("%w: the endpoint already has different credentials", ErrCredentials)
	case said != nil && said.Device.Mode == provision.NoSec:
		err = fmt.Errorf("%w with NO_SEC", ErrAnnounced)
	case !ev.Consent.Reinstate && e.needsReinstating(ev.Tenant, &old, ev.Key):
		err = ErrSupersededKey
	case !ev.Consent.KeepBootstrapKey && e.keepsKeyForBootstrap(&old, &configuration):
		err = ErrKeptBootstrapKey
	case !found && e.shard.Env.Full(): // a key that is known to others must not stay
		err = ErrFull
	default:
		err = e.vacate(now, ev.Tenant, fx)
	}
	if err == nil && !same {
		if said != nil {
			e.putProvision(now, NewSerial(now, said.Serial, e.shard.Env.Random()), &configuration, fx)
		}
		ring.IsFromEdit = false
		e.prove(now, ev, &old, ring, fx)
	}
	replyIdentities(ev.Reply, before, err, fx)
}

// configurationWith returns the device configuration with the credentials of ev. It is zero if said is nil.
func (e *Endpoint) configurationWith(said *Provision, ev *SetCredentials) (provision.Device, error) {
	if said == nil {
		return provision.Device{}, nil
	}
	d, err := said.Open(e.shard.Env.Seal, wire.EndpointKey(e.id))
	if err != nil {
		return d, err
	}
	if d.Mode != provision.PSKGenerated || ev.Identity != d.Endpoint {
		d.Mode, d.PSKID = provision.PSK, ev.Identity
	}
	d.PSKKey = provision.NewKey(ev.Key)
	return d, nil
}

// replyIdentities answers with identities after the commit.
func replyIdentities(reply func([]string, error), before []string, err error, fx *Effects) {
	replyError(func(err error) { reply(before, err) }, err, fx)
}

func (e *Endpoint) sameCredentials(old *Credentials, ev *SetCredentials) bool {
	return old.Mode == "" && old.Endpoint == ev.Endpoint && old.Identity == ev.Identity &&
		old.HasKey(e.shard.Env.Seal, wire.EndpointKey(e.id), ev.Key)
}

// prove writes credentials in the place of old ones, zero for none.
func (e *Endpoint) prove(now time.Time, ev *SetCredentials, old *Credentials, ring keyring.Ring, fx *Effects) {
	key := wire.EndpointKey(e.id)
	c := Credentials{
		Endpoint: ev.Endpoint, Identity: ev.Identity, Tenant: ev.Tenant, Changed: now,
		Key:    e.shard.Env.Seal.Seal(nil, ev.Key, nodeenv.SealPlace(wire.ClassCredentials, key)),
		Serial: nextSerial(now, old.Serial),
	}
	isFromDeletion := e.revivesDeletedServerKey(ev.Tenant, old, ev.Key)
	if !ring.IsZero() || isFromDeletion {
		configuration, _ := e.provisioned() // the caller has read it
		describeBootstrap(&ring, configuration)
		if ring.Server.Progress != keyring.Waiting { // the server has not generated the key
			hasOnlyNewIdentity := old.HasKey(e.shard.Env.Seal, key, ev.Key)
			ring.Server.NoteSupplied(hasOnlyNewIdentity || isFromDeletion || e.isSuperseded(*old, ev.Key))
		}
		c.ring = old.ring
		c.setRing(ring)
	}
	e.installCredentials(now, &c, fx)
}

func (e *Endpoint) putCredentials(c *Credentials, fx *Effects) {
	fx.Batch.Put(wire.ClassCredentials, wire.EndpointKey(e.id), c.Append(nil))
	e.proof = c
}

// dropCredentials takes the credentials away: what was proven by them ends.
func (e *Endpoint) dropCredentials(now time.Time, ev *DropCredentials, fx *Effects) {
	c, found, err := e.credentials()
	said, unread := e.provisioned()
	before, _ := e.identities()
	switch err = errors.Join(err, unread); {
	case err != nil:
	case !found:
		err = ErrNotFound
	case said != nil: // it would be served without any
		err = fmt.Errorf("%w with %s", ErrAnnounced, said.Device.Mode)
	default:
		deletion := e.planDeletion()
		e.withdraw(now, &c, fx)
		e.storeDeletion(deletion, fx)
	}
	replyIdentities(ev.Reply, before, err, fx)
}

// withdraw takes credentials away, and what was proven by them.
func (e *Endpoint) withdraw(now time.Time, c *Credentials, fx *Effects) {
	key := wire.EndpointKey(e.id)
	e.owned(c.Tenant, wire.ClassCredentials, uint64(e.id), false, fx)
	e.conn().Close(now, "the device's credentials were deleted", fx)
	fx.Batch.Delete(wire.ClassCredentials, key)
	e.proof = nil
	if !e.known {
		e.deleteHandshakes(fx)
		e.shard.writeDiary(e.id, nil, fx)
		fx.Batch.Delete(wire.ClassContact, key)
		*e = *New(e.shard, e.id)
		return
	}
	if e.at.Registered {
		e.unregister(now, changelog.Deregistered, "the device's credentials were deleted", fx)
	}
	e.at.Secured, e.at.KeyPair, e.saveContact = false, 0, true
}
