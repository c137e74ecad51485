package backup

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"dormouse/actors/claim"
	"dormouse/actors/client"
	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/bulkops"
	"dormouse/node/internal/dataout/realtime"
	"dormouse/node/internal/dataout/subscriptions"
	"dormouse/node/peers"
)

// adjustment changes the restored records of one class.
type adjustment struct {
	class wire.Class
	apply func(r *restore, shard ids.Shard, key, value []byte) error
}

// adjustments run in this order, each over all shards. Other classes stay as they were.
var adjustments = []adjustment{
	{wire.ClassMeta, (*restore).forgetNodes},
	{wire.ClassActive, (*restore).operation},
	{wire.ClassBulk, (*restore).bulkOperation},
	{wire.ClassDefinition, (*restore).pauseSubscription},
	{wire.ClassRealtime, (*restore).realtimeSession},
	{wire.ClassFirmware, (*restore).firmwareJob},
	drop(wire.ClassSideSessions), // of downloads: their sequence numbers were used since
	drop(wire.ClassCID),          // contact sets the signposts of the sessions that go on
	{wire.ClassContact, (*restore).contact},
	{wire.ClassBootstrap, (*restore).bootstrap},
	{wire.ClassCredentials, (*restore).credentials},
	{wire.ClassProvision, (*restore).provision},
	{wire.ClassReader, (*restore).announceGap},
}

// drop removes all records of a class.
func drop(class wire.Class) adjustment {
	return adjustment{class, func(r *restore, shard ids.Shard, key, _ []byte) error {
		r.batch(shard).Delete(class, key)
		return nil
	}}
}

// announceGap begins the log of changes of a reader with a gap: the backup has none of its rows.
func (r *restore) announceGap(shard ids.Shard, key, value []byte) error {
	p, err := changelog.ParsePlace(key, value)
	if err == nil {
		p.Restore(r.batch(shard), r.Now, r.backup.Time)
	}
	return err
}

// forgetNodes removes the old cluster's members and topology.
func (r *restore) forgetNodes(shard ids.Shard, key, _ []byte) error {
	if shard == ids.System && peers.IsMembership(key) {
		r.batch(shard).Delete(wire.ClassMeta, key)
	}
	return nil
}

// operation fails a queued operation that must not run twice: the old cluster may have
// delivered it after the backup.
func (r *restore) operation(shard ids.Shard, key, _ []byte) error {
	id := key[len(key)/2:] // behind the endpoint
	raw, found, err := r.store.Get(shard, wire.ClassOperation, id, nil)
	if err != nil || !found {
		return err
	}
	op, err := operations.Parse(raw)
	if err != nil {
		return err
	}
	// Without a contact it is no LwM2M device, and its agent decides.
	_, ours, err := r.store.Get(shard, wire.ClassContact, wire.EndpointKey(op.Endpoint), nil)
	if !ours || r.RerunOperations || op.Retry || repeatable(op.Text, op.Line) {
		r.counts.Operations++
		return err
	}
	op.Status, op.Updated, op.Failure = operations.Failed, r.Now, r.mayHaveRun()
	operations.Save(r.batch(shard), op)
	r.counts.OperationsFailed++
	return nil
}

func (r *restore) mayHaveRun() string {
	return fmt.Sprintf("outcome unknown: the server was restored from its backup of %s, and the command may have run since",
		r.backup.Time.Format(time.RFC3339))
}

// bulkOperation stops a bulk operation that would send such a command to devices again.
func (r *restore) bulkOperation(shard ids.Shard, key, value []byte) error {
	stopped, err := bulkops.StopRestored(key, value, r.Now, r.mayHaveRun(), func(prototype json.RawMessage) bool {
		var op struct {
			Retry   bool
			Command struct{ Text string } `json:"c8y_Command"`
		}
		_ = json.Unmarshal(prototype, &op) // what cannot be read is not repeated
		lines, _ := command.Parse(op.Command.Text)
		rollout := slices.ContainsFunc(lines, func(l command.Line) bool { return l.Firmware != nil })
		return r.RerunOperations || op.Retry || op.Command.Text != "" && !rollout && repeatable(op.Command.Text, 0)
	})
	if stopped != nil {
		r.batch(shard).Put(wire.ClassBulk, key, stopped)
		if bulkops.IsCampaign(stopped) {
			r.counts.CampaignsPaused++
		} else {
			r.counts.BulkStopped++
		}
	}
	return err
}

// pauseSubscription keeps a copy of a cluster from publishing to the targets of the original.
func (r *restore) pauseSubscription(shard ids.Shard, key, value []byte) error {
	paused, err := subscriptions.PauseRestored(key, value)
	if paused != nil && err == nil {
		r.batch(shard).Put(wire.ClassDefinition, key, paused)
		r.counts.SubscriptionsPaused++
	}
	return err
}

