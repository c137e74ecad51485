package gateway

import (
	"cmp"
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/nodes"
	"dormouse/codec/wire"
)

// MaxEndDevices bounds those of one gateway, with those that have left. Their places fit in placeBits.
const MaxEndDevices = 1000

const placeBits = 10

// ErrRecord is the error for stored bytes that this package did not write.
var ErrRecord = errors.New("gateway: malformed record")

// The kinds of records of wire.ClassGateway, and the version that each begins with.
const (
	kindEntry   = 'e'
	kindPrefix  = 'p'
	kindState   = 's'
	kindWaiting = 'w'

	recordVersion = 1
)

// Store reads what is committed. Keys are without class and shard.
type Store interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Records are those of one gateway.
type Records struct {
	Store   Store
	Shard   ids.Shard
	Gateway ids.Endpoint
}

func (r Records) key(kind byte) []byte { return append(r.Gateway.Append(make([]byte, 0, 24)), kind) }

// read calls parse with a record, if there is one.
func (r Records) read(key []byte, parse func(*wire.Fields)) (found bool, err error) {
	value, found, err := r.Store.Get(r.Shard, wire.ClassGateway, key, nil)
	if err != nil || !found {
		return false, err
	}
	return true, parseRecord(value, parse)
}

// each calls parse with each record of a kind, and the end of its key.
func (r Records) each(kind byte, parse func(key []byte, f *wire.Fields)) (malformed error) {
	prefix := r.key(kind)
	err := r.Store.Scan(r.Shard, wire.ClassGateway, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		malformed = parseRecord(value, func(f *wire.Fields) { parse(key[len(prefix):], f) })
		return malformed == nil
	})
	return cmp.Or(err, malformed)
}

func parseRecord(value []byte, parse func(*wire.Fields)) error {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		return ErrRecord
	}
	if parse(&f); f.Err() != nil {
		return ErrRecord
	}
	return nil
}

// Drop deletes them all.
func (r Records) Drop(b *wire.Batch) {
	prefix := wire.EndpointKey(r.Gateway)
	b.DeleteRange(wire.ClassGateway, prefix, wire.PrefixEnd(prefix))
}

// Entry is an end device in the directory of its gateway.
type Entry struct {
	ID       ids.Endpoint // 0: there is none
	Place    uint16       // its own until it is deleted
	Instance uint16       // of the object
	Prefix   string       // "": it has left
}

func (x *Entry) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(x.ID.Append(append(dst, recordVersion)), x.Place)
	return wire.AppendText(binary.BigEndian.AppendUint16(dst, x.Instance), x.Prefix)
}

func (x *Entry) parse(f *wire.Fields) {
	if *x = (Entry{ids.Endpoint(f.Uint64()), f.Uint16(), f.Uint16(), f.Text()}); x.Place >= MaxEndDevices {
		*x = Entry{}
		f.Fail()
	}
}

func (r Records) entryKey(place uint16) []byte {
	return binary.BigEndian.AppendUint16(r.key(kindEntry), place)
}

func (r Records) prefixKey(prefix string) []byte { return append(r.key(kindPrefix), prefix...) }

// At reads the entry at a place, the zero Entry for none.
func (r Records) At(place uint16) (x Entry, err error) {
	_, err = r.read(r.entryKey(place), x.parse)
	return x, err
}

// Owner reads who has a prefix. One that is known and has no ID belongs to an instance that was refused.
func (r Records) Owner(prefix string) (x Entry, known bool, err error) {
	known, err = r.read(r.prefixKey(prefix), x.parse)
	return x, known, err
}

// Directory is all entries of a gateway in memory.
type Directory struct {
	records Records
	places  []Entry
	owners  map[string]Entry // by prefix
}

