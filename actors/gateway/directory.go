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

// MaxEndDevices is the maximum number of end devices per gateway, including those that have left it. The
// limit ensures that an end device's index (Entry.Place) fits in placeBits bits.
const MaxEndDevices = 1000

const placeBits = 10

// ErrRecord is returned when a stored gateway record is malformed.
var ErrRecord = errors.New("malformed record")

// The key bytes that identify the kinds of records in wire.ClassGateway, and the format version with
// which each record begins.
const (
	kindEntry   = 'e'
	kindPrefix  = 'p'
	kindState   = 's'
	kindWaiting = 'w'

	recordVersion = 1
)

// Records gives access to the stored records of one gateway.
type Records struct {
	Store   wire.Reader
	Shard   ids.Shard
	Gateway ids.Endpoint
}

func (r Records) key(kind byte) []byte { return append(r.Gateway.Append(make([]byte, 0, 24)), kind) }

// read loads the gateway record with the given key and passes its fields to parse. found is false if
// the record does not exist.
func (r Records) read(key []byte, parse func(*wire.Fields)) (found bool, err error) {
	value, found, err := r.Store.Get(r.Shard, wire.ClassGateway, key, nil)
	if err != nil || !found {
		return false, err
	}
	return true, parseRecord(value, parse)
}

// each calls the function parse for each of the gateway's stored records of the given kind. It passes the
// record's fields, and the part of the record's key that follows the kind byte. It stops at the first error.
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
	parse(&f)
	if f.Err() != nil {
		return ErrRecord
	}
	return nil
}

// Drop adds the deletion of all of the gateway's records to the batch.
func (r Records) Drop(b *wire.Batch) {
	prefix := wire.EndpointKey(r.Gateway)
	b.DeleteRange(wire.ClassGateway, prefix, wire.PrefixEnd(prefix))
}

// Entry describes one end device in the directory of its gateway.
type Entry struct {
	ID       ids.Endpoint // the end device's ID; 0 if the entry is empty
	Place    uint16       // the index in the directory, fixed until the end device is deleted
	Instance uint16       // the end device's instance of object 25
	Prefix   string       // the path prefix at the gateway; "" if the end device has left
}

func (x *Entry) append(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint16(x.ID.Append(append(dst, recordVersion)), x.Place)
	return wire.AppendText(binary.BigEndian.AppendUint16(dst, x.Instance), x.Prefix)
}

func (x *Entry) parse(f *wire.Fields) {
	*x = (Entry{ids.Endpoint(f.Uint64()), f.Uint16(), f.Uint16(), f.Text()})
	if x.Place >= MaxEndDevices {
		*x = Entry{}
		f.Fail()
	}
}

func (r Records) entryKey(place uint16) []byte {
	return binary.BigEndian.AppendUint16(r.key(kindEntry), place)
}

func (r Records) prefixKey(prefix string) []byte { return append(r.key(kindPrefix), prefix...) }

// At reads the directory entry with the given index from the store. It returns the zero Entry if that
// index is unused.
func (r Records) At(place uint16) (x Entry, err error) {
	_, err = r.read(r.entryKey(place), x.parse)
	return x, err
}

// Owner reads the directory entry of the end device that the gateway serves under the given path prefix. The
// result known is false if the prefix is not in the directory. If the prefix is known but the entry's ID is
// 0, the server has rejected the instance of object 25 that announced the prefix.
func (r Records) Owner(prefix string) (x Entry, known bool, err error) {
	known, err = r.read(r.prefixKey(prefix), x.parse)
	return x, known, err
}

// Directory is the in-memory list of a gateway's end devices, indexed by position and by prefix.
type Directory struct {
	records Records
	places  []Entry
	owners  map[string]Entry // keyed by prefix
}

// Directory loads the gateway's complete directory of end devices from the store.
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

// EmptyDirectory returns a Directory without entries, for a gateway that has no stored records.
func (r Records) EmptyDirectory() *Directory {
	return &Directory{records: r, owners: map[string]Entry{}}
}

func (d *Directory) place(x Entry) {
	for len(d.places) <= int(x.Place) {
		d.places = append(d.places, Entry{})
	}
	d.places[x.Place] = x
}

// At returns the entry with the given index, or the zero Entry if that index is unused.
func (d *Directory) At(place uint16) (x Entry) {
	if int(place) < len(d.places) {
		x = d.places[place]
	}
	return x
}

// Owner returns the entry of the end device that the gateway serves under the given path prefix. The result
// known is false if the prefix is not in the directory. A known entry with the ID 0 means that the server has
// rejected the end device.
func (d *Directory) Owner(prefix string) (x Entry, known bool) {
	x, known = d.owners[prefix]
	return x, known
}

// Owners returns a copy of the map from each of the gateway's path prefixes to the end device that is served
// under that prefix.
func (d *Directory) Owners() map[string]Entry { return maps.Clone(d.owners) }

// Entries returns a copy of the entries of all end devices, sorted by Entry.Place.
func (d *Directory) Entries() []Entry {
	return slices.DeleteFunc(slices.Clone(d.places), func(x Entry) bool { return x.ID == 0 })
}

// FreePlace returns the lowest directory index that no end device uses. ok is false if the gateway
// already has MaxEndDevices end devices.
func (d *Directory) FreePlace() (place uint16, ok bool) {
	i := slices.IndexFunc(d.places, func(x Entry) bool { return x.ID == 0 })
	if i < 0 {
		i = len(d.places)
	}
	return uint16(i), i < MaxEndDevices
}

// Set stores x at the index x.Place, and adds the resulting changes of the records to the batch. An
// entry with the ID 0 frees the index.
func (d *Directory) Set(x Entry, b *wire.Batch) {
	old := d.At(x.Place)
	if old == x {
		return
	}
	if old.Prefix != "" && d.owners[old.Prefix] == old {
		d.dropPrefix(old.Prefix, b)
	}
	d.place(x)
	if x.ID == 0 {
		b.Delete(wire.ClassGateway, d.records.entryKey(x.Place))
		return
	}
	b.Put(wire.ClassGateway, d.records.entryKey(x.Place), x.append(nil))
	if x.Prefix != "" {
		d.setPrefix(x, b)
	}
}

// SetRefused records the path prefixes of the Gateway object's instances that the server has rejected as end
// devices. They replace the prefixes recorded earlier, and the resulting writes are added to the batch.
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

// Contradicts reports whether the Device ID or the path prefix that a gateway has reported for one of its end
// devices differs from the stored directory. The argument said holds the reported values, and an empty value
// is not compared. The callback idOf converts a Device ID into the ID of an endpoint.
func (d *Directory) Contradicts(said Instance, idOf func(string) ids.Endpoint) bool {
	var x Entry
	if i := slices.IndexFunc(d.places, func(x Entry) bool { return x.Prefix != "" && x.Instance == said.Number }); i >= 0 {
		x = d.places[i]
	}
	return said.DeviceID != "" && idOf(said.DeviceID) != x.ID || said.Prefix != "" && said.Prefix != x.Prefix
}
