package shards

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Loader bulk-loads the records of a new replica into the storage. The records must be added in key order. Loading is
// not atomic: any subset of them may survive a crash.
type Loader interface {
	Add(wire.Write) error
	// Flush stores the records that have been added. The next synced Commit makes them durable.
	Flush() error
	// Close discards the records that have not been stored.
	Close()
}

func (e *Engine) newLoader(shard ids.Shard) Loader {
	if e.o.NewLoader != nil {
		return e.o.NewLoader(shard)
	}
	return &batchLoader{storage: e.o.Storage, shard: shard}
}

const loadedBatchBytes = 64 << 10

// batchLoader is the default Loader. It collects the records of a new replica in batches, and commits each batch to the
// storage without syncing.
type batchLoader struct {
	storage Storage
	shard   ids.Shard
	batch   wire.Batch
}

func (l *batchLoader) Add(w wire.Write) error {
	l.batch.Put(w.Class, w.Key, w.Value)
	if len(l.batch.Bytes()) < loadedBatchBytes {
		return nil
	}
	return l.Flush()
}

func (l *batchLoader) Flush() error {
	defer l.Close()
	return l.storage.Commit([]wire.ShardBatch{{Shard: l.shard, Batch: &l.batch}}, false)
}

func (l *batchLoader) Close() { l.batch = wire.Batch{} }
