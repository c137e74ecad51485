package backup

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"dormouse/actors/changelog"
	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/actors/session"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/domain/traffic"
	"dormouse/node/core/system"
	"dormouse/node/ops/peers"
	"dormouse/node/service/dataout/streams"
	"dormouse/persistence/archive"
)

// A change is a function that a restore applies to a stored record, for example to pause a subscription.
type change = func(r *restore, shard ids.Shard, key, value []byte) error

// adjustment is a change of every record of a class.
type adjustment struct {
	class wire.Class
	apply change
}

// hook is a change of every record of the rows that name it in package records.
type hook struct {
	name  string
	apply change
}

// hooks lists the changes that a restore makes, in this order, to each shard after copying it.
//
// Changes to the system shard, which is restored first, must not depend on time or randomness. Several nodes may each
// restore that shard, and their copies must be identical.
var hooks = []hook{
	{"members", (*restore).forgetNode},
	{"lost period", (*restore).markLostPeriod},
	{"tokens", (*restore).endToken},
	{"definitions", (*restore).endRecoveryCodes},
	{"operations", (*restore).adjustOperation},
	{"imports", (*restore).adjustConnectorJob},
	{"bulk operations", (*restore).adjustBulkOperation},
	{"definitions", (*restore).pauseDefinition},
	{"waking", (*restore).endWakeRequest},
	{"realtime sessions", (*restore).adjustRealtimeSession},
	{"firmware", (*restore).adjustFirmwareJob},
	{"contacts", (*restore).adjustContact},
	{"bootstraps", (*restore).dropBootstrapSession},
	{"configurations", (*restore).closePlainBootstrap},
	{"log of changes", (*restore).announceGap},
	{"keys", (*restore).discardLostKeys},
	{"configurations", (*restore).discardLostKeys},
}

// finalHooks lists the changes that a restore makes only after all shards have been copied, because they access
// more than one shard. In a restore onto several nodes, every node runs them over all shards.
var finalHooks = []hook{
	{"keys", (*restore).credentials},
	{"configurations", (*restore).provision},
}

// rebuiltClass is the type of the records that map DTLS Connection IDs to devices. A restore rebuilds these records
// from the sessions that remain usable, instead of copying them.
const rebuiltClass = wire.ClassCID

// Hooks returns the hooks that a restore provides.
func Hooks() (all []records.Hook) {
	for _, h := range slices.Concat(hooks, finalHooks) {
		all = append(all, records.Hook{Name: h.name, In: []records.LifeCycle{records.Restore}})
	}
	return all
}

func (r *restore) runHook(ctx context.Context, shard archive.Shard, h hook) error {
	for row := range r.Records.Hooked(records.Restore, h.name) {
		if err := r.adjustRow(ctx, shard, row, h.apply); err != nil {
			return err
		}
	}
	return nil
}

