package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"sort"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/archive"
)

// In a restore onto several nodes, each node stores only some of the shards. However, each shard indexes the Connection
// IDs and PSK identities of devices in all other shards. To rebuild these indexes, a node reads the sessions and keys
// of the other shards from the backup, without storing them.

var errScanEnded = errors.New("the scan was ended early")

// scan calls f for a shard's records of one class in key order, until f returns false. It reads them from the store if
// this node restores the shard, and otherwise directly from the backup.
func (r *restore) scan(ctx context.Context, shard archive.Shard, class wire.Class, f func(key, value []byte) bool) error {
	if r.holds(shard.ID) {
		return r.store.Scan(shard.ID, class, nil, nil, false, f)
	}
	from, err := r.firstChunk(shard.Chunks, class)
	if err != nil {
		return err
	}
	to, err := r.firstChunk(shard.Chunks, class+1)
	if err != nil || from == to {
		return err
	}
	shard.Chunks = shard.Chunks[from:to]
	err = r.backup.Each(ctx, r.Ring, []archive.Shard{shard}, func(_ ids.Shard, records *wire.Batch) error {
		r.neededKeys.addRecords(records)
		return records.Each(func(w wire.Write) error {
			if !f(w.Key, w.Value) {
				return errScanEnded
			}
			return nil
		})
	})
	if errors.Is(err, errScanEnded) {
		return nil
	}
	return err
}

// firstChunk returns the index of the first chunk whose record type is at least class, or len(chunks) if there is none.
// The chunks must be sorted by record type.
func (r *restore) firstChunk(chunks []archive.ID, class wire.Class) (index int, err error) {
	// A chunk must be read to learn its class, and a binary search reads only a few of them.
	index = sort.Search(len(chunks), func(i int) bool {
		if _, isKnown := r.chunkClasses[chunks[i]]; !isKnown && err == nil {
			r.chunkClasses[chunks[i]], err = r.readClass(chunks[i])
		}
		return r.chunkClasses[chunks[i]] >= class
	})
	return index, err
}

func (r *restore) readClass(id archive.ID) (class wire.Class, err error) {
	records, err := r.backup.Records(r.Ring, id)
	if err == nil {
		err = records.Each(func(w wire.Write) error { class = w.Class; return nil })
	}
	return class, err
}

// routeSessionsOf rebuilds this node's mappings from DTLS Connection IDs to the devices of a shard that another node
// restores. This is needed because a mapping can be stored in a different shard than its device.
func (r *restore) routeSessionsOf(ctx context.Context, shard archive.Shard) error {
	var secretsErr error
	nextSecret, stop := iter.Pull2(func(yield func(key, value []byte) bool) {
		secretsErr = r.scan(ctx, shard, wire.ClassSecret, yield)
	})
	defer stop()
	secretKey, secret, more := nextSecret()
	err := r.adjust(ctx, shard, adjustment{wire.ClassContact, func(r *restore, _ ids.Shard, key, value []byte) error {
		var c endpoint.Contact
		if err := c.Parse(value); err != nil || c.Session == nil {
			return err
		}
		for more && bytes.Compare(secretKey, key) < 0 {
			secretKey, secret, more = nextSecret()
		}
		if c.SecretApart && bytes.Equal(secretKey, key) {
			c.Secret = secret
		}
		r.continueSession(key, &c)
		return nil
	}})
	return cmp.Or(secretsErr, err)
}