// Directory reads it.
func (r Records) Directory() (*Directory, error) {
	d := r.EmptyDirectory()
	return d, errors.Join(r.each(kindEntry, func(_ []byte, f *wire.Fields) {
		var x Entry
		x.parse(f)
		d.place(x)
	}), r.each(kindPrefix, func(_ []byte, f *wire.Fields) {
		var x Entry
		x.parse(f)
		d.owners[x.Prefix] = x
	}))
}

// EmptyDirectory is that of a gateway without records.
func (r Records) EmptyDirectory() *Directory {
	return &Directory{records: r, owners: map[string]Entry{}}
}

func (d *Directory) place(x Entry) {
	for len(d.places) <= int(x.Place) {
		d.places = append(d.places, Entry{})
	}
	d.places[x.Place] = x
}

// At is Records.At.
func (d *Directory) At(place uint16) (x Entry) {
	if int(place) < len(d.places) {
		x = d.places[place]
	}
	return x
}

// Owner is Records.Owner.
func (d *Directory) Owner(prefix string) (x Entry, known bool) {
	x, known = d.owners[prefix]
	return x, known
}

// Owners returns a copy of who has each prefix.
func (d *Directory) Owners() map[string]Entry { return maps.Clone(d.owners) }

// Entries returns a copy of all, by their places.
func (d *Directory) Entries() []Entry {
	return slices.DeleteFunc(slices.Clone(d.places), func(x Entry) bool { return x.ID == 0 })
}

// FreePlace returns the first place without an end device. ok is false if the gateway has too many.
func (d *Directory) FreePlace() (place uint16, ok bool) {
	i := slices.IndexFunc(d.places, func(x Entry) bool { return x.ID == 0 })
	if i < 0 {
		i = len(d.places)
	}
	return uint16(i), i < MaxEndDevices
}

// Set puts an entry at its place, and writes what that changes. One without an ID frees the place.
func (d *Directory) Set(x Entry, b *wire.Batch) {
	old := d.At(x.Place)
	if old == x {
		return
	}
	if old.Prefix != "" && d.owners[old.Prefix] == old {
		d.dropPrefix(old.Prefix, b)
	}
	if d.place(x); x.ID == 0 {
		b.Delete(wire.ClassGateway, d.records.entryKey(x.Place))
		return
	}
	if b.Put(wire.ClassGateway, d.records.entryKey(x.Place), x.append(nil)); x.Prefix != "" {
		d.setPrefix(x, b)
	}
}

// SetRefused notes the prefixes of all instances that are no end devices.
func (d *Directory) SetRefused(refused []Refusal, b *wire.Batch) {
	wanted := map[string]bool{}
	for _, r := range refused {
		if _, known := d.owners[r.Prefix]; !known && nodes.IsPrefix(r.Prefix) {
			d.setPrefix(Entry{Instance: r.Number, Prefix: r.Prefix}, b)
		}
		wanted[r.Prefix] = true
	}
	for _, prefix := range slices.Sorted(maps.Keys(d.owners)) {
		if d.owners[prefix].ID == 0 && !wanted[prefix] {
			d.dropPrefix(prefix, b)
		}
	}
}

func (d *Directory) setPrefix(x Entry, b *wire.Batch) {
	d.owners[x.Prefix] = x
	b.Put(wire.ClassGateway, d.records.prefixKey(x.Prefix), x.append(nil))
}

func (d *Directory) dropPrefix(prefix string, b *wire.Batch) {
	delete(d.owners, prefix)
	b.Delete(wire.ClassGateway, d.records.prefixKey(prefix))
}

// Contradicts reports that a gateway has said of an instance what the directory does not have. The
// instance may lack its Device ID or its prefix. idOf hashes a Device ID.
func (d *Directory) Contradicts(said Instance, idOf func(string) ids.Endpoint) bool {
	var x Entry
	if i := slices.IndexFunc(d.places, func(x Entry) bool { return x.Prefix != "" && x.Instance == said.Number }); i >= 0 {
		x = d.places[i]
	}
	return said.DeviceID != "" && idOf(said.DeviceID) != x.ID || said.Prefix != "" && said.Prefix != x.Prefix
}
