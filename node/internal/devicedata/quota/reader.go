package quota

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Work is measured in records read, not in time, so that a busy machine does not change what is
// counted when. These things cost as much as a record, or as several.
const (
	bytesPerRecord = 512
	recordsPerSeek = 16
)

// errLarge ends a count that has used up its work.
var errLarge = errors.New("quota: too many records to count now")

// A reader adds up records of one shard. As an endpoint.State it reads that shard, whichever the
// caller names. After the first error it reads nothing more.
type reader struct {
	ctx     context.Context
	state   endpoint.State
	shard   ids.Shard
	maxWork int64

	bytes, work int64
	err         error
}

func (r *reader) fail(err error) { r.err = cmp.Or(r.err, err) }

// Get implements endpoint.State.
func (r *reader) Get(_ ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	r.work += recordsPerSeek
	return r.state.Get(r.shard, class, key, dst)
}

// Scan implements endpoint.State. It keeps its error in the reader, and returns nil.
func (r *reader) Scan(_ ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	r.scan(class, from, to, reverse, f)
	return nil
}

func (r *reader) scan(class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) {
	if r.err != nil {
		return
	}
	r.work += recordsPerSeek
	records := 0
	r.fail(r.state.Scan(r.shard, class, from, to, reverse, func(key, value []byte) bool {
		more := f(key, value)
		if r.work += 1 + int64(len(value)/bytesPerRecord); r.work > r.maxWork {
			r.fail(errLarge)
		}
		if records++; records%1024 == 0 {
			r.fail(r.ctx.Err())
		}
		return more && r.err == nil
	}))
}

func (r *reader) add(key, value []byte) bool {
	r.bytes += int64(len(key) + len(value))
	return true
}

// addPrefix adds the records whose keys have a prefix.
func (r *reader) addPrefix(prefix []byte, classes ...wire.Class) {
	for _, class := range classes {
		r.scan(class, prefix, wire.PrefixEnd(prefix), false, r.add)
	}
}

// addOwned adds the records whose keys begin with an ID that the tenant has in wire.ClassOwned,
// under one of the indexed classes. Management has no entries there: it has all other IDs.
func (r *reader) addOwned(tenant string, indexed, classes []wire.Class) {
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
	for _, class := range classes {
		if tenant == "" {
			r.addUnlisted(class, listed)
		} else {
			r.addListed(class, listed)
		}
	}
}

// addListed adds the records of the sorted IDs. It walks over short runs of other records and
// seeks over long ones, so a small tenant does not pay for a large neighbour.
func (r *reader) addListed(class wire.Class, listed []uint64) {
	for seek := len(listed) > 0; seek; {
		seek = false
		passed := 0
		r.scan(class, binary.BigEndian.AppendUint64(nil, listed[0]), nil, false, func(key, value []byte) bool {
			var found bool
			if listed, found = advance(listed, key); found {
				passed = 0
				return r.add(key, value)
			}
			passed += 1 + len(value)/bytesPerRecord
			seek = len(listed) > 0 && passed >= recordsPerSeek
			return len(listed) > 0 && !seek
		})
	}
}

// addUnlisted adds the records of all but the sorted IDs.
func (r *reader) addUnlisted(class wire.Class, listed []uint64) {
	r.scan(class, nil, nil, false, func(key, value []byte) bool {
		var found bool
		listed, found = advance(listed, key)
		return found || r.add(key, value)
	})
}

// advance drops the IDs before the one that begins key, and reports whether that one is next.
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
