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
	State wire.Reader
	Shard ids.Shard

	closed series.Bucket // buckets below this one accept no more rows
	flying bool          // the batch of a step has not been committed yet
	at     []byte        // last packed key in the current tenant and bucket; nil between buckets
	rows   int           // the number of rows that Step has packed
	step   *PackStep     // the last step that Begin has returned, until Ended

	busy map[ids.Object]series.Tenant // see TakeBusy
}

// packerKey is the key of the metadata record that holds a shard's compaction progress. The record contains a version
// byte, the first open time bucket (2 bytes), and optionally the key of the last compacted measurement.
var packerKey = []byte("series")

const packerVersion = 1

// Load reads the packer's stored progress from the shard.
func (p *Packer) Load() error {
	value, found, err := p.State.Get(p.Shard, wire.ClassMeta, packerKey, nil)
	if err != nil || !found {
		return err
	}
	if len(value) < 3 || value[0] != packerVersion {
		return fmt.Errorf("%w: cannot read the progress of measurement compaction in shard %d", series.ErrRecord, p.Shard)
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

// Close marks all time buckets before b as ready for compaction, so that they accept no more uncompacted measurements.
// The batch must be committed before [Packer.Step] is called.
func (p *Packer) Close(b series.Bucket, batch *wire.Batch) {
	if b > p.closed {
		// Recorders obey this without waiting for the commit, because their writes are committed after batch.
		p.closed = b
		p.save(batch)
	}
}

func (p *Packer) save(batch *wire.Batch) {
	value := binary.BigEndian.AppendUint16([]byte{packerVersion}, uint16(p.closed))
	batch.Put(wire.ClassMeta, packerKey, append(value, p.at...))
}

// Ended tells the Packer the result of committing its last compaction step. After an error, the Packer rewinds to its
// stored progress, so that the step is repeated.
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

// Step compacts the next measurements, adding about budget bytes to the batch. It reports whether compaction is
// finished. The previous step must have been committed (see [Packer.Ended]), because Step reads only committed data.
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
		return true, fmt.Errorf("cannot compact the measurements of shard %d: %w", p.Shard, err)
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

// Expire adds the deletion of a tenant's expired records of the given classes to the batch. It deletes only whole time
// buckets that end at or before Unix millisecond ms.
func (p *Packer) Expire(t series.Tenant, ms int64, batch *wire.Batch, classes ...wire.Class) error {
	from := series.Bucket(0).Append(nil, t)
	to := series.BucketOf(ms).Append(nil, t)
	for _, class := range classes {
		// Write nothing for a class that has no expired records.
		err := p.State.Scan(p.Shard, class, from, to, false, func([]byte, []byte) bool {
			batch.DeleteRange(class, from, to)
			return false
		})
		if err != nil {
			return fmt.Errorf("cannot remove expired data from shard %d: %w", p.Shard, err)
		}
	}
	return nil
}
