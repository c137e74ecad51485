package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/ops/peers"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// RestoreOptions specify where and how a backup is restored.
type RestoreOptions struct {
	Dir  string // the data directory, which must not contain data yet
	Ring *seal.Ring
	Now  time.Time

	DropSessions    bool // discard DTLS sessions, so that devices make new handshakes
	KeepTokens      bool // keep API tokens valid even if they may have been revoked since the backup
	RerunOperations bool // keep operations queued even if they may have run since the backup

	IgnoreMissingKeys bool // continue without the secrets whose encryption keys are not in Ring

	Records records.Table // says what a restore does with each kind of record

	Part     Part            // the zero value selects the whole backup
	Progress RestoreProgress // may be nil
}

// RestoreProgress is told how many uncompressed bytes of records a restore or a dry run has read.
type RestoreProgress interface{ Update(done, total int64) }

// Restored summarizes a restore: how many DTLS sessions and operations it kept, and how much work it
// dropped, failed, stopped or paused.
type Restored struct {
	Sessions         int `json:"sessions"`
	SessionsDropped  int `json:"sessionsDropped"`
	Operations       int `json:"operations"` // operations that stay queued
	OperationsFailed int `json:"operationsFailed"`
	BulkStopped      int `json:"bulkOperationsStopped"`

	CampaignsPaused int `json:"campaignsPaused,omitempty"`
	// DefinitionsPaused has a count for each system.Pause.Counter, which is a field of its own in JSON.
	DefinitionsPaused map[string]int `json:",embed"`

	TokensEnded               int `json:"tokensEnded,omitempty"` // API tokens, without sessions
	UsersWithoutRecoveryCodes int `json:"usersWithoutRecoveryCodes,omitempty"`

	// PlainBootstrapsClosed counts the devices whose unencrypted bootstrap was still waiting for the first use of the key.
	PlainBootstrapsClosed int `json:"plainBootstrapsClosed,omitempty"`

	// MissingKey is the fingerprint of an encryption key that the backup needs but the key ring lacks.
	// It can be set only with IgnoreMissingKeys.
	MissingKey string `json:"missingSealKey,omitempty"`
	// DevicesWithLostKeys counts the devices whose pre-shared keys were encrypted with a missing key.
	DevicesWithLostKeys int `json:"devicesWithLostKeys,omitempty"`
}

// SealCheckKey is the key of the wire.ClassNode record that lets a node detect that it was started with
// the wrong encryption key (--seal-key).
const SealCheckKey = "seal"

// clockSlack is how far this machine's clock may be behind the time of the backup. It equals the clock
// difference that is tolerated between nodes.
const clockSlack = time.Minute

// checkRestorable checks that a backup can be restored, and returns the backup's decrypted secrets. It fails if
// an encryption key is missing, if this program does not support the backup's format level, or if the
// clock is behind the backup.
func checkRestorable(b *archive.Backup, o RestoreOptions) (archive.Secrets, error) {
	m := *b.Manifest
	if o.IgnoreMissingKeys {
		m.Keys = nil
	}
	secrets, err := m.Unseal(o.Ring)
	switch {
	case err != nil:
	case o.IsPartial() && !o.Part.IsValid():
		err = ErrPart
	case !format.Program().Has(b.Level):
		err = fmt.Errorf("the backup has format level %d, but this release reads only format %v; restore the backup with the release that created it", b.Level, format.Program())
	case o.Now.Add(clockSlack).Before(b.TrustedTime()) && !o.DropSessions:
		err = fmt.Errorf("this machine's clock (%s) is earlier than the time of the backup (%s); correct the clock first, "+
			"because IDs and DTLS sequence numbers are derived from the time; if it is the backup that has a wrong date, add --drop-sessions",
			o.Now.UTC().Format(time.RFC3339), b.Time.Format(time.RFC3339))
	}
	return secrets, err
}

