package endpoint

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/campaign"
	"dormouse/actors/changelog"
	"dormouse/actors/desired"
	"dormouse/actors/dropped"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
)

// Remove deletes the device with all its records, its credentials and its session: who
// speaks with its name is a stranger then, and any tenant may register it.
type Remove struct {
	// Reply gets the identities that the endpoint had.
	Reply func(before []string, err error)
	// Also writes into the same batch, with the recorder of the device; it may be nil. Where it
	// fails, the device stays. Measurements, events and alarms are its to delete.
	Also func(now time.Time, r *history.Recorder, b *wire.Batch) error
}

func (ev *Remove) handle(e *Endpoint, now time.Time, fx *Effects) { e.remove(now, ev, fx) }
func (ev *Remove) refuse(err error)                               { ev.Reply(nil, err) }

// The classes that have records of an endpoint under its hash, which is the ID of its
// managed object, too: one record, or many.
var (
	ownClasses  = []wire.Class{wire.ClassRegistration, wire.ClassContact, wire.ClassCredentials, wire.ClassProvision, wire.ClassBootstrap}
	manyClasses = []wire.Class{wire.ClassValue, wire.ClassEvent, wire.ClassRelation, wire.ClassExternal}
)

func (e *Endpoint) remove(now time.Time, ev *Remove, fx *Effects) {
	before, err := e.identities()
	if err == nil && !e.known {
		err = ErrNotFound
	}
	if err == nil {
		err = checkEndDevicesRemoved(e)
	}
	var also wire.Batch
	if err == nil && ev.Also != nil {
		_, err = e.writeAlso(now, e.reg().Tenant, ev.Also, &also)
		if err == nil {
			e.at.Missing, e.reg().Settings.Log = false, provision.LogNone // its end adds no alarm or event
			e.at.Desired = min(e.at.Desired, desired.Drifted)
		}
	}
	if err == nil {
		name := e.reg().Name
		deletion := e.planDeletion(e.openAlarmIDs()...)
		err = e.wipe(now, dropped.Deleted, &also, fx)
		if err == nil {
			e.storeDeletion(deletion, fx)
			fx.AddNotice(Removed, name, "")
		}
	}
	replyIdentities(ev.Reply, before, err, fx)
}

// identities are those that nobody else may have as long as the endpoint has them.
func (e *Endpoint) identities() (list []string, err error) {
	c, found, err := e.credentials()
	if err != nil {
		return nil, err
	}
	if found {
		list = c.Identities()
	}
	said, err := e.provisioned()
	if said != nil {
		for _, identity := range Identities(&said.Device) {
			if !slices.Contains(list, identity) {
				list = append(list, identity)
			}
		}
	}
	return list, err
}

// wipe deletes all that there is of the endpoint. Its timer stays and finds nothing. The
// writes of also follow its own.
func (e *Endpoint) wipe(now time.Time, cause dropped.Cause, also *wire.Batch, fx *Effects) error {
	if err := noteLeaving(e, now, cause, also); err != nil {
		return err
	}
	if err := errors.Join(e.deleteOperations(fx), e.gateway().Delete(now, fx)); err != nil {
		return err
	}
	if e.at.Gateway != 0 { // its gateway must not go on with its request
		e.stop(now, agenda.Withdrawn)
	}
	e.campaigns().LeaveTenant(now, campaign.Deleted, fx)
	if e.at.Missing { // nobody would clear it later
		e.recordAlarm(now, UnavailabilityAlarm, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
	}
	e.profile().drop(now, fx)
	if e.at.Rules {
		fx.Batch.Delete(wire.ClassRuleState, wire.EndpointKey(e.id))
	}
	e.conn().Close(now, "the device was removed", fx)
	e.deleteHandshakes(fx)
	e.deleteInterimGate(fx)
	e.shard.writeDiary(e.id, nil, fx)
	e.forgetTraffic()
	if path := e.at.Path; e.at.Signposted || path.Peer.IsValid() && !path.Secure() && !path.IsStream() {
		fx.Signposts = append(fx.Signposts, Signpost{Sign: wire.AddressSign(e.at.Path.Peer), Clear: true})
	}
	for _, class := range []wire.Class{wire.ClassObject, wire.ClassCredentials} {
		e.owned(e.reg().Tenant, class, uint64(e.id), false, fx)
	}
	key := wire.EndpointKey(e.id)
	for _, class := range ownClasses {
		fx.Batch.Delete(class, key)
	}
	if err := errors.Join(e.dropRecords(&fx.Batch, manyClasses...), e.dropDecoding(&fx.Batch, fx), e.dropFields(&fx.Batch)); err != nil {
		return err
	}
	e.firmware().DropJob(fx)
	e.forgetMessages(fx)
	fx.Batch.Append(also)
	if r := e.reg(); r.Registered {
		r.Registered = false
		e.logStep(now, changelog.Deregistered, "the device was removed", fx)
	}
	logObjectDeleted(e.subject(now), e.reg(), &fx.Batch)
	e.Left()
	*e = *New(e.shard, e.id)
	return nil
}

// dropRecords deletes what lies under the endpoint's hash in classes that have many records.
func (e *Endpoint) dropRecords(b *wire.Batch, classes ...wire.Class) error {
	key := wire.EndpointKey(e.id)
	for _, class := range classes {
		// A range that is deleted costs every later read of the store, so that very many
		// deletions would take ever longer: most devices have nothing there.
		if some, err := e.hasAny(class); err != nil {
			return err
		} else if some {
			b.DeleteRange(class, key, wire.PrefixEnd(key))
		}
	}
	return nil
}

// dropDecoding deletes the device's values that wait for decoders, its dead letters, and what is kept of decoded ones.
func (e *Endpoint) dropDecoding(b *wire.Batch, fx *Effects) error {
	some, err := e.shard.Decoding().Drop(e.id.Object(), b)
	if some {
		fx.Replies = append(fx.Replies, e.shard.ForgetLost)
	}
	return errors.Join(err, e.dropPayloads(b))
}

// hasAny says that there are records of the endpoint in a class, or may be: what it wrote
// since it is in memory need not be committed yet.
func (e *Endpoint) hasAny(class wire.Class) (some bool, err error) {
	if e.wrote {
		return true, nil
	}
	key := wire.EndpointKey(e.id)
	err = e.shard.state().Scan(e.shard.ID, class, key, wire.PrefixEnd(key), false, func(_, _ []byte) bool { some = true; return false })
	return some, err
}

// deleteOperations deletes all operations of the device, ended or not.
func (e *Endpoint) deleteOperations(fx *Effects) error {
	list, err := e.allOperations()
	if err != nil {
		return err
	}
	if len(list) > 0 || e.wrote {
		operations.DeleteAll(&fx.Batch, e.reg().Tenant, e.id, list)
	}
	e.queue, e.queued, e.at.Active = nil, true, 0 // the end of the session puts none back
	return nil
}
