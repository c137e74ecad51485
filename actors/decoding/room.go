package decoding

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Limits on the jobs in one shard. They are soft: the caller checks [Room.IsFull] before it acknowledges a device's
// message, and Room.Add then takes all values of that message, and of responses to Reads. The jobs for decoders that run
// inside the node (Job.Inside) are counted separately.
const (
	MaxDevice = 1000      // waiting values per device
	MaxTenant = 10_000    // waiting jobs per tenant for decoder services
	MaxInside = 1_000_000 // waiting jobs per tenant for decoders inside the node, across all shards
	MaxBytes  = 32 << 20  // total size of a tenant's jobs in bytes

	// MaxWithDead is the number of a tenant's jobs, including its dead letters, at which dead letters give way.
	MaxWithDead = 100_000

	// overdraft is the multiple of MaxBytes at which Room.Add rejects values. Only responses to Reads can get there.
	overdraft = 8
)

var (
	// ErrValue is returned for a value of more than MaxValue bytes.
	ErrValue = errors.New("the value is too large for a decoder")
	// ErrTenant is returned if the tenant has used up its overdraft.
	ErrTenant = errors.New("too many values of the tenant are waiting to be decoded")
)

// Room adds and removes the decoder jobs of one shard, and counts them to enforce the limits. Only the
// goroutine that owns the shard may use a Room, except that any goroutine may call Forget.
type Room struct {
	State  wire.Reader
	Shard  ids.Shard
	Shards ids.Shards

	stale   atomic.Bool
	read    bool
	last    ids.Operation
	devices map[account[ids.Object]]values
	tenants map[account[string]]load
	dropped map[Queue][]byte // the key after the last evicted dead letter, even if not yet committed
	evicted int              // number of dead letters that the last Add evicted
	held    heldIndex
}

// values counts one device's waiting jobs and dead letters.
type values struct{ waiting, dead int }

// account is a map key for counting queued decoder jobs. It identifies a device or a tenant, and separates
// jobs for decoders inside the node (Job.Inside) from the others.
type account[T comparable] struct {
	of     T
	inside bool
}

// load holds the number and total size of a tenant's jobs, and the same figures for only the waiting
// jobs.
type load struct{ jobs, bytes, waiting, waitingBytes int }

func (r *Room) maxJobs(inside bool) int {
	if !inside {
		return MaxTenant
	}
	return max(MaxTenant, MaxInside/max(1, int(r.Shards)))
}

// IsFull reports whether the tenant or the device has reached its limit of waiting jobs, either for decoders that run
// inside the node or for decoder services. It does not read the store, and returns false while the jobs have not been
// counted.
func (r *Room) IsFull(tenant string, device ids.Object, inside bool) bool {
	if len(r.tenants) == 0 || !r.read || r.stale.Load() {
		return false
	}
	l := r.tenants[account[string]{tenant, inside}]
	return l.waiting >= r.maxJobs(inside) || l.waitingBytes >= MaxBytes || r.devices[account[ids.Object]{device, inside}].waiting >= MaxDevice
}

// Forget discards the job counts, so that they are reloaded from the store before the next change. Call
// it when a change was not committed. It is safe to call from any goroutine.
func (r *Room) Forget() { r.stale.Store(true) }

// count initializes the job counts by scanning all of the shard's jobs. It does nothing if the counts
// are already valid.
func (r *Room) count() error {
	if r.stale.Swap(false) {
		r.read = false
	}
	if r.read {
		return nil
	}
	r.devices = map[account[ids.Object]]values{}
	r.tenants = map[account[string]]load{}
	r.dropped = map[Queue][]byte{}
	r.held = heldIndex{devices: map[ids.Object][]heldKind{}, tenants: map[string]load{}}
	var failed error
	err := r.State.Scan(r.Shard, wire.ClassDecoding, nil, nil, false, func(key, value []byte) bool {
		p, err := ParsePlace(key)
		var device ids.Object
		if err == nil {
			device, err = DeviceOf(value)
		}
		failed = err
		if err == nil {
			r.adjustCounts(&p, device, value, 1)
			r.last = max(r.last, p.ID)
		}
		return err == nil
	})
	if err = errors.Join(err, failed); err != nil {
		return fmt.Errorf("cannot count the queued decoder jobs of shard %d: %w", r.Shard, err)
	}
	r.read = true
	return nil
}

