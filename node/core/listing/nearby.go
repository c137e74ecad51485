package listing

import (
	"bytes"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// A run is a range of records that one scan has read ahead. It has firstRun records, and each further run has twice
	// as many, up to longestRun records or maxRunBytes.
	firstRun    = 32
	longestRun  = 512
	maxRunBytes = 256 << 10
	// recordsPerLookup is the number of records that a scan reads in the time of one lookup, and recordsPerScan the number
	// that it reads in the time that it takes to begin another scan.
	recordsPerLookup, recordsPerScan = 8, 20
	// firstLookups is the number of lookups before the first run, and pauseLookups the number after a run that was
	// not worth reading.
	firstLookups, pauseLookups = 4, 128
)

// Nearby returns a State for a reader that looks up many records of one shard in ascending order of their keys. While
// these records lie close together, it reads them ahead with scans, which is several times faster. Reads in any other
// order are still correct. Only the given classes are read ahead.
//
// The result shows at least what was committed before the call, and is not safe for concurrent use. A [Batcher] is
// returned as it is, because it combines reads itself.
func Nearby(state endpoint.State, shard ids.Shard, classes ...wire.Class) endpoint.State {
	if _, isRemote := state.(Batcher); isRemote {
		return state
	}
	n := &nearby{State: state, shard: shard}
	for _, class := range classes {
		n.classes = append(n.classes, nearbyClass{class: class, lookupsLeft: firstLookups})
	}
	return n
}

type nearby struct {
	endpoint.State
	shard   ids.Shard
	classes []nearbyClass
}

// nearbyClass is the state of reading ahead in one class of records.
type nearbyClass struct {
	class       wire.Class
	run         *run // nil while records are looked up one by one
	hits        int  // the reads that run has served
	lookupsLeft int  // before the next run
}

// run has all records whose keys are in the range [from, to). If to is nil, the range has no end.
type run struct {
	from, to []byte
	records  []record
}

type record struct{ key, value []byte }

// covers reports whether the run has all records with the key from and up to the key last.
func (r *run) covers(from, last []byte) bool {
	return r != nil && bytes.Compare(r.from, from) <= 0 && (r.to == nil || bytes.Compare(last, r.to) < 0)
}

func (r *run) find(key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(r.records, key, func(r record, key []byte) int { return bytes.Compare(r.key, key) })
}

// Get implements endpoint.State.
func (n *nearby) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	r := n.runFor(shard, class, key, key, recordsPerLookup)
	if r == nil {
		return n.State.Get(shard, class, key, dst)
	}
	at, found := r.find(key)
	if !found {
		return dst, false, nil
	}
	return append(dst, r.records[at].value...), true, nil
}

// Scan implements endpoint.State.
func (n *nearby) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	var r *run
	if !reverse && to != nil {
		r = n.runFor(shard, class, from, to, recordsPerScan)
	}
	if r == nil {
		return n.State.Scan(shard, class, from, to, reverse, visit)
	}
	first, _ := r.find(from)
	for _, one := range r.records[first:] {
		if bytes.Compare(one.key, to) >= 0 || !visit(one.key, one.value) {
			break
		}
	}
	return nil
}

// runFor returns a run that covers the given keys, or nil if the caller must read the store. The argument cost is
// the time that this would take, in scanned records.
func (n *nearby) runFor(shard ids.Shard, class wire.Class, from, last []byte, cost int) *run {
	i := slices.IndexFunc(n.classes, func(c nearbyClass) bool { return c.class == class })
	if i < 0 || shard != n.shard {
		return nil
	}
	c := &n.classes[i]
	if !c.run.covers(from, last) {
		n.advance(c, from, cost)
	}
	if !c.run.covers(from, last) {
		return nil
	}
	c.hits++
	return c.run
}

// advance replaces the run of a class with one that begins at the key from, unless reading ahead does not pay.
func (n *nearby) advance(c *nearbyClass, from []byte, cost int) {
	size := firstRun
	if c.run != nil {
		size = min(max(2*len(c.run.records), firstRun), longestRun)
		if c.hits <= max(1, len(c.run.records)/cost) {
			c.lookupsLeft = pauseLookups
		}
	}
	c.run = nil
	c.hits = 0
	if c.lookupsLeft > 0 {
		c.lookupsLeft--
		return
	}
	r, err := n.readRun(c.class, from, size)
	if err != nil { // the damage may be in a record that the caller does not need; otherwise its own read fails
		c.lookupsLeft = pauseLookups
		return
	}
	c.run = r
}

func (n *nearby) readRun(class wire.Class, from []byte, size int) (*run, error) {
	r := &run{from: bytes.Clone(from), records: make([]record, 0, size)}
	var block []byte // the memory of the next records
	total := 0
	err := n.State.Scan(n.shard, class, from, nil, false, func(key, value []byte) bool {
		length := len(key) + len(value)
		total += length
		if len(r.records) == size || total > maxRunBytes {
			r.to = bytes.Clone(key)
			return false
		}
		if len(block) < length {
			block = make([]byte, max(length, 8<<10))
		}
		copy(block, key)
		copy(block[len(key):], value)
		r.records = append(r.records, record{block[:len(key):len(key)], block[len(key):length:length]})
		block = block[length:]
		return true
	})
	return r, err
}
