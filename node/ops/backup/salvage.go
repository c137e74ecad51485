package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/durable"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/service/login"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

// Salvaged is the result of [Salvage]. It says how many records were copied from the damaged store, what was lost, and
// how sessions and queued work were adjusted.
type Salvaged struct {
	Restored
	Shards  ids.Shards `json:"shards"`
	Records int64      `json:"records"`
	Losses  []Loss     `json:"losses"`
	// AbsentShards lists the shards of which the damaged store has no data, as happens if its node was a cluster member
	// without a replica of them.
	AbsentShards []ids.Shard `json:"absentShards,omitempty"`
	// EarlierStore is the folder in which an unfinished rebuild keeps the node's earlier files, or "".
	EarlierStore string `json:"earlierStore,omitempty"`
	// Logins says what was done about second factors and login policies that may have been lost.
	Logins login.Mended `json:"logins,omitzero"`
}

// Salvage copies all readable records, keys and certificates from a stopped node's damaged data directory into o.Dir.
// The copy may lack the newest writes, so it is treated like a restored backup and starts a new cluster. If Salvage
// fails, o.Dir is returned to its previous contents.
func Salvage(ctx context.Context, from string, o RestoreOptions) (Salvaged, error) {
	written, err := lastModified(from)
	if err != nil {
		return Salvaged{}, err
	}
	if o.Now.Add(clockSlack).Before(written) {
		return Salvaged{}, fmt.Errorf("this machine's clock is earlier than the last change in %s (%s); correct the clock first, "+
			"because IDs and DTLS sequence numbers are derived from the time", from, written.UTC().Format(time.RFC3339))
	}
	dir := repair.RebuildDir(from)
	err = dir.CheckSalvage()
	if err != nil {
		return Salvaged{}, err
	}
	target, err := claimTarget(o.Dir)
	if err != nil {
		return Salvaged{}, err
	}
	o.Part = Part{}
	s := &salvage{restore: newRestore(&archive.Backup{Manifest: &archive.Manifest{Time: written.UTC()}}, o), ctx: ctx, held: map[ids.Shard]bool{}}
	s.isSalvage = true
	s.result.EarlierStore = dir.DamagedFiles()
	err = s.fill(from)
	if s.loader != nil {
		s.loader.Close()
	}
	if s.store != nil {
		err = errors.Join(err, s.store.Close())
	}
	if err == nil {
		err = copyKeyFiles(repair.OwnerOf(from), target)
	}
	if err != nil {
		return Salvaged{}, errors.Join(err, target.undo())
	}
	s.result.Restored = s.counts
	return s.result, target.finish(false)
}

// salvage is a restore whose records come from a damaged store. It implements store.SalvageTarget.
type salvage struct {
	*restore
	ctx    context.Context
	result Salvaged

	loader  *store.Loader
	loading ids.Shard
	held    map[ids.Shard]bool // the shards that have any record of their log
	// requiredKeys are the seal keys that the damaged node has recorded as required, or nil if that record is lost.
	requiredKeys []string
}

func (s *salvage) Begin(shards ids.Shards, key ids.Key) error {
	s.result.Shards = shards
	return s.openStore(shards, key)
}

func (s *salvage) Put(shard ids.Shard, w wire.Write) error {
	if w.Class == wire.ClassNode {
		if string(w.Key) == SealCheckKey {
			s.requiredKeys = keysOfSealCheck(w.Value)
		}
		if string(w.Key) == copiedKeysKey {
			s.batch(shard).Put(w.Class, w.Key, w.Value)
		}
		return nil
	}
	s.held[shard] = s.held[shard] || w.Class == wire.ClassLog
	if s.loader == nil || shard != s.loading {
		err := s.flushLoader()
		if err != nil {
			return err
		}
		s.loader = s.store.NewLoader(shard, func([]wire.ShardBatch) {})
		s.loading = shard
	}
	if s.result.Records%flushEvery == 0 {
		var sample wire.Batch
		sample.Put(w.Class, w.Key, nil)
		spaceErr := s.checkSpace(shard, &sample)
		err := cmp.Or(context.Cause(s.ctx), spaceErr)
		if err != nil {
			return err
		}
	}
	s.result.Records++
	s.neededKeys.addRecord(w)
	return s.loader.Add(w)
}

func (s *salvage) flushLoader() error {
	if s.loader == nil {
		return nil
	}
	return s.loader.Flush()
}

