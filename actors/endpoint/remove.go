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
	"dormouse/internal/domain/records"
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

func (ev *Remove) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.wrote = false // the event is exclusive, so all earlier writes are committed
	e.remove(now, ev, fx)
}
func (ev *Remove) refuse(err error) { ev.Reply(nil, err) }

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
		mark := history.Mark{Last: now.UnixMilli()} // this spares the recorder the search for the newest measurement
		_, err = e.writeAlso(now, e.reg().Tenant, mark, ev.Also, &also)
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
	c := records.Delete
	if cause == dropped.NameTaken {
		c = records.Takeover
	}
	if err := runSteps(e, c, deletionSteps, &wiping{now, cause, also}, fx); err != nil {
		return err
	}
	if err := e.dropRecords(c, &fx.Batch); err != nil {
		return err
	}
	e.forgetTraffic()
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

// wiping holds the arguments of wipe.
type wiping struct {
	now   time.Time
	cause dropped.Cause
	also  *wire.Batch
}

// deletionSteps end what a device is doing, and delete the records that generic code cannot delete.
var deletionSteps = []step[*wiping]{
	{"reports of dropped work", func(e *Endpoint, w *wiping, _ *Effects) error { return noteLeaving(e, w.now, w.cause, w.also) }},
	{"operations", func(e *Endpoint, _ *wiping, fx *Effects) error { return e.deleteOperations(fx) }},
	{"gateways", func(e *Endpoint, w *wiping, fx *Effects) error {
		err := e.gateway().Delete(w.now, fx)
		if err == nil && e.at.Gateway != 0 { // its gateway must not go on with its request
			e.stop(w.now, agenda.Withdrawn)
		}
		return err
	}},
	{"campaigns", func(e *Endpoint, w *wiping, fx *Effects) error {
		e.campaigns().LeaveTenant(w.now, campaign.Deleted, fx)
		return nil
	}},
	{"", func(e *Endpoint, w *wiping, fx *Effects) error {
		if e.at.Missing { // nobody would clear the alarm later
			e.recordAlarm(w.now, UnavailabilityAlarm, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
		}
		return nil
	}},
	{"profiles", func(e *Endpoint, w *wiping, fx *Effects) error {
		e.profile().drop(w.now, fx)
		return nil
	}},
	{"sessions", func(e *Endpoint, w *wiping, fx *Effects) error {
		e.conn().Close(w.now, "the device was removed", fx)
		if path := e.at.Path; e.at.Signposted || path.Peer.IsValid() && !path.Secure() && !path.IsStream() {
			fx.Signposts = append(fx.Signposts, Signpost{Sign: wire.AddressSign(path.Peer), Clear: true})
		}
		return nil
	}},
	{"diaries", func(e *Endpoint, _ *wiping, fx *Effects) error {
		e.shard.writeDiary(e.id, nil, fx)
		return nil
	}},
	{"records by tenant", func(e *Endpoint, _ *wiping, fx *Effects) error {
		e.owned(e.reg().Tenant, wire.ClassObject, uint64(e.id), false, fx)
		e.owned(e.reg().Tenant, wire.ClassCredentials, uint64(e.id), false, fx)
		return nil
	}},
	{"values for decoders", func(e *Endpoint, _ *wiping, fx *Effects) error { return e.dropDecoding(&fx.Batch, fx) }},
	{"firmware", func(e *Endpoint, _ *wiping, fx *Effects) error {
		e.firmware().DropJob(fx)
		return nil
	}},
}

// dropDecoding deletes the device's values that wait for decoders, its dead letters, and what is kept of decoded ones.
func (e *Endpoint) dropDecoding(b *wire.Batch, fx *Effects) error {
	some, err := e.shard.Decoding().Drop(e.id.Object(), b)
	if some {
		fx.Replies = append(fx.Replies, e.shard.ForgetLost)
	}
	return errors.Join(err, e.dropPayloads(b))
}

// deleteOperations deletes all operations of the device, ended or not.
func (e *Endpoint) deleteOperations(fx *Effects) error {
	list, err := e.allOperations()
	if err != nil {
		return err
	}
	if len(list) > 0 || e.wrote {
		operations.DeleteAll(&fx.Batch, e.reg().Tenant, list)
		for _, class := range []wire.Class{wire.ClassActive, wire.ClassByDevice} {
			if err := e.dropPrefix(class, wire.EndpointKey(e.id), &fx.Batch); err != nil {
				return err
			}
		}
	}
	e.queue, e.queued, e.at.Active = nil, true, 0 // the end of the session puts none back
	return nil
}