// adjustCounts updates the counts of a job's tenant and device. n is 1 if the job record is added and -1 if it
// is removed.
func (r *Room) adjustCounts(p *Place, id ids.Object, record []byte, n int) {
	if p.IsHeld() {
		r.held.adjust(p, id, record, n)
		return
	}
	tenant := account[string]{p.Tenant, isInside(record)}
	device := account[ids.Object]{id, isInside(record)}
	l := r.tenants[tenant]
	v := r.devices[device]
	l.jobs += n
	l.bytes += n * len(record)
	if p.Dead {
		v.dead += n
	} else {
		v.waiting += n
		l.waiting += n
		l.waitingBytes += n * len(record)
	}
	r.tenants[tenant] = l
	if l.jobs <= 0 {
		delete(r.tenants, tenant)
	}
	r.devices[device] = v
	if v.waiting <= 0 && v.dead <= 0 {
		delete(r.devices, device)
	}
}

// Add writes a new job for queue q to the batch b, due immediately. If the tenant has reached its
// limit, Add first evicts the queue's oldest dead letters. It returns ErrValue or ErrTenant
// if the job exceeds a limit.
func (r *Room) Add(now time.Time, q Queue, j *Job, b *wire.Batch) error {
	return r.AddDue(now, now, q, j, b)
}

// AddDue is like Add for a job whose time of arrival differs from the time at which it is due.
func (r *Room) AddDue(arrival, due time.Time, q Queue, j *Job, b *wire.Batch) error {
	r.evicted = 0
	if len(j.Value) > MaxValue {
		return ErrValue
	}
	if err := r.count(); err != nil {
		return err
	}
	record := j.Append(nil)
	if err := r.makeRoom(q, j.Inside, len(record), b); err != nil {
		return err
	}
	p := Place{Queue: q, Due: due, ID: r.nextID(arrival)}
	r.put(&p, j.Device, record, b)
	return nil
}

// nextID returns the ID of a new job, which also records the job's arrival. IDs ascend, except after the correction of
// a clock that was far ahead, because all later readings would otherwise be dated in the future.
func (r *Room) nextID(arrival time.Time) ids.Operation {
	if first := ids.NextOperation(r.Shard, arrival, 0); r.last.Time().Sub(first.Time()) > 24*time.Hour {
		r.last = 0
	}
	r.last = ids.NextOperation(r.Shard, arrival, r.last)
	return r.last
}

// Evicted returns the number of dead letters that the last call of Add removed to make room, even if
// that call failed.
func (r *Room) Evicted() int { return r.evicted }

func (r *Room) put(p *Place, device ids.Object, record []byte, b *wire.Batch) {
	b.Put(wire.ClassDecoding, p.Key(), record)
	r.adjustCounts(p, device, record, 1)
}