// DryRun verifies that a backup can be restored, by reading and decrypting it without writing anything. It checks the
// whole backup even if o.Part selects only some shards.
func DryRun(ctx context.Context, b *archive.Backup, o RestoreOptions) error {
	if _, err := checkRestorable(b, o); err != nil {
		return err
	}
	_, total := b.Totals()
	count := o.progressCounter(total)
	needed, err := eachChunk(ctx, b, o.Ring, func(_ ids.Shard, records *wire.Batch) error {
		count(records)
		return nil
	})
	if err == nil {
		_, _, err = o.checkKeys(needed)
	}
	return err
}

// eachChunk decrypts each chunk of a backup, and calls f with its shard and records. It returns the fingerprints of all
// encryption keys that the backup needs.
func eachChunk(ctx context.Context, b *archive.Backup, ring *seal.Ring, f func(ids.Shard, *wire.Batch) error) (keySet, error) {
	needed := keySet{}
	needed.add(b.Keys...)
	return needed, b.Each(ctx, ring, b.Shards, func(shard ids.Shard, records *wire.Batch) error {
		// The list of keys in a manifest written by an earlier release may be incomplete.
		needed.addRecords(records)
		return f(shard, records)
	})
}

// progressCounter returns a function that adds a batch's size to a running byte count, and reports that count to
// o.Progress if it is set.
func (o RestoreOptions) progressCounter(total int64) func(*wire.Batch) {
	var done int64
	return func(records *wire.Batch) {
		done += int64(len(records.Bytes()))
		if o.Progress != nil {
			o.Progress.Update(done, total)
		}
	}
}

// Restore writes a backup, or a part of it, into the data directory o.Dir, from which a node can then start a new
// cluster. If the restore fails, the directory is returned to its previous contents.
func Restore(ctx context.Context, b *archive.Backup, o RestoreOptions) (Restored, error) {
	secrets, err := checkRestorable(b, o)
	if err != nil {
		return Restored{}, err
	}
	target, err := claimTarget(o.Dir)
	if err != nil {
		return Restored{}, err
	}
	if o.Now.Add(clockSlack).Before(timing.Max(b.Time, time.UnixMilli(b.Restored))) {
		o.DropSessions = true // one of the two clocks is wrong, so the time gives no safe sequence numbers
	}
	r := newRestore(b, o)
	err = r.openStore(b.DeviceShards(), secrets.Key)
	if err == nil {
		err = errors.Join(r.fill(ctx), r.store.Close())
	}
	if err != nil {
		return Restored{}, errors.Join(err, target.undo())
	}
	return r.counts, target.finish(o.IsPartial())
}

// restore holds the state of a restore that is in progress.
type restore struct {
	RestoreOptions
	backup *archive.Backup
	store  *store.Store
	counts Restored

	countProgress func(*wire.Batch)
	neededKeys    keySet                    // as in eachChunk
	chunkClasses  map[archive.ID]wire.Class // of the chunks that firstChunk has read

	// endedUpdates holds the commands of the updates that the restore has marked as failed in the current shard.
	endedUpdates map[ids.Endpoint][]string

	isSalvage    bool                      // the records come from a damaged store, and backup has only a time and a level
	keepsChanges bool                      // the log of changes is complete
	keepsKeyUse  bool                      // no evidence that a device has used its key can be missing
	keepsLogins  bool                      // no token and no second factor can be outdated
	pending      map[ids.Shard]*wire.Batch // writes that flush has not stored yet
	writes       int                       // the approximate number of pending writes
}

func newRestore(b *archive.Backup, o RestoreOptions) *restore {
	return &restore{
		RestoreOptions: o, backup: b, countProgress: o.progressCounter(o.Bytes(b.Manifest)),
		neededKeys: keySet{}, chunkClasses: map[archive.ID]wire.Class{}, pending: map[ids.Shard]*wire.Batch{},
	}
}

