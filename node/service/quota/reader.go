package quota

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/core/owner"
)

// These constants express the cost of counting a tenant's storage as a number of records read. Reading
// bytesPerRecord bytes costs as much as one record, and a seek costs as much as recordsPerSeek records.
// Elapsed time is not used as the cost, so that the machine's load does not affect when data is recounted.
const (
	bytesPerRecord = 512
	recordsPerSeek = 16
)

// errLarge aborts the counting of a tenant's stored bytes when too many records would have to be read.
var errLarge = errors.New("too many records to count now")

// A reader adds up the sizes of records in one shard, and tracks the work that this takes. It
// implements wire.Reader, but always reads its own shard regardless of the shard argument. After the
// first error, it scans no further records.
type reader struct {
	ctx     context.Context
	state   wire.Reader
	shard   ids.Shard
	maxWork int64

	bytes, work int64
	err         error

	pausedAt   int64 // the value of work at the last pause
	isScanning bool
}

func (r *reader) fail(err error) { r.err = cmp.Or(r.err, err) }

// Get implements wire.Reader.
func (r *reader) Get(_ ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	r.work += recordsPerSeek
	return r.state.Get(r.shard, class, key, dst)
}

// Scan implements wire.Reader. It stores any error in the reader and always returns nil.
func (r *reader) Scan(_ ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	r.scan(class, from, to, reverse, f)
	return nil
}

// scan calls f for the records in a key range and adds their cost to r.work. It fails with errLarge
// once the work exceeds r.maxWork. After each smallPart of work, it leaves the store and pauses.
func (r *reader) scan(class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) {
	isNested := r.isScanning
	r.isScanning = true
	defer func() { r.isScanning = isNested }()
	isPauseDue := func() bool { return !isNested && r.work-r.pausedAt > smallPart }
	for hasMore := true; hasMore && r.err == nil; {
		if isPauseDue() {
			r.pausedAt = r.work
			r.fail(owner.Pause(r.ctx))
		}
		r.work += recordsPerSeek
		hasMore = false
		r.fail(r.state.Scan(r.shard, class, from, to, reverse, func(key, value []byte) bool {
			if !reverse && isPauseDue() {
				from = bytes.Clone(key)
				hasMore = true
				return false
			}
			more := f(key, value)
			r.work += 1 + int64(len(value)/bytesPerRecord)
			if r.work > r.maxWork {
				r.fail(errLarge)
			}
			return more && r.err == nil
		}))
	}
}

func (r *reader) add(key, value []byte) bool {
	r.bytes += int64(len(key) + len(value))
	return true
}

func (r *reader) scanPrefix(class wire.Class, prefix []byte, f func(key, value []byte) bool) {
	r.scan(class, prefix, wire.PrefixEnd(prefix), false, f)
}

// addOwned adds the sizes of a tenant's records of the given rows, whose keys begin with an ID rather than
// with the tenant. It looks up the tenant's IDs in the ownership index wire.ClassOwned, under the classes in
// the argument indexed. The management tenant has no entries in that index, and owns every ID that is not
// listed there.
func (r *reader) addOwned(tenant string, indexed []wire.Class, rows []*records.Row) {
	if len(rows) == 0 {
		return
	}
	var listed []uint64
	collect := func(key, _ []byte) bool {
		if of, id, ok := parseOwned(key); ok && slices.Contains(indexed, of) {
			listed = append(listed, id)
		}
		return true
	}
	if tenant == "" {
		r.scan(wire.ClassOwned, nil, nil, false, collect)
	} else {
		for _, of := range indexed {
			prefix := wire.OwnedPrefix(tenant, of)
			r.scan(wire.ClassOwned, prefix, wire.PrefixEnd(prefix), false, collect)
		}
	}
	slices.Sort(listed)
	for _, row := range rows {
		if tenant == "" {
			r.addUnlisted(row, listed)
		} else {
			r.addListed(row, listed)
		}
	}
}

// addListed adds the sizes of the records whose keys begin with one of the given IDs, which must be sorted.
// It reads through short runs of other records but seeks past long runs, so that counting a small tenant
// stays cheap even if the shard also holds a large tenant.
func (r *reader) addListed(row *records.Row, listed []uint64) {
	for seek := len(listed) > 0; seek; {
		seek = false
		passed := 0
		r.scan(row.Class, binary.BigEndian.AppendUint64([]byte(row.Kind), listed[0]), wire.PrefixEnd([]byte(row.Kind)), false, func(key, value []byte) bool {
			var found bool
			listed, found = advance(listed, key[len(row.Kind):])
			if found {
				passed = 0
				return r.add(key, value)
			}
			passed += 1 + len(value)/bytesPerRecord
			seek = len(listed) > 0 && passed >= recordsPerSeek
			return len(listed) > 0 && !seek
		})
	}
}

// addUnlisted adds the sizes of all records of a row, except those whose keys begin with one of the given
// IDs. The IDs must be sorted.
func (r *reader) addUnlisted(row *records.Row, listed []uint64) {
	r.scanPrefix(row.Class, []byte(row.Kind), func(key, value []byte) bool {
		var found bool
		listed, found = advance(listed, key[len(row.Kind):])
		return found || r.add(key, value)
	})
}

// advance skips the IDs in a sorted list that are smaller than the ID at the start of key. It returns the
// remaining IDs, and reports whether the first of them equals the key's ID.
func advance(listed []uint64, key []byte) (rest []uint64, found bool) {
	if len(key) < 8 {
		return listed, false
	}
	id := binary.BigEndian.Uint64(key)
	for len(listed) > 0 && listed[0] < id {
		listed = listed[1:]
	}
	return listed, len(listed) > 0 && listed[0] == id
}