// realtimeSession keeps a session for its client, however old the backup is.
func (r *restore) realtimeSession(shard ids.Shard, key, value []byte) error {
	if kept := realtime.RestoreSession(value, r.backup.Time, r.Now); kept != nil {
		r.batch(shard).Put(wire.ClassRealtime, key, kept)
	} else {
		r.batch(shard).Delete(wire.ClassRealtime, key)
	}
	return nil
}

// firmwareJob tells an update that the old cluster may have pushed blocks after the backup.
func (r *restore) firmwareJob(shard ids.Shard, key, value []byte) error {
	j, err := firmware.Parse(value)
	if err != nil {
		return err
	}
	j.Handle(r.Now, nil, firmware.Restored{})
	r.batch(shard).Put(wire.ClassFirmware, key, j.Append(nil))
	return nil
}

// repeatable reports that the lines of a command, behind those that are done, may run twice.
func repeatable(text string, done int) bool {
	lines, _ := command.Parse(text) // the endpoint fails what cannot be read
	return !slices.ContainsFunc(lines[min(done, len(lines)):], func(l command.Line) bool { return !l.Idempotent() })
}

// contact lets a device go on with the new cluster.
func (r *restore) contact(shard ids.Shard, key, value []byte) error {
	var c endpoint.Contact
	if err := c.Parse(value); err != nil {
		return err
	}
	c.Path.Node, c.Path.Port = 0, 0 // that node is gone: the owner sends from its own socket
	// The device would take the message IDs that followed the backup for duplicates.
	c.MessageID += 1<<14 + rand.N[uint16](1<<15)
	if c.Active > 0 {
		c.Active = 0
		count := func(_, _ []byte) bool { c.Active++; return true }
		if err := r.store.Scan(shard, wire.ClassActive, key, wire.PrefixEnd(key), false, count); err != nil {
			return err
		}
	}
	if c.Session != nil {
		r.session(key, &c)
	}
	id := ids.Endpoint(binary.BigEndian.Uint64(key))
	if err := endpoint.RestoreGateway(r.store, shard, id, &c, r.batch(shard)); err != nil {
		return err
	}
	if c.Campaigns { // its endpoint reports what the restore has done, also while the device sleeps
		c.Timer = r.Now.UnixMilli()
		r.batch(shard).Put(wire.ClassTimer, wire.TimerKey(r.Now, id), nil)
	}
	r.batch(shard).Put(wire.ClassContact, key, c.Append(nil))
	return nil
}

// session moves a DTLS session past all sequence numbers that it may have used, or drops it.
// It sets the signpost of the Connection ID, whose shard may be of an earlier moment.
func (r *restore) session(key []byte, c *endpoint.Contact) {
	s, err := r.openSession(key, c)
	if err != nil || r.DropSessions || !s.SkipAhead(r.Now) { // a handshake replaces it
		c.Session, c.Secret, c.Unproven, c.Asleep = nil, nil, false, true
		r.counts.SessionsDropped++
		return
	}
	c.Session = s.AppendState(nil)
	if s.HasLocal {
		r.batch(s.Local.Shard()).Put(wire.ClassCID, s.Local[:], key)
	}
	r.counts.Sessions++
}

func (r *restore) openSession(key []byte, c *endpoint.Contact) (*session.Session, error) {
	secret, err := r.Ring.Open(nil, c.Secret, endpoint.SealPlace(wire.ClassContact, key))
	if err != nil {
		return nil, err
	}
	s, err := session.ParseSecret(secret)
	if err != nil {
		return nil, err
	}
	return s, s.ParseState(c.Session)
}

// bootstrap drops the DTLS session of a bootstrap. It lasts for seconds, so it is long over.
func (r *restore) bootstrap(shard ids.Shard, key, value []byte) error {
	value, changed, err := client.WithoutSession(value)
	if changed {
		r.batch(shard).Put(wire.ClassBootstrap, key, value)
	}
	return err
}

func (r *restore) credentials(_ ids.Shard, _, value []byte) error {
	c, err := endpoint.ParseCredentials(value)
	if err != nil {
		return err
	}
	return r.claim(c.Endpoint, c.Identities())
}

func (r *restore) provision(_ ids.Shard, _, value []byte) error {
	p, err := endpoint.ParseProvision(value)
	if err != nil {
		return err
	}
	return r.claim(p.Device.Endpoint, endpoint.Identities(&p.Device))
}

// claim adds the claims that an endpoint lacks. A device that was registered between the
// moments of two shards would else have a key that no handshake finds.
func (r *restore) claim(name string, identities []string) error {
	for _, identity := range identities {
		hash := r.store.Key().Identity([]byte(identity))
		shard, key := r.store.Shards().OfIdentity(hash), wire.ClaimKey(hash)
		_, found, err := r.store.Get(shard, wire.ClassClaim, key, nil)
		if err != nil {
			return err
		}
		if !found {
			r.batch(shard).Put(wire.ClassClaim, key, (&claim.Claim{Identity: identity, Endpoint: name}).Append(nil))
		}
	}
	return nil
}
