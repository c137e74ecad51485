package decoding

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// Job is a value on its way to a decoder (docs/formats/decoders.md).
type Job struct {
	Device  ids.Object
	Path    lwm2m.Path
	At      time.Time // of the value, to the millisecond
	Tried   uint8     // calls that failed
	Failure string    // of the last one
	Value   []byte
	Old     bool // its resource had a newer value when it came; from format level 3 on
	Inside  bool // its decoder ran inside the node when it came; from format level 4 on
}

// Bounds of a job.
const (
	MaxValue   = 64 << 10 // bytes of a value
	maxFailure = 300      // bytes of the text that is kept of a failure
)

// ErrRecord is returned for stored bytes that are no job, or no key of one.
var ErrRecord = errors.New("decoding: malformed record")

// The version of a record is 1, and these for a job that is Old or Inside.
const (
	versionOld = 1 << iota
	versionInside
	versions
)

func isInside(record []byte) bool { return (record[0]-1)&versionInside != 0 }

// Append appends the stored form.
func (j *Job) Append(dst []byte) []byte {
	version := byte(1)
	if j.Old {
		version += versionOld
	}
	if j.Inside {
		version += versionInside
	}
	dst = j.Device.Append(append(dst, version))
	dst = lwm2m.AppendPath(append(dst, j.Tried), j.Path)
	dst = wire.AppendText(binary.AppendVarint(dst, j.At.UnixMilli()), j.Failure)
	return append(dst, j.Value...)
}

// ParseJob reads what Append wrote; it copies what it keeps.
func ParseJob(b []byte) (j Job, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	j.Device, j.Tried, j.Path = ids.Object(f.Uint64()), f.Byte(), f.Path()
	j.At, j.Failure = time.UnixMilli(f.Varint()).UTC(), f.Text()
	if f.CutOff() || version-1 >= versions {
		return Job{}, ErrRecord
	}
	j.Old, j.Inside, j.Value = (version-1)&versionOld != 0, isInside(b), bytes.Clone(f.Rest())
	return j, nil
}

// DeviceOf is the device of a stored job.
func DeviceOf(b []byte) (ids.Object, error) {
	f := wire.NewFields(b)
	version, device := f.Byte(), ids.Object(f.Uint64())
	if f.CutOff() || version-1 >= versions {
		return 0, ErrRecord
	}
	return device, nil
}

// Queue is the values of a tenant's devices for a decoder. Neither name has a zero byte.
type Queue struct {
	Tenant  string // by the name that records have for it
	Decoder string
}

// Place is where a job lies: jobs of a queue are in order of Due.
type Place struct {
	Queue
	Dead bool          // a dead letter, since Due
	Due  time.Time     // when it is to be called, to the millisecond
	ID   ids.Operation // in its shard; it stays
}

// Prefix begins the keys of the queue (wire.ClassDecoding).
func (q Queue) Prefix() []byte { return []byte(q.Tenant + "\x00" + q.Decoder + "\x00") }

// TenantPrefix begins the keys of all queues of a tenant.
func TenantPrefix(tenant string) []byte { return []byte(tenant + "\x00") }

// Part begins those of its dead letters, or of the others.
func (q Queue) Part(dead bool) []byte {
	if dead {
		return append(q.Prefix(), 1)
	}
	return append(q.Prefix(), 0)
}

// Key is the key of the job.
func (p *Place) Key() []byte {
	return p.ID.Append(binary.BigEndian.AppendUint64(p.Part(p.Dead), uint64(p.Due.UnixMilli())))
}

// ParsePlace reads a key.
func ParsePlace(key []byte) (p Place, err error) {
	tenant, rest, found := bytes.Cut(key, []byte{0})
	decoder, rest, also := bytes.Cut(rest, []byte{0})
	if !found || !also || len(rest) != 17 || rest[0] > 1 {
		return p, fmt.Errorf("%w: key %x", ErrRecord, key)
	}
	return Place{
		Queue: Queue{string(tenant), string(decoder)}, Dead: rest[0] == 1,
		Due: time.UnixMilli(int64(binary.BigEndian.Uint64(rest[1:]))), ID: ids.Operation(binary.BigEndian.Uint64(rest[9:])),
	}, nil
}

// Pauses are those before a value is sent again: six times, over twenty minutes in all.
var Pauses = [...]time.Duration{10 * time.Second, 30 * time.Second, time.Minute, 3 * time.Minute, 6 * time.Minute, 10 * time.Minute}

// Failed is where the job lies after a call that failed, which it notes. final: no further
// one would fare better.
func (p Place) Failed(now time.Time, j *Job, failure string, final bool) Place {
	if len(failure) > maxFailure {
		failure = failure[:maxFailure] + "…"
	}
	j.Failure = string(bytes.ToValidUTF8([]byte(failure), nil))
	if final || int(j.Tried) >= len(Pauses) {
		p.Dead, p.Due = true, now
	} else {
		p.Due = now.Add(Pauses[j.Tried])
	}
	if j.Tried < 255 {
		j.Tried++
	}
	return p
}
