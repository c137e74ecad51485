package history

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Packer compacts a shard's individually stored measurements (rows) into larger records (chunks). It works
// through the closed time buckets, those that accept no new rows, one after another. Its progress is stored
// in the shard, so it can resume where it stopped.
type Packer struct {
	State State
	Shard ids.Shard

	closed series.Bucket // buckets below this one accept no more rows
	flying bool          // the batch of a step has not been committed yet
	at     []byte        // last packed key in the current tenant and bucket; nil between buckets
	rows   int           // the number of rows that Step has packed
	step   *PackStep     // the last step that Begin has returned, until Ended

	busy map[ids.Object]series.Tenant // see TakeBusy
}

// packerKey is the key of the wire.ClassMeta record that holds the Packer's state: version(1) closed(2)
// [key of the last packed row].
var packerKey = []byte("series")

const packerVersion = 1

// Load reads the packer's stored progress from the shard.
func (p *Packer) Load() error {
	value, found, err := p.State.Get(p.Shard, wire.ClassMeta, packerKey, nil)
	if err != nil || !found {
		return err
	}
	if len(value) < 3 || value[0] != packerVersion {
		return fmt.Errorf("history: %w: cannot read the progress of measurement compaction in shard %d", series.ErrRecord, p.Shard)
	}
	p.closed = series.Bucket(binary.BigEndian.Uint16(value[1:]))
	p.at = nil
	if len(value) > 3 {
		p.at = value[3:]
	}
	return nil
}

// Closed returns the boundary of compaction: the first time bucket that still accepts individually stored
// measurements (rows). All earlier buckets are closed and may be compacted.
func (p *Packer) Closed() series.Bucket { return p.closed }

// Close marks all time buckets before b as ready for compaction, and writes that to batch. Those buckets then
// accept no more individually stored measurements. Recorders obey this immediately, without waiting for the
// commit, because their writes are committed after batch. [Packer.Step] may be called once batch is
// committed.
func (p *Packer) Close(b series.Bucket, batch *wire.Batch) {
	if b > p.closed {
		p.closed = b
		p.save(batch)
	}
}

func (p *Packer) save(batch *wire.Batch) {
	value := binary.BigEndian.AppendUint16([]byte{packerVersion}, uint16(p.closed))
	batch.Put(wire.ClassMeta, packerKey, append(value, p.at...))
}

// Ended tells the packer whether the batch of the last Step was committed. If err is not nil, the
// packer returns to its stored position.
func (p *Packer) Ended(err error) {
	p.flying = false
	p.step = nil
	if err != nil {
		closed := p.closed
		if p.Load() != nil { // make the following steps fail until the state can be read
			p.at = []byte{}
		}
		p.closed = max(p.closed, closed)
	}
}

// Step compacts more measurements into chunks, until batch has grown by about budget bytes. The result done
// is true if nothing is left to compact. Step reads only committed data, so the previous step's batch must
// have been committed first (see [Packer.Ended]).
func (p *Packer) Step(budget int, batch *wire.Batch) (done bool, err error) {
	p.flying = true
	tenant, bucket, first, err := p.next()
	if err != nil || first == nil {
		return true, err
	}
	end := wire.PrefixEnd(bucket.Append(nil, tenant))
	var rows rowBuffer
	place := Place{p.State, p.Shard, tenant, 0}
	size := len(batch.Bytes())
	count := 0
	whole := true
	scan := p.State.Scan(p.Shard, wire.ClassMeasurement, first, end, false, func(key, value []byte) bool {
		var k series.Key
		if k, _, err = series.ParseKey(key); err != nil {
			return false
		}
		if n := len(rows.points); n > 0 && k.Device != place.Device {
			err = rows.packInto(place, batch)
			whole = len(batch.Bytes())-size < budget && count < maxStepRows
		} else if n >= series.MaxChunk { // the next step continues with this device
			whole = rows.bytes < budget/2 && count < maxStepRows
		}
		whole = whole && rows.bytes < maxStepBytes
		if err != nil || !whole {
			return false
		}
		n := series.CountRows(value)
		k.N += uint16(n - 1)
		place.Device = k.Device
		p.at = k.Append(p.at[:0], tenant)
		count += n
		err = rows.add(key, value)
		return err == nil
	})
	p.rows += count
	if err == nil {
		err = rows.packInto(place, batch)
	}
	if err = cmp.Or(err, scan); err != nil {
		return true, fmt.Errorf("history: cannot compact the measurements of shard %d: %w", p.Shard, err)
	}
	if whole {
		batch.DeleteRange(wire.ClassMeasurement, bucket.Append(nil, tenant), end)
		p.at = nil
	}
	p.save(batch)
	return false, nil
}

// next returns the key of the next measurement to compact, with its tenant and time bucket. The key is nil if
// the closed time buckets have nothing left to compact.
func (p *Packer) next() (t series.Tenant, b series.Bucket, first []byte, err error) {
	if p.at != nil {
		k, tenant, err := series.ParseKey(p.at)
		return tenant, series.BucketOf(k.Time), append(append([]byte(nil), p.at...), 0), err
	}
	for from := []byte(nil); ; {
		key, err := firstKey(p.State, p.Shard, wire.ClassMeasurement, from, nil)
		if err != nil || key == nil {
			return 0, 0, nil, err
		}
		k, tenant, err := series.ParseKey(key)
		if err != nil || series.BucketOf(k.Time) < p.closed {
			return tenant, series.BucketOf(k.Time), key, err
		}
		from = wire.PrefixEnd(tenantKey(tenant))
		if from == nil {
			return 0, 0, nil, nil
		}
	}
}

// Expire writes to batch the deletion of the tenant's records of the given classes in all time buckets
// that end by ms (Unix milliseconds). It writes nothing for a class that has no such records.
func (p *Packer) Expire(t series.Tenant, ms int64, batch *wire.Batch, classes ...wire.Class) error {
	from := series.Bucket(0).Append(nil, t)
	to := series.BucketOf(ms).Append(nil, t)
	for _, class := range classes {
		err := p.State.Scan(p.Shard, class, from, to, false, func([]byte, []byte) bool {
			batch.DeleteRange(class, from, to)
			return false
		})
		if err != nil {
			return fmt.Errorf("history: cannot remove expired data from shard %d: %w", p.Shard, err)
		}
	}
	return nil
}
