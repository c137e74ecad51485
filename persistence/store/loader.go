package store

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// minLoadedTable is the number of bytes from which the records of a class are worth a table of their own.
	minLoadedTable = 256 << 10
	// maxLoadedTable is the number of bytes at which a Loader begins another table. It limits the Loader's memory.
	maxLoadedTable = 8 << 20
	// loadedPrefix begins the name of a table that is not part of the store yet.
	loadedPrefix = "loading-"
)

// Loader writes many sorted records of one shard directly into tables. Unlike Commit, it causes no flushes and
// few compactions. The records become visible in steps, and a crash may keep any of them. A shard may have only one
// Loader at a time.
type Loader struct {
	store   *Store
	shard   ids.Shard
	stored  func([]wire.ShardBatch)
	pending wire.Batch      // the records that are not stored yet
	class   wire.Class      // of these records
	table   *sstable.Writer // also has them, once they are worth a table
	key     []byte
}

// NewLoader returns a Loader, which the caller must close. It passes all records to stored when they have become
// visible. That function must copy what it keeps.
func (s *Store) NewLoader(shard ids.Shard, stored func([]wire.ShardBatch)) *Loader {
	return &Loader{store: s, shard: shard, stored: stored}
}

// Add takes the next write. The keys of a class must ascend, and a range deletion is rejected with wire.ErrBatch.
func (l *Loader) Add(w wire.Write) error {
	switch {
	case !l.store.shards.Has(l.shard):
		return ErrShard
	case !storable(w.Class):
		return ErrClass
	case w.Kind == wire.DeleteRange:
		return wire.ErrBatch
	case w.Class != l.class || len(l.pending.Bytes()) >= maxLoadedTable:
		if err := l.Flush(); err != nil {
			return err
		}
	}
	l.class = w.Class
	if w.Kind == wire.Put {
		l.pending.Put(w.Class, w.Key, w.Value)
	} else {
		l.pending.Delete(w.Class, w.Key)
	}
	switch {
	case l.table != nil:
		return l.addToTable(w)
	case len(l.pending.Bytes()) >= minLoadedTable:
		return l.beginTable()
	}
	return nil
}

func (l *Loader) path() string {
	o := &l.store.options
	return o.FS.PathJoin(o.Dir, fmt.Sprintf("%s%d.sst", loadedPrefix, l.shard))
}

// beginTable copies the pending records into a new table.
func (l *Loader) beginTable() error {
	o := &l.store.options
	file, err := buffered{o.FS}.Create(l.path(), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	p := o.pebble(o.FS, nil, nil)
	p.EnsureDefaults()
	// One large sync at the end would delay the syncs of the write-ahead log.
	file = vfs.NewSyncingFile(file, vfs.SyncingFileOptions{BytesPerSync: p.BytesPerSync})
	l.table = sstable.NewWriter(objstorageprovider.NewFileWritable(file), p.MakeWriterOptions(len(p.Levels)-1, l.store.db.TableFormat()))
	return l.pending.Each(l.addToTable)
}

func (l *Loader) addToTable(w wire.Write) error {
	l.key = appendKey(l.key[:0], l.shard, w.Class, w.Key)
	if w.Kind == wire.Put {
		return l.table.Set(l.key, w.Value)
	}
	return l.table.Delete(l.key)
}

// Flush stores the records that have been added. They become durable like those of a Commit without sync.
func (l *Loader) Flush() (err error) {
	defer l.Close()
	batches := []wire.ShardBatch{{Shard: l.shard, Batch: &l.pending}}
	if l.table == nil {
		err = l.store.Commit(batches, false)
	} else {
		err = l.ingestTable()
	}
	if err == nil {
		l.stored(batches)
	}
	return err
}

func (l *Loader) ingestTable() error {
	if err := l.store.gate.enter(); err != nil {
		return err
	}
	defer l.store.gate.leave()
	defer l.store.pauseMemos()()
	err := l.table.Close()
	l.table = nil
	if err == nil {
		err = l.store.releaseAll() // the table must not overtake earlier writes
	}
	if err == nil {
		err = l.store.db.Ingest(context.Background(), []string{l.path()})
	}
	if err != nil {
		return fmt.Errorf("cannot load a table of shard %d: %w", l.shard, errors.Join(err, l.store.options.FS.Remove(l.path())))
	}
	return nil
}

// Close discards the records that have not been stored yet.
func (l *Loader) Close() {
	if l.table != nil {
		_ = l.table.Close()                     // its contents do not matter
		_ = l.store.options.FS.Remove(l.path()) // otherwise the next start removes it
	}
	l.table = nil
	l.pending.Reset()
}

// removeUnfinishedTables removes the files that Loaders were writing when the process ended.
func removeUnfinishedTables(o Options) error {
	names, err := o.FS.List(o.Dir)
	for _, name := range names {
		if strings.HasPrefix(name, loadedPrefix) {
			err = errors.Join(err, o.FS.Remove(o.FS.PathJoin(o.Dir, name)))
		}
	}
	return err
}
