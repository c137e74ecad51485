package backup

import (
	"encoding/binary"
	"math/rand/v2"

	"dormouse/actors/claim"
	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/domain/handshakes"
	"dormouse/node/internal/dataout/realtime"
	"dormouse/node/internal/dataout/reports"
	"dormouse/node/internal/dataout/subscriptions"
	"dormouse/node/peers"
)

// adjustment is a fix-up that is applied, while a backup is restored, to every record of one class (record
// type).
type adjustment struct {
	class wire.Class
	apply func(r *restore, shard ids.Shard, key, value []byte) error
}

// adjustments lists the fix-ups that are applied, in this order, to each shard after it has been copied into the new
// store. The system group is restored first. Its fix-ups must be deterministic and independent of the time, because in
// a restore onto several nodes, each node applies them and all must get the same result.
var adjustments = []adjustment{
	{wire.ClassMeta, (*restore).forgetNodes},
	{wire.ClassDefinition, (*restore).noteActionResources},
	{wire.ClassActive, (*restore).adjustOperation},
	{wire.ClassJob, (*restore).adjustConnectorJob},
	{wire.ClassBulk, (*restore).adjustBulkOperation},
	{wire.ClassDefinition, (*restore).pauseSubscription},
	{wire.ClassDefinition, (*restore).pauseReport},
	{wire.ClassRealtime, (*restore).adjustRealtimeSession},
	{wire.ClassFirmware, (*restore).adjustFirmwareJob},
	drop(wire.ClassSideSessions), // download sessions, whose sequence numbers have been used since the backup
	drop(wire.ClassResumption),   // resumable sessions, which may have been revoked since the backup
	{wire.ClassAddress, (*restore).adjustAddress},
	{wire.ClassContact, (*restore).adjustContact},
	{wire.ClassBootstrap, (*restore).dropBootstrapSession},
	{wire.ClassReader, (*restore).announceGap},
}

// finalAdjustments lists the fix-ups that access the records of other shards, and therefore run only after all shards
// have been copied. In a restore onto several nodes, they are also applied to the shards that other nodes restore.
var finalAdjustments = []adjustment{
	{wire.ClassCredentials, (*restore).credentials},
	{wire.ClassProvision, (*restore).provision},
}

// rebuiltClass is the class of the records that map DTLS Connection IDs to devices. A restore does not copy them from
// the backup. continueSession recreates them for the sessions that remain usable.
const rebuiltClass = wire.ClassCID

// drop returns an adjustment that deletes all restored records of a class.
func drop(class wire.Class) adjustment {
	return adjustment{class, func(r *restore, shard ids.Shard, key, _ []byte) error {
		r.batch(shard).Delete(class, key)
		return nil
	}}
}

// announceGap updates the restored read position of a consumer of the change log, such as a subscription, so
// that the consumer is first told that it has missed changes. It has missed them because a backup does not
// contain the change log's entries.
func (r *restore) announceGap(shard ids.Shard, key, value []byte) error {
	p, err := changelog.ParsePlace(key, value)
	if err == nil && !r.keepsChanges {
		p.Restore(r.batch(shard), r.Now, r.backup.Time)
	}
	return err
}

// forgetNodes deletes a restored metadata record if it describes the old cluster's members or topology. A restore onto
// several nodes keeps each member's record but marks it as removed, so that a new node with the same name can take over
// sending to the old node's devices.
func (r *restore) forgetNodes(shard ids.Shard, key, value []byte) error {
	if shard != ids.System || !peers.IsMembership(key) {
		return nil
	}
	r.batch(shard).Delete(wire.ClassMeta, key)
	if !r.IsPartial() {
		return nil
	}
	removed, err := peers.MarkRemoved(key, value)
	if removed != nil {
		r.batch(shard).Put(wire.ClassMeta, key, removed)
	}
	return err
}

// pauseSubscription pauses a restored data forwarding subscription, so that a copy of a cluster does
// not publish to the same targets as the original.
func (r *restore) pauseSubscription(shard ids.Shard, key, value []byte) error {
	paused, err := subscriptions.PauseRestored(key, value)
	if paused != nil && err == nil {
		r.batch(shard).Put(wire.ClassDefinition, key, paused)
		r.counts.SubscriptionsPaused++
	}
	return err
}

