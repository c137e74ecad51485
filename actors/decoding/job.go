package decoding

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// Job is a resource value that is queued for a decoder. docs/formats/decoders.md describes its stored
// form.
type Job struct {
	Device  ids.Object
	Path    lwm2m.Path
	At      time.Time // timestamp of the value, with millisecond precision
	Tried   uint8     // number of failed decoder calls
	Failure string    // error message of the last failed call
	Value   []byte
	Old     bool // the resource already had a newer value on arrival
	Inside  bool // on arrival, the decoder was one that runs inside the node
	// HeldSince is when the value arrived, if it had to wait before it got its place. The IDs of places ascend, so they cannot
	// tell that time. It must be zero below format level 9.
	HeldSince time.Time
}

// Size limits of a job.
const (
	MaxValue   = 64 << 10 // maximum size of a value in bytes
	maxFailure = 300      // number of bytes of an error message that are stored
)

// ErrRecord is returned if stored bytes are not a valid job or job key.
var ErrRecord = errors.New("malformed record")

// The version byte of a stored decoder job also encodes three flags. Its value is 1, plus versionOld if Job.Old
// is set, plus versionInside if Job.Inside is set, plus versionHeld if Job.HeldSince is set.
const (
	versionOld = 1 << iota
	versionInside
	versionHeld
	versions
)

func isInside(record []byte) bool { return (record[0]-1)&versionInside != 0 }

// Append appends the job's stored form to dst and returns the extended slice.
func (j *Job) Append(dst []byte) []byte {
	version := byte(1)
	if j.Old {
		version += versionOld
	}
	if j.Inside {
		version += versionInside
	}
	if !j.HeldSince.IsZero() {
		version += versionHeld
	}
	dst = j.Device.Append(append(dst, version))
	dst = lwm2m.AppendPath(append(dst, j.Tried), j.Path)
	dst = wire.AppendText(binary.AppendVarint(dst, j.At.UnixMilli()), j.Failure)
	if !j.HeldSince.IsZero() {
		dst = wire.AppendTime(dst, j.HeldSince)
	}
	return append(dst, j.Value...)
}

// ParseJob decodes a job that Append encoded. The result shares no memory with b. It returns ErrRecord
// if b is malformed.
func ParseJob(b []byte) (j Job, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	j.Device = ids.Object(f.Uint64())
	j.Tried = f.Byte()
	j.Path = f.Path()
	j.At = time.UnixMilli(f.Varint()).UTC()
	j.Failure = f.Text()
	if (version-1)&versionHeld != 0 {
		j.HeldSince = f.Time()
	}
	if f.CutOff() || version-1 >= versions {
		return Job{}, ErrRecord
	}
	j.Old = (version-1)&versionOld != 0
	j.Inside = isInside(b)
	j.Value = bytes.Clone(f.Rest())
	return j, nil
}

// DeviceOf returns the device ID in a stored job without decoding the rest of the record.
func DeviceOf(b []byte) (ids.Object, error) {
	f := wire.NewFields(b)
	version := f.Byte()
	device := ids.Object(f.Uint64())
	if f.CutOff() || version-1 >= versions {
		return 0, ErrRecord
	}
	return device, nil
}

// Queue identifies the queue of values that one tenant's devices have sent for one decoder. Neither
// name may contain a zero byte.
type Queue struct {
	Tenant  string // the tenant's name as it appears in stored records
	Decoder string
}

// Place is the position of a job in its queue, and determines the job's storage key. The jobs of a
// queue are ordered by Due.
type Place struct {
	Queue
	Dead bool          // the job is a dead letter, and Due is when it became one
	Due  time.Time     // when to call the decoder, with millisecond precision
	ID   ids.Operation // unique in the shard; unchanged when the job moves
}

// ArrivalOf returns when the value of the job at this position arrived.
func (p *Place) ArrivalOf(j *Job) time.Time { return cmp.Or(j.HeldSince, p.ID.Time()) }

// Prefix returns the common prefix of the queue's storage keys in wire.ClassDecoding.
func (q Queue) Prefix() []byte { return []byte(q.Tenant + "\x00" + q.Decoder + "\x00") }

// TenantPrefix returns the common prefix of the storage keys of all of a tenant's queues.
func TenantPrefix(tenant string) []byte { return []byte(tenant + "\x00") }

// Part returns the key prefix of the queue's dead letters if dead is true, and of its waiting jobs
// otherwise.
func (q Queue) Part(dead bool) []byte {
	if dead {
		return append(q.Prefix(), 1)
	}
	return append(q.Prefix(), 0)
}

// Key returns the storage key of the job at this position.
func (p *Place) Key() []byte {
	return p.ID.Append(binary.BigEndian.AppendUint64(p.Part(p.Dead), uint64(p.Due.UnixMilli())))
}

// ParsePlace decodes a storage key that Place.Key produced. It returns an error that wraps ErrRecord if
// the key is malformed.
func ParsePlace(key []byte) (p Place, err error) {
	tenant, rest, found := bytes.Cut(key, []byte{0})
	decoder, rest, also := bytes.Cut(rest, []byte{0})
	if !found || !also || len(rest) != 17 || rest[0] > 1 {
		return p, fmt.Errorf("%w: the stored key %x is not valid", ErrRecord, key)
	}
	return Place{
		Queue: Queue{string(tenant), string(decoder)}, Dead: rest[0] == 1,
		Due: time.UnixMilli(int64(binary.BigEndian.Uint64(rest[1:]))), ID: ids.Operation(binary.BigEndian.Uint64(rest[9:])),
	}, nil
}

// Pauses lists the delays before the successive retries of a failed decoder call: six retries over
// about twenty minutes.
var Pauses = [...]time.Duration{10 * time.Second, 30 * time.Second, time.Minute, 3 * time.Minute, 6 * time.Minute, 10 * time.Minute}

// Failed records a failed decoder call in j and returns the job's new position. The job is scheduled
// for a retry, or becomes a dead letter if it has no retries left. If final is true, a retry would not
// help, and the job becomes a dead letter immediately.
func (p Place) Failed(now time.Time, j *Job, failure string, final bool) Place {
	if len(failure) > maxFailure {
		failure = failure[:maxFailure] + "…"
	}
	j.Failure = string(bytes.ToValidUTF8([]byte(failure), nil))
	if final || int(j.Tried) >= len(Pauses) {
		p.Dead = true
		p.Due = now
	} else {
		p.Due = now.Add(Pauses[j.Tried])
	}
	if j.Tried < 255 {
		j.Tried++
	}
	return p
}
