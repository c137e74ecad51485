package archive

import (
	"bytes"
	"cmp"
	"fmt"
	"sort"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/seal"
)

// cachedBytes limits the memory of the decrypted chunks that a RecordReader keeps.
const cachedBytes = 96 << 20

// RecordReader reads single records of a backup like those of a store, and implements wire.Reader. The chunks of a shard
// are in the order of their classes and keys, so it finds a record by a binary search, and decrypts only the chunks that
// the search visits. It writes nothing to a disk, and is safe for concurrent use.
type RecordReader struct {
	backup *Backup
	ring   *seal.Ring
	chunks map[ids.Shard][]ID

	mu           sync.Mutex        // guards what follows, and the reads from the backup
	firsts       map[ID]wire.Write // the class and the first key of each chunk that has been read
	young, old   map[ID][]wire.Write
	bytesOfYoung int
}

// NewRecordReader returns a reader that decrypts the backup with the keys of ring.
func (b *Backup) NewRecordReader(ring *seal.Ring) *RecordReader {
	r := &RecordReader{backup: b, ring: ring, chunks: map[ids.Shard][]ID{}, firsts: map[ID]wire.Write{}, young: map[ID][]wire.Write{}}
	for _, s := range b.Shards {
		r.chunks[s.ID] = s.Chunks
	}
	return r
}

// Get appends the value of a record to dst.
func (r *RecordReader) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	value = dst
	err = r.Scan(shard, class, key, append(bytes.Clone(key), 0), false, func(_, stored []byte) bool {
		value = append(dst, stored...)
		found = true
		return false
	})
	return value, found, err
}

// Scan calls f for the records with keys in [from, to), until f returns false. If to is empty, the range ends with the class.
func (r *RecordReader) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	isReached := func(w *wire.Write) bool { return cmp.Or(cmp.Compare(w.Class, class), bytes.Compare(w.Key, from)) >= 0 }
	isBeyond := func(w *wire.Write) bool {
		return w.Class > class || w.Class == class && len(to) > 0 && bytes.Compare(w.Key, to) >= 0
	}
	chunks := r.chunks[shard]
	start := isReached
	step := 1
	if reverse {
		start = isBeyond
		step = -1
	}
	next, err := r.search(chunks, start)
	if err != nil {
		return err
	}
	for i := max(next-1, 0); 0 <= i && i < len(chunks); i += step {
		records, err := r.load(chunks[i])
		if err != nil {
			return err
		}
		low := sort.Search(len(records), func(i int) bool { return isReached(&records[i]) })
		high := sort.Search(len(records), func(i int) bool { return isBeyond(&records[i]) })
		for n := range high - low {
			w := &records[low+n]
			if reverse {
				w = &records[high-1-n]
			}
			if !f(w.Key, w.Value) {
				return nil
			}
		}
		if reverse && low > 0 || !reverse && high < len(records) {
			break
		}
	}
	return nil
}

// search returns the index of the first chunk whose first record has the property, which all later records must have too.
func (r *RecordReader) search(chunks []ID, has func(*wire.Write) bool) (index int, err error) {
	index = sort.Search(len(chunks), func(i int) bool {
		first, failure := r.first(chunks[i])
		err = cmp.Or(err, failure)
		return err != nil || has(&first)
	})
	return index, err
}

func (r *RecordReader) first(id ID) (wire.Write, error) {
	r.mu.Lock()
	first, isKnown := r.firsts[id]
	r.mu.Unlock()
	if isKnown {
		return first, nil
	}
	records, err := r.load(id)
	if err != nil {
		return first, err
	}
	return records[0], nil
}

// load returns the records of a chunk, of which there is at least one.
func (r *RecordReader) load(id ID) (records []wire.Write, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.young[id] != nil {
		return r.young[id], nil
	}
	records = r.old[id]
	if records == nil {
		records, err = r.decode(id)
		if err != nil {
			return nil, err
		}
		r.firsts[id] = wire.Write{Class: records[0].Class, Key: bytes.Clone(records[0].Key)}
	}
	if r.bytesOfYoung >= cachedBytes/2 {
		r.old = r.young
		r.young = map[ID][]wire.Write{}
		r.bytesOfYoung = 0
	}
	r.young[id] = records
	const bytesOfWrite = 56
	for i := range records {
		r.bytesOfYoung += bytesOfWrite + len(records[i].Key) + len(records[i].Value)
	}
	return records, nil
}

func (r *RecordReader) decode(id ID) ([]wire.Write, error) {
	batch, err := r.backup.Records(r.ring, id)
	if err != nil {
		return nil, err
	}
	records := make([]wire.Write, 0, batch.Len())
	err = batch.Each(func(w wire.Write) error {
		records = append(records, w)
		return nil
	})
	if err == nil && len(records) == 0 {
		err = fmt.Errorf("%w: %s has no records", ErrDamaged, id.path())
	}
	return records, err
}