// pauseReport pauses a restored report, so that a copy of a cluster sends no emails to the recipients of the
// original.
func (r *restore) pauseReport(shard ids.Shard, key, value []byte) error {
	paused, err := reports.PauseRestored(key, value)
	if paused != nil && err == nil {
		r.batch(shard).Put(wire.ClassDefinition, key, paused)
		r.counts.ReportsPaused++
	}
	return err
}

// adjustRealtimeSession keeps a restored real-time session available to its client, regardless of the
// backup's age. It deletes the session if it had already expired at the time of the backup.
func (r *restore) adjustRealtimeSession(shard ids.Shard, key, value []byte) error {
	if kept := realtime.RestoreSession(value, r.backup.Time, r.Now); kept != nil {
		r.batch(shard).Put(wire.ClassRealtime, key, kept)
	} else {
		r.batch(shard).Delete(wire.ClassRealtime, key)
	}
	return nil
}

// adjustAddress deletes the routing entry of an unencrypted device's address if the option DropAddresses is set. A Send
// from that address then gets 4.04 (Not Found), which makes its sender register again.
func (r *restore) adjustAddress(shard ids.Shard, key, _ []byte) error {
	if r.DropAddresses {
		r.batch(shard).Delete(wire.ClassAddress, key)
	}
	return nil
}

// adjustContact adjusts a device's restored contact record, which holds its connection state, so that the device
// can keep communicating with the new cluster. It updates the route for responses, the CoAP message ID, the
// DTLS session and the flags that indicate pending work.
func (r *restore) adjustContact(shard ids.Shard, key, value []byte) error {
	var c endpoint.Contact
	if err := c.Parse(value); err != nil {
		return err
	}
	c.Path.Port = 0
	if !r.IsPartial() || c.Path.IsStream() {
		c.Path.Node = 0 // the old node has no successor, so the shard's leader sends from its own socket
	}
	// Skip ahead, because the device would treat message IDs that were used after the backup as
	// duplicates.
	c.MessageID += 1<<14 + rand.N[uint16](1<<15)
	if r.DropAddresses && c.Signposted {
		c.Signposted = false
		c.Displaced = true
	}
	if c.Path.IsStream() && !c.Secured { // the TCP connection is gone
		c.Displaced = true
	}
	if c.Active > 0 {
		c.Active = 0
		count := func(_, _ []byte) bool { c.Active++; return true }
		if err := r.store.Scan(shard, wire.ClassActive, key, wire.PrefixEnd(key), false, count); err != nil {
			return err
		}
	}
	if c.Updating { // adjustFirmwareJob may have deleted the job
		var err error
		if _, c.Updating, err = r.store.Get(shard, wire.ClassFirmware, key, nil); err != nil {
			return err
		}
	}
	if r.backup.Level >= format.Fifth {
		c.DoubtObservations(r.Now)
	}
	if err := c.LoadSecret(r.store, shard, key); err != nil {
		return err
	}
	if c.Session != nil {
		if err := r.adjustSession(shard, key, &c); err != nil {
			return err
		}
	}
	id := ids.Endpoint(binary.BigEndian.Uint64(key))
	if err := endpoint.RestoreGateway(r.store, shard, id, &c, r.batch(shard)); err != nil {
		return err
	}
	if err := endpoint.RestoreVersions(r.store, shard, id, &c, r.endedUpdates[id], r.backup.Level, r.Now, r.batch(shard)); err != nil {
		return err
	}
	if c.Campaigns && r.backup.Level >= format.Fifth && !r.RerunOperations {
		if err := endpoint.RestoreCampaigns(r.store, shard, id, r.batch(shard)); err != nil {
			return err
		}
	}
	if c.Campaigns { // wake the endpoint to report the restore's changes, even if the device is asleep
		c.Timer = r.Now.UnixMilli()
		r.batch(shard).Put(wire.ClassTimer, wire.TimerKey(r.Now, id), nil)
	}
	r.batch(shard).Put(wire.ClassContact, key, c.Append(nil))
	return nil
}