// fill copies all readable records from the damaged store in the given directory into the new store. It then repairs
// the inconsistencies that lost records have left, and prepares the data for a new cluster.
func (s *salvage) fill(from string) error {
	losses, err := store.Salvage(from, s)
	if err != nil {
		return err
	}
	err = s.flushLoader()
	if err != nil {
		return err
	}
	if repair.RebuildDir(from).Member().Phase == repair.RebuildCopying {
		losses = append(losses, store.Loss{What: "the node was rebuilding itself, and had not finished copying its shards"})
	}
	s.keepsChanges = !mayLack(losses, wire.ClassChange, wire.ClassReader)
	s.keepsKeyUse = !mayLack(losses, wire.ClassProvision, wire.ClassContact, wire.ClassRegistration, wire.ClassHandshakes)
	s.keepsLogins = !mayLack(lossesIn(losses, ids.System), wire.ClassToken, wire.ClassDefinition)
	var all []archive.Shard
	for _, shard := range s.result.Shards.All() {
		all = append(all, archive.Shard{ID: shard})
		err = s.dissolveReplica(shard, losses)
		if err == nil {
			err = s.noteIfAbsent(shard)
		}
		if err != nil {
			return err
		}
	}
	err = s.readLevel(losses)
	if err != nil {
		return err
	}
	s.result.Losses, err = describeLosses(s.store, losses)
	if err != nil {
		return err
	}
	for _, shard := range all {
		if mayLack(losses, wire.StateClasses...) {
			err = s.mendShard(shard, losses)
		}
		if err == nil {
			err = s.adjustShard(s.ctx, shard)
		}
		if err != nil {
			return err
		}
	}
	err = s.adjustAcrossShards(s.ctx, all)
	if err != nil {
		return err
	}
	err = s.mendLogins(losses)
	if err != nil {
		return err
	}
	// The records of devices do not reveal which keys encrypt the other secrets, such as second factors.
	if s.requiredKeys == nil {
		s.requiredKeys = s.Ring.Keys()
	}
	s.neededKeys.add(s.requiredKeys...)
	s.neededKeys.add(s.Ring.First())
	return s.finish()
}

// noteIfAbsent lists a dissolved shard as absent if it has neither a log nor any state. That is also the case if the
// node had only begun to copy the shard, because dissolveReplica discards an incomplete copy.
func (s *salvage) noteIfAbsent(shard ids.Shard) error {
	isHeld := s.held[shard]
	for _, class := range wire.StateClasses {
		err := s.store.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool {
			isHeld = true
			return false
		})
		if err != nil || isHeld {
			return err
		}
	}
	s.result.AbsentShards = append(s.result.AbsentShards, shard)
	return nil
}

// mayLack reports whether records of any of the classes may have been lost.
func mayLack(losses []store.Loss, classes ...wire.Class) bool {
	hasClass := func(r store.KeyRange) bool { return slices.Contains(classes, r.Class) }
	return slices.ContainsFunc(losses, func(l store.Loss) bool {
		return !l.IsCorrected && (len(l.Ranges) == 0 || slices.ContainsFunc(l.Ranges, hasClass))
	})
}

// dissolveReplica turns a recovered Raft replica into plain shard data, like that in a backup. It applies the usable
// remainder of the Raft log, and then deletes the log and the Raft metadata.
func (s *salvage) dissolveReplica(shard ids.Shard, losses []store.Loss) error {
	var before, after wire.Batch
	for _, l := range losses {
		for _, r := range l.Ranges {
			// The entries before a lost end of the log would undo later writes.
			if !l.IsCorrected && r.Shard == shard && r.Class == wire.ClassLog && len(r.From) > 0 {
				before.DeleteRange(wire.ClassLog, nil, r.From)
			}
		}
	}
	err := s.write(shard, &before)
	if err != nil {
		return err
	}
	err = shards.Dissolve(replicaStorage{s.store}, shard)
	if err != nil {
		return err
	}
	// The routing entries for Connection IDs are rebuilt later. The change log is kept only if it is complete.
	after.DeleteRange(rebuiltClass, nil, nil)
	if !s.keepsChanges {
		after.DeleteRange(wire.ClassChange, nil, nil)
	}
	return s.write(shard, &after)
}

type replicaStorage struct{ *store.Store }

func (r replicaStorage) Moment() (shards.Moment, error) { return r.Store.Moment() }

// readLevel stores the format level that the recovered data had in s.backup.Level, and migrates data of an old level.
func (s *salvage) readLevel(losses []store.Loss) (err error) {
	s.backup.Level, err = peers.Recorded(s.store)
	if err != nil {
		return err
	}
	// Upgrade if the level's own record may have been lost. All older data is readable at the newest level.
	if s.backup.Level == format.OldestOpened && mayLack(losses, wire.ClassMeta) {
		s.backup.Level = format.Program().Newest
		peers.FoundLevel(s.batch(ids.System), s.backup.Level)
		return s.flush()
	}
	err = peers.LevelFits(format.Program(), s.backup.Level)
	if err != nil {
		return err
	}
	err = s.migrate()
	if err != nil {
		return err
	}
	return s.flush()
}

// lastModified returns the time of the last change to a file in a directory.
func lastModified(dir string) (last time.Time, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && info.ModTime().After(last) {
			last = info.ModTime()
		}
	}
	return last, err
}

// copyKeyFiles copies the .key and .crt files from a directory and its immediate subdirectories to the target
// directory. It skips the files that the target already had.
func copyKeyFiles(from string, to *target) error {
	top, _ := fs.Glob(os.DirFS(from), "*") // the patterns are valid
	below, _ := fs.Glob(os.DirFS(from), "*/*")
	for _, name := range slices.Concat(top, below) {
		if !isKeyFile(name) || slices.Contains(to.before, name) {
			continue
		}
		err := copyPrivateFile(filepath.Join(from, name), filepath.Join(to.dir, name))
		if err != nil {
			return err
		}
	}
	return nil
}

func copyPrivateFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(to), 0o700)
	if err != nil {
		return err
	}
	return durable.CreatePrivate(to, content)
}