// dropRecords deletes a shard's records of each row that leaves its Drop to generic code.
func (r *restore) dropRecords(ctx context.Context, shard archive.Shard) error {
	for row := range r.Records.Generic(records.Restore, records.Drop) {
		err := r.adjustRow(ctx, shard, row, func(r *restore, shard ids.Shard, key, _ []byte) error {
			r.batch(shard).Delete(row.Class, key)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// adjustRow applies a change to each of a shard's records that belongs to a row.
func (r *restore) adjustRow(ctx context.Context, shard archive.Shard, row *records.Row, apply change) error {
	if row.InSystem != (shard.ID == ids.System) {
		return nil
	}
	return r.adjust(ctx, shard, adjustment{row.Class, func(r *restore, shard ids.Shard, key, value []byte) error {
		if row.Kind != "" && r.Records.Find(row.Class, key) != row {
			return nil
		}
		return apply(r, shard, key, value)
	}})
}

// announceGap marks a restored consumer of the change log, such as a subscription, as having missed entries. This is
// necessary because backups do not include the change log.
func (r *restore) announceGap(shard ids.Shard, key, value []byte) error {
	p, err := changelog.ParsePlace(key, value)
	if err == nil && !r.keepsChanges {
		p.Restore(r.batch(shard), r.Now, r.backup.Time)
	}
	return err
}

// forgetNode deletes the record of one of the old cluster's members. A restore onto several nodes marks the member as
// removed instead.
func (r *restore) forgetNode(shard ids.Shard, key, value []byte) error {
	r.batch(shard).Delete(wire.ClassMeta, key)
	if !r.IsPartial() {
		return nil
	}
	// Keeping the record lets a new node with the same name take over sending to the old node's devices.
	removed, err := peers.MarkRemoved(key, value)
	if removed != nil {
		r.batch(shard).Put(wire.ClassMeta, key, removed)
	}
	return err
}

// pauseDefinition pauses a restored definition, such as a subscription or a schedule, if its kind declares that.
func (r *restore) pauseDefinition(shard ids.Shard, key, value []byte) error {
	paused, counter, err := system.PauseRestored(key, value)
	if paused == nil || err != nil {
		return err
	}
	r.batch(shard).Put(wire.ClassDefinition, key, paused)
	if r.counts.DefinitionsPaused == nil {
		r.counts.DefinitionsPaused = map[string]int{}
	}
	r.counts.DefinitionsPaused[counter]++
	return nil
}

// adjustRealtimeSession keeps a restored real-time session available to its client, regardless of the
// backup's age. It deletes the session if it had already expired at the time of the backup.
func (r *restore) adjustRealtimeSession(shard ids.Shard, key, value []byte) error {
	if kept := streams.RestoreSession(value, r.backup.Time, r.Now); kept != nil {
		r.batch(shard).Put(wire.ClassRealtime, key, kept)
	} else {
		r.batch(shard).Delete(wire.ClassRealtime, key)
	}
	return nil
}

// adjustContact updates a device's restored connection state so that the device can keep communicating with the new
// cluster. For example, it skips the CoAP message IDs and DTLS sequence numbers that may have been used since the
// backup.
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
	if c.Signposted { // no request leaves until the device's next Register or Update has shown its address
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
	c.DoubtObservations(r.Now)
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
	if err := endpoint.RestoreVersions(r.store, shard, id, &c, r.endedUpdates[id], r.level(), r.Now, r.batch(shard)); err != nil {
		return err
	}
	if c.Campaigns && !r.RerunOperations {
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

// continueSession decodes a device's stored DTLS session, and reports whether it is still usable after the restore. A
// usable session is advanced past the sequence numbers that the old cluster may have used. Its Connection ID is also
// mapped to the device again.
func (r *restore) continueSession(key []byte, c *endpoint.Contact) (s *session.Session, continues bool) {
	s, err := r.openSession(key, c)
	if err != nil || r.DropSessions || s.IsTLS() || !s.SkipAhead(r.Now) {
		return s, false
	}
	// The backup may lack the routing entry, because its shard may have been copied earlier. The node that restores
	// that shard writes it.
	if s.HasLocal && r.holds(s.Local.Shard()) {
		r.batch(s.Local.Shard()).Put(wire.ClassCID, s.Local[:], key)
	}
	return s, true
}

// rememberProof copies the details of how a device authenticated from a discarded DTLS session to the device's
// handshake history. This lets the server keep monitoring the expiry of the device's certificate. It does nothing if s
// is nil.
func (r *restore) rememberProof(shard ids.Shard, key []byte, s *session.Session) error {
	if s == nil || len(s.Proof) == 0 {
		return nil
	}
	record, _, err := r.store.Get(shard, wire.ClassHandshakes, key, nil)
	if err != nil {
		return err
	}
	history, _ := traffic.ParseHandshakeHistory(record) // a missing or malformed record gives an empty history
	if history.SetProof(s.Proof) {
		history.Write(r.batch(shard), key)
	}
	return nil
}

// openSession decrypts and parses the DTLS session in a device's stored connection state.
func (r *restore) openSession(key []byte, c *endpoint.Contact) (*session.Session, error) {
	secret, err := r.Ring.Open(nil, c.Secret, nodeenv.SealPlace(wire.ClassContact, key))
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

// closePlainBootstrap keeps the unencrypted bootstrap from giving away a key that the device has begun to use after the
// backup.
func (r *restore) closePlainBootstrap(shard ids.Shard, key, value []byte) error {
	if r.keepsKeyUse {
		return nil
	}
	closes, err := endpoint.RestorePlainBootstrap(r.store, shard, key, value, r.Now, r.batch(shard))
	if closes {
		r.counts.PlainBootstrapsClosed++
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

func (r *restore) provision(shard ids.Shard, key, value []byte) error {
	p, err := endpoint.ParseProvision(value)
	if err != nil {
		return err
	}
	hasChanged := p.Restored()
	if hasChanged && r.holds(shard) {
		r.batch(shard).Put(wire.ClassProvision, key, p.Append(nil))
	}
	return r.addMissingClaims(p.Device.Endpoint, endpoint.Identities(&p.Device))
}

// addMissingClaims creates any missing records that map the given PSK identities to the named device. Without them, a
// DTLS handshake could not find the device's key.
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
		// Shards are backed up at slightly different moments, so a backup can contain a new device without its claims.
		if !found {
			r.batch(shard).Put(wire.ClassClaim, key, (&keyring.Claim{Identity: identity, Endpoint: name}).Append(nil))
		}
	}
	return nil
}