func (r *restore) openStore(shards ids.Shards, key ids.Key) (err error) {
	r.store, err = store.Open(store.Options{
		Dir: r.Dir, CacheBytes: 16 << 20, MemTableBytes: 8 << 20, BallastBytes: -1,
		Create: func() (ids.Shards, ids.Key, error) { return shards, key, nil },
	})
	return err
}

// fill copies the backup's records into the empty store, adapts them to the new cluster, and syncs the store to disk.
func (r *restore) fill(ctx context.Context) error {
	r.neededKeys.add(r.backup.Keys...)
	system := len(r.backup.Shards) - 1
	shards := slices.Concat(r.backup.Shards[system:], r.backup.Shards[:system])
	for _, shard := range shards {
		if err := r.restoreShard(ctx, shard); err != nil {
			return err
		}
	}
	err := r.adjustAcrossShards(ctx, shards)
	if err != nil {
		return err
	}
	err = r.migrate()
	if err != nil {
		return err
	}
	PutSaved(r.batch(ids.System), timing.Min(r.backup.Time, r.Now))
	if err := r.flush(); err != nil {
		return err
	}
	return r.finish()
}

// level returns the format level at which the restore writes.
func (r *restore) level() format.Level { return max(r.backup.Level, format.LowestInForce) }

// migrate raises the level of old data. The restored system group has no log yet, so its record can be written directly.
// That record decides, because a backup that was taken during a migration has a higher level in its manifest.
func (r *restore) migrate() error {
	recorded, err := peers.Recorded(r.store)
	if err == nil && recorded < format.LowestInForce {
		peers.RaiseLevel(r.batch(ids.System), format.LowestInForce)
	}
	return err
}

// restoreShard copies a shard from the backup into the store, and adapts its records to the new cluster. If another
// node restores the shard, it only rebuilds this node's routing entries for the shard's DTLS sessions.
func (r *restore) restoreShard(ctx context.Context, shard archive.Shard) error {
	if !r.holds(shard.ID) {
		return r.routeSessionsOf(ctx, shard)
	}
	if err := r.copyShard(ctx, shard); err != nil {
		return err
	}
	return r.adjustShard(ctx, shard)
}

func (r *restore) adjustShard(ctx context.Context, shard archive.Shard) error {
	r.endedUpdates = map[ids.Endpoint][]string{}
	for _, h := range hooks {
		if err := r.runHook(ctx, shard, h); err != nil {
			return err
		}
	}
	return r.dropRecords(ctx, shard)
}

// adjustAcrossShards makes the repairs that involve more than one shard, such as indexing the devices' PSK identities.
// It must be called after every shard has been restored.
func (r *restore) adjustAcrossShards(ctx context.Context, shards []archive.Shard) error {
	for _, h := range finalHooks {
		for _, shard := range shards {
			if err := r.runHook(ctx, shard, h); err != nil {
				return err
			}
		}
	}
	return nil
}

// copyShard writes a shard's records directly into the store's tables, so that they need no compaction.
func (r *restore) copyShard(ctx context.Context, shard archive.Shard) error {
	loader := r.store.NewLoader(shard.ID, func([]wire.ShardBatch) {})
	defer loader.Close()
	err := r.backup.Each(ctx, r.Ring, []archive.Shard{shard}, func(_ ids.Shard, records *wire.Batch) error {
		if err := r.checkSpace(shard.ID, records); err != nil {
			return err
		}
		r.neededKeys.addRecords(records)
		r.countProgress(records)
		return records.Each(func(w wire.Write) error {
			if w.Class == rebuiltClass {
				return nil
			}
			return loader.Add(w)
		})
	})
	if err != nil {
		return err
	}
	return loader.Flush()
}

