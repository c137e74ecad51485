package changelog

import (
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Reader identifies a consumer, such as a subscription or a stream, that reads a tenant's change log in
// all shards.
type Reader struct {
	Tenant string // the tenant's name as it appears in stored records
	ID     uint64 // either random or otherwise never reused
	// Service is the service that created the reader, which lets each service find its own orphaned
	// readers. It is stored, but ID alone identifies a reader within a tenant.
	Service Service
}

// Service identifies a part of the server that creates readers of the change log. The numeric values
// are stored, so they must not change.
type Service uint8

// The services that read the change log.
const (
	Subscriptions Service = iota
	Streams
	Notifications
)

// Key returns the storage key of the reader's record. It is also the prefix of the keys of the reader's
// dead letters (undeliverable messages).
func (r Reader) Key() []byte { return recordKey(r.Tenant, r.ID) }

// Place is the stored record of a reader in one shard: the kinds of changes that the reader wants, and
// its position in the log.
type Place struct {
	Reader     Reader
	Kinds      Kinds
	Generation uint64 // starts at 1, and increases each time that the reader is repositioned
	Cursor     Cursor
	// Since is the log's last row number at the time when the reader last added kinds. Gaps for kinds
	// that were not logged before that number are not reported, because the reader has missed nothing.
	// After the reader has been repositioned, Since is 0, or the row number after which it has skipped changes.
	Since uint64
	Lease time.Time // when the reader expires; zero if it never does
}

// Put adds a write of the reader's record to the batch.
func (p *Place) Put(b *wire.Batch) {
	value := []byte{version, byte(p.Reader.Service)}
	value = binary.AppendUvarint(binary.AppendUvarint(value, uint64(p.Kinds)), p.Generation)
	value = binary.AppendUvarint(p.Cursor.Append(value), p.Since)
	b.Put(wire.ClassReader, p.Reader.Key(), wire.AppendTime(value, p.Lease))
}

// ParsePlace decodes the key and the value of a reader's record, as written by Place.Put.
func ParsePlace(key, value []byte) (Place, error) {
	tenant, id, ok := cutKey(key)
	f := wire.NewFields(value)
	ok = ok && f.Byte() == version
	p := Place{Reader{string(tenant), id, Service(f.Byte())}, Kinds(f.Uvarint()), f.Uvarint(), ReadCursor(&f), f.Uvarint(), f.Time()}
	if !ok || f.Err() != nil {
		return Place{}, fmt.Errorf("cannot decode the stored position of reader %x: %w", key, wire.ErrFields)
	}
	return p, nil
}

// Delete adds the deletion of the reader's record to the batch. For a subscription, it also deletes the
// dead letters.
func (r Reader) Delete(b *wire.Batch) {
	b.Delete(wire.ClassReader, r.Key())
	if r.Service == Subscriptions { // streams are too short-lived to leave a range tombstone each
		b.DeleteRange(wire.ClassDeadLetter, r.Key(), wire.PrefixEnd(r.Key()))
	}
}

// AllReaders returns the records of the readers of all tenants in a shard, sorted by tenant.
func AllReaders(s wire.Reader, shard ids.Shard) ([]Place, error) {
	return scanReaders(s, shard, nil, nil)
}

// Readers returns the records of all readers of this tenant's log in this shard.
func (l Log) Readers() ([]Place, error) {
	return scanReaders(l.State, l.Shard, prefix(l.Tenant), wire.PrefixEnd(prefix(l.Tenant)))
}

func scanReaders(s wire.Reader, shard ids.Shard, from, to []byte) (all []Place, err error) {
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

// KindsOf returns the set of all change kinds that at least one of the given change log readers has asked
// for.
func KindsOf(readers []Place) (kinds Kinds) {
	for i := range readers {
		kinds |= readers[i].Kinds
	}
	return kinds
}

// Restore starts a new change log for a reader, such as a subscription, that is restored from a backup.
// Backups do not contain the log's rows, so the new log begins with a gap entry, which tells the reader that
// the changes from the time of the backup until now are missing.
func (p *Place) Restore(b *wire.Batch, now, backup time.Time) {
	r := Row{Number: max(NumberAt(now), p.Cursor.Number+1), Total: rowOverhead, Gap: Gap{AllKinds, Restored, NumberAt(backup)}}
	b.Put(wire.ClassChange, recordKey(p.Reader.Tenant, r.Number), r.append(nil))
	b.Put(wire.ClassChange, prefix(p.Reader.Tenant), nil)
}
