package lifecycletest

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"dormouse/actors/dropped"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/persistence/seal"
)

// address is the place of a record.
type address struct {
	shard ids.Shard
	class wire.Class
	key   string
}

// record is a stored record whose encrypted parts have been replaced by their plain text.
type record struct {
	address
	row   *records.Row // nil if the table does not declare the record
	value string
	// stored is the value with its encrypted parts, for the parsers of the product.
	stored string
	// tenant is the tenant that the key names by its name or its number, or to which a note is addressed, if any.
	tenant string
}

func (r record) text() string { return r.key + "\x00" + r.value }

func (r record) String() string {
	return fmt.Sprintf("class %q in shard %d: %.80q = %.240q", r.class, r.shard, r.key, r.value)
}

// snapshot has all records of a stopped node, in the order of their addresses.
type snapshot []record

func readSnapshot(t *testing.T, data string) (all snapshot) {
	s := openStore(t, data)
	defer func() { check(t, s.Close()) }()
	ring := must[*seal.Ring](t)(seal.Parse(sealKey))
	for _, shard := range allShards {
		tenants := map[string]string{} // by their numbers in the shard
		check(t, s.Scan(shard, wire.ClassMeta, []byte("tenant "), wire.PrefixEnd([]byte("tenant ")), false, func(key, value []byte) bool {
			tenants[string(value)] = string(key[len("tenant "):])
			return true
		}))
		for _, class := range wire.StateClasses {
			check(t, s.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				r := record{address: address{shard, class, string(key)}, row: records.Declared.Find(class, key), stored: string(value)}
				r.value = string(unseal(t, ring, class, key, value))
				r.tenant = tenantOf(r, tenants)
				all = append(all, r)
				return true
			}))
		}
	}
	return all
}

func tenantOf(r record, byNumber map[string]string) string {
	if r.row == nil {
		return ""
	}
	if r.class == wire.ClassTimeline && (r.key[0] == 'a' || r.key[0] == 'e') {
		return byNumber[r.key[1:3]]
	}
	if r.row.Kind == dropped.Prefix {
		note, _ := dropped.Parse([]byte(r.stored))
		return note.Tenant
	}
	rest := r.key[len(r.row.Kind):]
	switch r.row.Key {
	case records.TenantNumber, records.Series:
		return byNumber[rest[:2]]
	case records.TenantFirst:
		name, _, _ := bytes.Cut([]byte(rest), []byte{0})
		return string(name)
	}
	return ""
}

// unseal replaces each encrypted part of a value by its plain text. Such a part follows its length or ends the value.
func unseal(t *testing.T, ring *seal.Ring, class wire.Class, key, value []byte) (plain []byte) {
	const headerSize = 5 // the version, and the ID of the key
	header := ring.Seal(nil, nil, nil)[:headerSize]
	for {
		start := bytes.Index(value, header)
		if start < 0 {
			return append(plain, value...)
		}
		text, size := openPart(ring, class, key, value[:start], value[start:])
		if size == 0 {
			t.Fatalf("The test cannot decrypt a part of the record %q of class %q. Add its additional data to openPart.", key, class)
		}
		plain = slices.Concat(plain, value[:start], text)
		value = value[start+size:]
	}
}

// openPart decrypts the part with which rest begins, and returns its size, or 0 if that fails.
func openPart(ring *seal.Ring, class wire.Class, key, before, rest []byte) (text []byte, size int) {
	sizes := []int{len(rest)}
	for width := 1; width <= min(3, len(before)); width++ {
		length, _ := binary.Uvarint(before[len(before)-width:])
		sizes = append(sizes, min(int(length), len(rest)))
	}
	device := key[:min(8, len(key))]
	places := [][]byte{nodeenv.SealPlace(class, key), nodeenv.SealPlace(wire.ClassCredentials, device), nodeenv.SealPlace(wire.ClassContact, device), key}
	for _, size := range sizes {
		for _, place := range places {
			text, err := ring.Open(nil, rest[:size], place)
			if err == nil {
				return text, size
			}
		}
	}
	return nil, 0
}

// where returns the records for which isWanted is true.
func (s snapshot) where(isWanted func(record) bool) (some snapshot) {
	for _, r := range s {
		if isWanted(r) {
			some = append(some, r)
		}
	}
	return some
}

func (s snapshot) ofRow(name string) snapshot {
	return s.where(func(r record) bool { return r.row != nil && r.row.Name == name })
}

func (s snapshot) byAddress() map[address]record {
	index := make(map[address]record, len(s))
	for _, r := range s {
		index[r.address] = r
	}
	return index
}

// mentionOf returns a function that reports whether a record refers to one of the given managed objects, or to one of
// the operations, bulk operations and campaigns that they have in the snapshot. If a key names its object, only the key
// counts, because a text may also name others.
func (s snapshot) mentionOf(objects []device) func(record) bool {
	numbers := map[uint64]bool{}
	var names [][]byte
	for _, d := range objects {
		numbers[uint64(d.ID)] = true
		names = append(names, []byte(`"`+d.ID.String()+`"`))
		if d.Endpoint != "" {
			names = append(names, []byte(d.Endpoint))
		}
	}
	for _, r := range s {
		if r.class == wire.ClassByDevice && numbers[binary.BigEndian.Uint64([]byte(r.key))] {
			operation := binary.BigEndian.Uint64([]byte(r.key[8:]))
			numbers[operation] = true
			names = append(names, []byte(strconv.FormatUint(operation, 10)))
		}
	}
	jobs := map[string]bool{}
	for _, r := range slices.Concat(s.ofRow("outcomes of bulk operations"), s.ofRow("participants of campaigns")) {
		job, object := r.key[1:len(r.key)-8], r.key[len(r.key)-8:]
		jobs[job] = jobs[job] || numbers[binary.BigEndian.Uint64([]byte(object))]
	}
	known := map[string]bool{}
	return func(r record) bool {
		if r.class == wire.ClassBulk && jobs[r.key[1:]] {
			return true
		}
		text := []byte(r.text())
		if r.row != nil && (r.row.IsByDevice() || r.row.Key == records.Series || r.row.Key == records.TenantNumber) {
			text = []byte(r.key)
		}
		isMentioned, isKnown := known[string(text)]
		if isKnown {
			return isMentioned
		}
		for i := 0; i+8 <= len(text) && !isMentioned; i++ {
			isMentioned = numbers[binary.BigEndian.Uint64(text[i:])]
		}
		isMentioned = isMentioned || slices.ContainsFunc(names, func(name []byte) bool { return bytes.Contains(text, name) })
		known[string(text)] = isMentioned
		return isMentioned
	}
}