// adjustSession makes a device's restored DTLS session usable by skipping all sequence numbers that the old cluster
// may have used after the backup. It drops the session instead if that is impossible, or if the option
// DropSessions is set.
func (r *restore) adjustSession(shard ids.Shard, key []byte, c *endpoint.Contact) error {
	s, continues := r.continueSession(key, c)
	if !continues { // the device must make a new handshake
		if c.SecretApart {
			r.batch(shard).Delete(wire.ClassSecret, key)
		}
		c.Session = nil
		c.Secret = nil
		c.SecretApart = false
		c.Unproven = false
		c.Asleep = true
		r.counts.SessionsDropped++
		return r.rememberProof(shard, key, s)
	}
	c.Session = s.AppendState(nil)
	r.counts.Sessions++
	return nil
}

// continueSession decodes the DTLS session in the contact record c, and reports whether it can still be used after the
// restore. If so, it advances the session past the sequence numbers that the old cluster may have used. It also writes
// the routing entry for the session's Connection ID if that entry's shard is restored here. The backup may lack the
// entry, because its shard may have been copied earlier.
func (r *restore) continueSession(key []byte, c *endpoint.Contact) (s *session.Session, continues bool) {
	s, err := r.openSession(key, c)
	if err != nil || r.DropSessions || s.IsTLS() || !s.SkipAhead(r.Now) {
		return s, false
	}
	if s.HasLocal && r.holds(s.Local.Shard()) {
		r.batch(s.Local.Shard()).Put(wire.ClassCID, s.Local[:], key)
	}
	return s, true
}

// rememberProof saves the proof of identity of the discarded DTLS session s in the device's handshake history, so that
// the server keeps monitoring the expiry of the device's certificate. It does nothing if s is nil or has no proof, or
// below format level 5.
func (r *restore) rememberProof(shard ids.Shard, key []byte, s *session.Session) error {
	if s == nil || len(s.Proof) == 0 || r.backup.Level < format.Fifth {
		return nil
	}
	record, _, err := r.store.Get(shard, wire.ClassHandshakes, key, nil)
	if err != nil {
		return err
	}
	history, _ := handshakes.Parse(record) // a missing or malformed record gives an empty history
	if history.SetProof(s.Proof) {
		history.Write(r.batch(shard), key)
	}
	return nil
}

// openSession decrypts and parses the DTLS session that is stored in c, a device's record of its connection
// state.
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

// dropBootstrapSession removes the DTLS session from a restored bootstrap record. A bootstrap takes only seconds,
// so the session ended long ago.
func (r *restore) dropBootstrapSession(shard ids.Shard, key, value []byte) error {
	value, changed, err := client.WithoutSession(value)
	if changed {
		r.batch(shard).Put(wire.ClassBootstrap, key, value)
	}
	return err
}

func (r *restore) credentials(shard ids.Shard, key, value []byte) error {
	c, err := endpoint.ParseCredentials(value)
	if err != nil {
		return err
	}
	hasChanged := c.Restored()
	if hasChanged && r.holds(shard) {
		r.batch(shard).Put(wire.ClassCredentials, key, c.Append(nil))
	}
	return r.addMissingClaims(c.Endpoint, c.Identities())
}

func (r *restore) provision(_ ids.Shard, _, value []byte) error {
	p, err := endpoint.ParseProvision(value)
	if err != nil {
		return err
	}
	return r.addMissingClaims(p.Device.Endpoint, endpoint.Identities(&p.Device))
}

// addMissingClaims makes sure that the restored data has a claim record, which maps a PSK identity to its device, for
// each of the named device's identities. Shards are backed up at slightly different moments, so a backup can
// contain a newly added device without its claim records. A DTLS handshake could then not find the device's
// key.
func (r *restore) addMissingClaims(name string, identities []string) error {
	for _, identity := range identities {
		hash := r.store.Key().Identity([]byte(identity))
		shard := r.store.Shards().OfIdentity(hash)
		key := wire.ClaimKey(hash)
		if !r.holds(shard) {
			continue
		}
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