// finish completes a restore by storing a summary of it and syncing the store to disk. It fails if a required
// encryption key is missing, unless IgnoreMissingKeys is set.
func (r *restore) finish() (err error) {
	var sealCheck []byte
	if sealCheck, r.counts.MissingKey, err = r.checkKeys(r.neededKeys); err != nil {
		return err
	}
	var last wire.Batch
	// The check value lets a node detect that it was started with the wrong keys.
	last.Put(wire.ClassNode, []byte(SealCheckKey), sealCheck)
	if !r.isSalvage { // the operator had these keys without the old data directory
		PutCopiedKeys(&last, r.Ring.Keys())
	}
	if r.IsPartial() {
		err = r.describePart(&last)
	} else {
		PutRestored(&last, r.Now)
		err = audit(r.store, &last, r.Now, r.auditEntry())
	}
	if err != nil {
		return err
	}
	return r.store.Apply([]wire.ShardBatch{{Shard: ids.System, Batch: &last}})
}

// checkSpace returns an error if the disk is full, because the store's Commit method would wait for free space.
func (r *restore) checkSpace(shard ids.Shard, b *wire.Batch) error {
	if err := r.store.Refuses(shard, b); err != nil {
		return fmt.Errorf("cannot write to %s: %w", r.Dir, err)
	}
	return nil
}

// write stores a batch without syncing it to disk.
func (r *restore) write(shard ids.Shard, b *wire.Batch) error {
	if err := r.checkSpace(shard, b); err != nil {
		return err
	}
	return r.store.Commit([]wire.ShardBatch{{Shard: shard, Batch: b}}, false)
}

// batch returns the batch in which a restore collects its writes for a shard. Each call is counted as one
// write, to decide when the batches are flushed to the store.
func (r *restore) batch(shard ids.Shard) *wire.Batch {
	r.writes++
	if r.pending[shard] == nil {
		r.pending[shard] = new(wire.Batch)
	}
	return r.pending[shard]
}

// flushEvery is the number of pending writes after which a restore flushes them to the store.
const flushEvery = 4096

// flush writes the pending batches of all shards to the store.
func (r *restore) flush() error {
	for shard, b := range r.pending {
		if err := r.write(shard, b); err != nil {
			return err
		}
	}
	clear(r.pending)
	r.writes = 0
	return nil
}

// adjust calls a.apply for each of the shard's records of the type a.class, and writes the resulting changes to the
// store. It stops at the first error.
func (r *restore) adjust(ctx context.Context, shard archive.Shard, a adjustment) (err error) {
	scanErr := r.scan(ctx, shard, a.class, func(key, value []byte) bool {
		if err = a.apply(r, shard.ID, key, value); err != nil {
			err = fmt.Errorf("cannot adjust the restored record of class %c with key %x in shard %d: %w", a.class, key, shard.ID, err)
		} else if r.writes >= flushEvery {
			err = r.flush()
		}
		return err == nil && ctx.Err() == nil
	})
	if err = errors.Join(err, scanErr, context.Cause(ctx)); err != nil {
		return err
	}
	return r.flush()
}

// audit adds an entry about the restore to the management tenant's audit log. The entry explains the
// gap in the log between the backup and the restore.
func audit(s *store.Store, b *wire.Batch, now time.Time, e access.Entry) (err error) {
	var last access.Entry
	prefix := access.AuditOf(access.Management)
	scanErr := s.Scan(ids.System, wire.ClassAudit, prefix, wire.PrefixEnd(prefix), true, func(key, value []byte) bool {
		tenant, id, _ := access.AuditOfKey(key)
		last, err = access.ParseEntry(tenant, id, value)
		return false
	})
	e.Number = last.Number + 1
	b.Put(wire.ClassAudit, access.AuditKey(access.Management, access.NextAudit(now, last.ID)), e.Append(nil))
	return errors.Join(err, scanErr)
}

func restoredEntry(backupTime time.Time, counts Restored) access.Entry {
	return access.Entry{Actor: "node", Activity: "backup.restored", What: "backup/" + backupTime.Format(time.RFC3339), After: access.Shown(counts)}
}

func (r *restore) auditEntry() access.Entry {
	e := restoredEntry(r.backup.Time, r.counts)
	if r.isSalvage {
		e.Activity = "data.salvaged"
		e.What = "cluster"
	}
	return e
}
