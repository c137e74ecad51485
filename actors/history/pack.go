package history

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// chunks writes the rows of one device and bucket as chunks, in their order.
type chunks struct {
	place  *Place
	batch  *wire.Batch
	after  series.Key // the last row of a chunk of several: those before it get one each
	rows   []series.Point
	values int
}

// pack begins behind what the device has in the bucket already.
func (p *Place) pack(b series.Bucket, batch *wire.Batch) (*chunks, error) {
	c := &chunks{place: p, batch: batch}
	var failed error
	scan := p.State.Scan(p.Shard, wire.ClassChunk, p.key(b.Start(), 0), p.end(b.End()), true, func(key, value []byte) bool {
		if series.ChunkLen(value) == 1 {
			return true
		}
		k, _, err := series.ParseKey(key)
		if err == nil {
			var points []series.Point
			if points, err = series.ParseChunk(value, k.Time, noColumns); err == nil {
				last := &points[len(points)-1]
				c.after = series.Key{Device: p.Device, Time: last.Time, N: last.N}
			}
		}
		failed = err
		return false
	})
	return c, cmp.Or(failed, scan)
}

// add takes the next row, whose slices it keeps.
func (c *chunks) add(point series.Point) {
	if c.after.Time != 0 && (series.Key{Device: c.after.Device, Time: point.Time, N: point.N}).Compare(c.after) < 0 {
		c.put([]series.Point{point})
		return
	}
	if c.isFull(&point) {
		c.flush()
	}
	c.rows = append(c.rows, point)
	c.values += len(point.Values)
}

// isFull reports whether the chunk that is being filled has no room for a point.
func (c *chunks) isFull(next *series.Point) bool {
	return len(c.rows) == series.MaxChunk || c.values+len(next.Values) > series.MaxChunkValues
}

func (c *chunks) flush() {
	if len(c.rows) > 0 {
		c.put(c.rows)
	}
	c.rows, c.values = c.rows[:0], 0
}

func (c *chunks) put(points []series.Point) {
	c.batch.Put(wire.ClassChunk, c.place.key(points[0].Time, points[0].N), series.AppendChunk(nil, points))
}

// parsePoint reads a row; it copies what it keeps.
func parsePoint(key, value []byte) (k series.Key, p series.Point, err error) {
	if k, _, err = series.ParseKey(key); err == nil {
		err = series.ParseRow(append([]byte(nil), value...), &p.Row)
	}
	p.Time, p.N = k.Time, k.N
	return k, p, err
}

// Packer packs the buckets of a shard that are over, one after the other, and goes on where
// it stood. Its state is a record of the shard.
type Packer struct {
	State State
	Shard ids.Shard

	closed series.Bucket // those below it take no rows any more
	flying bool          // a step is on its way to the log
	at     []byte        // the last key that is packed in the range of its tenant and bucket; nil: none is begun
}

// packerKey names the record (wire.ClassMeta): version(1) closed(2) [key of the last row].
var packerKey = []byte("series")

const packerVersion = 1

// Load reads where the shard stands.
func (p *Packer) Load() error {
	value, found, err := p.State.Get(p.Shard, wire.ClassMeta, packerKey, nil)
	if err != nil || !found {
		return err
	}
	if len(value) < 3 || value[0] != packerVersion {
		return fmt.Errorf("history: %w of what is packed in shard %d", series.ErrRecord, p.Shard)
	}
	p.closed, p.at = series.Bucket(binary.BigEndian.Uint16(value[1:])), nil
	if len(value) > 3 {
		p.at = value[3:]
	}
	return nil
}

// Closed is the first bucket that takes rows.
func (p *Packer) Closed() series.Bucket { return p.closed }

// Close has no bucket below b take rows any more. Recorders must know it from the moment at
// which the batch is proposed, and Step may come when it is committed.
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

// Ended tells the fate of the batch of a step. Where it was lost the packer stands where it
// stood before.
func (p *Packer) Ended(err error) {
	p.flying = false
	if err != nil {
		closed := p.closed
		if p.Load() != nil { // the next step fails, too, and so on until it can be read
			p.at = []byte{}
		}
		p.closed = max(p.closed, closed)
	}
}

// Step packs some rows more, until the batch has grown by about budget bytes. done: there is
// nothing left to do. It reads what is committed, so the batch of the step before must be: see Ended.
func (p *Packer) Step(budget int, batch *wire.Batch) (done bool, err error) {
	p.flying = true
	tenant, bucket, first, err := p.next()
	if err != nil || first == nil {
		return true, err
	}
	end := wire.PrefixEnd(bucket.Append(nil, tenant))
	var c *chunks
	size, whole := len(batch.Bytes()), true
	scan := p.State.Scan(p.Shard, wire.ClassMeasurement, first, end, false, func(key, value []byte) bool {
		k, point, bad := parsePoint(key, value)
		if err = bad; err != nil {
			return false
		}
		if c == nil || c.place.Device != k.Device || len(c.rows) == 0 || c.isFull(&point) { // between two chunks
			if c != nil {
				c.flush()
				if whole = len(batch.Bytes())-size < budget; !whole {
					return false
				}
			}
			if c == nil || c.place.Device != k.Device {
				place := &Place{p.State, p.Shard, tenant, k.Device}
				if c, err = place.pack(bucket, batch); err != nil {
					return false
				}
			}
		}
		c.add(point)
		p.at = append(p.at[:0], key...)
		return true
	})
	if err = cmp.Or(err, scan); err != nil {
		return true, fmt.Errorf("history: pack measurements of shard %d: %w", p.Shard, err)
	}
	if whole {
		if c != nil {
			c.flush()
		}
		batch.DeleteRange(wire.ClassMeasurement, bucket.Append(nil, tenant), end)
		p.at = nil
	}
	p.save(batch)
	return false, nil
}

// next is the first row that is to be packed, nil for none, and where it lies.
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
		if from = wire.PrefixEnd(tenantKey(tenant)); from == nil {
			return 0, 0, nil, nil
		}
	}
}

// Expire removes all that a tenant has of some classes in buckets that end before ms, if
// there is any.
func (p *Packer) Expire(t series.Tenant, ms int64, batch *wire.Batch, classes ...wire.Class) error {
	from, to := series.Bucket(0).Append(nil, t), series.BucketOf(ms).Append(nil, t)
	for _, class := range classes {
		err := p.State.Scan(p.Shard, class, from, to, false, func([]byte, []byte) bool {
			batch.DeleteRange(class, from, to)
			return false
		})
		if err != nil {
			return fmt.Errorf("history: remove what is old of shard %d: %w", p.Shard, err)
		}
	}
	return nil
}
