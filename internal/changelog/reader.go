package changelog

import (
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Reader names somebody who reads a tenant's log in all shards.
type Reader struct {
	Tenant string // as named in records
	ID     uint64 // random, or never used again
	// Service says who made the reader, so that each service finds its own orphans. It is stored,
	// but the ID alone tells the readers of a tenant apart.
	Service Service
}

// Service is a part of the server that has readers. The numbers are stored.
type Service uint8

// The services.
const (
	Subscriptions Service = iota
	Streams
	Notifications
)

// Key is the key of the reader's record. The keys of its dead letters begin with it.
func (r Reader) Key() []byte { return recordKey(r.Tenant, r.ID) }

// Place is the record of a reader in one shard.
type Place struct {
	Reader     Reader
	Kinds      Kinds
	Generation uint64 // from 1; rises each time that the reader is set to another time
	Cursor     Cursor
	// Since is the log's last number when the reader last asked for more kinds. It misses nothing
	// by kinds that were not logged before that. Since is 0 once it was set to another time.
	Since uint64
	Lease time.Time // when the reader ends; zero for never
}

// Put adds the record to a batch.
func (p *Place) Put(b *wire.Batch) {
	value := []byte{version, byte(p.Reader.Service)}
	value = binary.AppendUvarint(binary.AppendUvarint(value, uint64(p.Kinds)), p.Generation)
	value = binary.AppendUvarint(p.Cursor.Append(value), p.Since)
	b.Put(wire.ClassReader, p.Reader.Key(), wire.AppendTime(value, p.Lease))
}

// ParsePlace reads the record of a reader.
func ParsePlace(key, value []byte) (Place, error) {
	tenant, id, ok := cutKey(key)
	f := wire.NewFields(value)
	ok = ok && f.Byte() == version
	p := Place{Reader{string(tenant), id, Service(f.Byte())}, Kinds(f.Uvarint()), f.Uvarint(), ReadCursor(&f), f.Uvarint(), f.Time()}
	if !ok || f.Err() != nil {
		return Place{}, fmt.Errorf("changelog: reader %x: %w", key, wire.ErrFields)
	}
	return p, nil
}

// Delete deletes the reader's record and its dead letters.
func (r Reader) Delete(b *wire.Batch) {
	b.Delete(wire.ClassReader, r.Key())
	if r.Service == Subscriptions { // streams come and go too often to leave a range tombstone each
		b.DeleteRange(wire.ClassDeadLetter, r.Key(), wire.PrefixEnd(r.Key()))
	}
}

// AllReaders returns the readers of all tenants in a shard, sorted by tenant.
func AllReaders(s State, shard ids.Shard) ([]Place, error) { return scanReaders(s, shard, nil, nil) }

// Readers returns the readers of the log.
func (l Log) Readers() ([]Place, error) {
	return scanReaders(l.State, l.Shard, prefix(l.Tenant), wire.PrefixEnd(prefix(l.Tenant)))
}

func scanReaders(s State, shard ids.Shard, from, to []byte) (all []Place, err error) {
	scanErr := s.Scan(shard, wire.ClassReader, from, to, false, func(key, value []byte) bool {
		var p Place
		p, err = ParsePlace(key, value)
		all = append(all, p)
		return err == nil
	})
	if scanErr != nil {
		return nil, scanErr
	}
	return all, err
}

// KindsOf returns the kinds that any of the readers asks for.
func KindsOf(readers []Place) (kinds Kinds) {
	for i := range readers {
		kinds |= readers[i].Kinds
	}
	return kinds
}

// Restore begins the log of a restored reader with a gap, as a backup holds no rows.
func (p *Place) Restore(b *wire.Batch, now, backup time.Time) {
	r := Row{Number: max(NumberAt(now), p.Cursor.Number+1), Total: rowOverhead, Gap: Gap{AllKinds, Restored, NumberAt(backup)}}
	b.Put(wire.ClassChange, recordKey(p.Reader.Tenant, r.Number), r.append(nil))
	b.Put(wire.ClassChange, prefix(p.Reader.Tenant), nil)
}