// makeRoom evicts the queue's oldest dead letters if the tenant has no room for a new job of size
// bytes. It evicts at least 100 at a time if there are that many, and returns ErrTenant if the job
// does not even fit into the overdraft.
func (r *Room) makeRoom(q Queue, inside bool, size int, b *wire.Batch) error {
	tenant := account[string]{q.Tenant, inside}
	full := func() bool {
		l := r.tenants[tenant]
		return l.jobs >= max(MaxWithDead, r.maxJobs(inside)) || l.bytes+size > MaxBytes
	}
	if !full() {
		return nil
	}
	const more = 100
	gone := 0
	var failed error
	dead := q.Part(true)
	from, ok := r.dropped[q]
	if !ok {
		from = dead
	}
	err := r.State.Scan(r.Shard, wire.ClassDecoding, from, wire.PrefixEnd(dead), false, func(key, value []byte) bool {
		failed = r.drop(key, value, b)
		if failed != nil {
			return false
		}
		gone++
		r.dropped[q] = append(bytes.Clone(key), 0)
		return full() || gone < more
	})
	if err = errors.Join(err, failed); err != nil {
		return fmt.Errorf("cannot free space in the decoder queue of shard %d: %w", r.Shard, err)
	}
	r.evicted = gone
	if r.tenants[tenant].bytes+size > overdraft*MaxBytes {
		return ErrTenant
	}
	return nil
}

// drop writes the deletion of the stored job with the given key and value to b, and updates the counts.
func (r *Room) drop(key, value []byte, b *wire.Batch) error {
	p, err := ParsePlace(key)
	if err != nil {
		return err
	}
	device, err := DeviceOf(value)
	if err == nil {
		b.Delete(wire.ClassDecoding, key)
		r.adjustCounts(&p, device, value, -1)
	}
	return err
}

// Count returns the number of a device's values that are waiting to be decoded, including its held
// payloads, and the number of its dead letters.
func (r *Room) Count(device ids.Object) (waiting, dead int, err error) {
	err = r.count()
	inside := r.devices[account[ids.Object]{device, true}]
	outside := r.devices[account[ids.Object]{device, false}]
	return inside.waiting + outside.waiting + r.held.count(device), inside.dead + outside.dead, err
}

// Drop writes the deletion of all of a device's jobs to b when the device is removed. some reports
// whether the device had any jobs.
func (r *Room) Drop(device ids.Object, b *wire.Batch) (some bool, err error) {
	has := func(inside bool) bool { return r.devices[account[ids.Object]{device, inside}] != values{} }
	held, err := r.Held(device)
	if err != nil {
		return false, err
	}
	for i := range held {
		_, _, err = r.Release(device, held[i], b)
		if err != nil {
			return false, err
		}
	}
	if !has(false) && !has(true) {
		return len(held) > 0, nil
	}
	err = wire.EachRecord(r.State, r.Shard, wire.ClassDecoding, nil, func(key, value []byte) error {
		of, err := DeviceOf(value)
		if err != nil || of != device {
			return err
		}
		return r.drop(key, value, b)
	})
	if err != nil {
		return false, fmt.Errorf("cannot delete the queued values of device %s: %w", device, err)
	}
	return true, nil
}

// Get reads the job at position p from the store. found is false if there is no such job.
func (r *Room) Get(p *Place) (j Job, found bool, err error) {
	raw, found, err := r.State.Get(r.Shard, wire.ClassDecoding, p.Key(), nil)
	if err == nil && found {
		j, err = ParseJob(raw)
	}
	return j, found && err == nil, err
}

// Remove writes the deletion of the job j, which the caller has read from position p, to the batch b.
func (r *Room) Remove(p *Place, j *Job, b *wire.Batch) error {
	err := r.count()
	if err == nil {
		b.Delete(wire.ClassDecoding, p.Key())
		r.adjustCounts(p, j.Device, j.Append(nil), -1)
	}
	return err
}

// Put writes the decoder job j to the batch b at a new queue position. Call it after Remove to move a job.
func (r *Room) Put(to *Place, j *Job, b *wire.Batch) { r.put(to, j.Device, j.Append(nil), b) }

// Retry requeues the dead letter j, a decoder job that was given up, which is stored at the given position.
// The job becomes due at the time now, and its count of failed calls is reset.
func (r *Room) Retry(now time.Time, from *Place, j *Job, b *wire.Batch) error {
	if err := r.Remove(from, j, b); err != nil {
		return err
	}
	to := *from
	to.Dead = false
	to.Due = now
	j.Tried = 0
	r.Put(&to, j, b)
	return nil
}
