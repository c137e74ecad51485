package diary

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/wire"
)

// ErrRecord is returned for bytes that are not a stored diary.
var ErrRecord = errors.New("malformed record")

// ShardKey is the key of a shard's diary in wire.ClassMeta.
var ShardKey = []byte("diary")

const version = 1

// appendTime appends a time that may be zero.
func appendTime(dst []byte, t time.Time) []byte {
	if t.IsZero() {
		return append(dst, 0)
	}
	return binary.AppendVarint(dst, t.UnixMilli())
}

func parseTime(f *wire.Fields) time.Time {
	ms := f.Varint()
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// Append appends the encoding of d, a record of wire.ClassDiary, to dst. The times of tallies are truncated to seconds.
func (d *Device) Append(dst []byte) []byte {
	dst = appendTime(append(dst, version), d.Since)
	dst = binary.AppendUvarint(dst, uint64(len(d.heard)))
	var previous int64
	for _, h := range d.heard {
		dst = binary.AppendVarint(dst, h.day-previous)
		dst = append(dst, byte(h.hours>>16), byte(h.hours>>8), byte(h.hours))
		previous = h.day
	}
	previous = 0
	for _, t := range d.Tallies {
		dst = append(dst, byte(t.Kind))
		dst = binary.AppendVarint(dst, t.First.Unix()-previous)
		dst = binary.AppendUvarint(dst, t.Count)
		if t.Count > 1 {
			dst = binary.AppendUvarint(dst, uint64(t.Last.Unix()-t.First.Unix()))
		}
		if t.Kind == Rejection {
			dst = wire.AppendText(dst, t.Cause)
		}
		previous = t.First.Unix()
	}
	return dst
}

// ParseDevice decodes what Device.Append has written.
func ParseDevice(record []byte) (d Device, err error) {
	f := wire.NewFields(record)
	if f.Byte() != version {
		return Device{}, ErrRecord
	}
	d.Since = parseTime(&f)
	var previous int64
	for left := f.Uvarint(); left > 0 && !f.CutOff(); left-- {
		previous += f.Varint()
		d.heard = append(d.heard, heardDay{previous, uint32(f.Byte())<<16 | uint32(f.Uint16())})
	}
	previous = 0
	for f.Len() > 0 {
		kind := Kind(f.Byte())
		previous += f.Varint()
		t := Once(kind, time.Unix(previous, 0))
		t.Count = f.Uvarint()
		if t.Count > 1 {
			t.Last = time.Unix(previous+int64(f.Uvarint()), 0)
		}
		if kind == Rejection {
			t.Cause = f.Text()
		}
		if kind == 0 || kind >= kindsEnd || t.Count == 0 {
			f.Fail()
		}
		d.Tallies = append(d.Tallies, t)
	}
	if f.Err() != nil {
		return Device{}, ErrRecord
	}
	return d, nil
}

// Append appends the encoding of s to dst. Times are truncated to milliseconds.
func (s *Shard) Append(dst []byte) []byte {
	dst = appendTime(append(dst, version), s.Since)
	dst = appendTime(dst, s.HoursCopied)
	for _, p := range s.Periods {
		dst = appendTime(append(dst, byte(p.Kind)), p.Begin)
		dst = appendTime(dst, p.End)
	}
	return dst
}

// ParseShard decodes what Shard.Append has written.
func ParseShard(record []byte) (s Shard, err error) {
	f := wire.NewFields(record)
	if f.Byte() != version {
		return Shard{}, ErrRecord
	}
	s.Since = parseTime(&f)
	s.HoursCopied = parseTime(&f)
	for f.Len() > 0 {
		p := Period{PeriodKind(f.Byte()), parseTime(&f), parseTime(&f)}
		if p.Kind == 0 || p.Kind >= periodKindsEnd {
			f.Fail()
		}
		s.Periods = append(s.Periods, p)
	}
	if f.Err() != nil {
		return Shard{}, ErrRecord
	}
	return s, nil
}
