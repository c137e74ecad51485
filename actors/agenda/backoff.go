package agenda

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"dormouse/codec/wire"
)

const (
	MaxRefusals  = 5
	BackoffPause = time.Hour
	// maxCounts is the maximum number of different requests that are tracked for one device. Beyond
	// that, the oldest BackoffCount is dropped.
	maxCounts = 32
)

// BackoffCount records how many times a device has rejected one request, and when it last did so.
type BackoffCount struct {
	Request uint32 // CRC-32 of the request's command line
	N       uint8
	Last    time.Time
}

func (c BackoffCount) expired(now time.Time) bool { return now.Sub(c.Last).Abs() >= BackoffPause }

// BackoffCounts holds the rejection counts of one device, sorted by the time of the last rejection.
type BackoffCounts []BackoffCount

// Of returns the BackoffCount for a request, or the zero BackoffCount if the request is not tracked. N is 0 if the
// last rejection was at least BackoffPause ago.
func (list BackoffCounts) Of(now time.Time, request string) (c BackoffCount) {
	key := crc32.ChecksumIEEE([]byte(request))
	if i := slices.IndexFunc(list, func(c BackoffCount) bool { return c.Request == key }); i >= 0 {
		c = list[i]
		if c.expired(now) {
			c.N = 0
		}
	}
	return c
}

// Add records n more rejections of a request, up to a total of MaxRefusals. It also drops expired
// counts.
func (list *BackoffCounts) Add(now time.Time, request string, n uint8) {
	added := BackoffCount{crc32.ChecksumIEEE([]byte(request)), min(list.Of(now, request).N+n, MaxRefusals), now}
	kept := slices.DeleteFunc(*list, func(c BackoffCount) bool { return c.Request == added.Request || c.expired(now) })
	*list = append(kept[max(0, len(kept)+1-maxCounts):], added)
}

// Append appends the stored encoding of the counts to dst (docs/formats/endpoint.md).
func (list BackoffCounts) Append(dst []byte) []byte {
	for _, c := range list {
		dst = wire.AppendTime(append(binary.BigEndian.AppendUint32(dst, c.Request), c.N), c.Last)
	}
	return dst
}

// ParseBackoffCounts decodes the BackoffCounts that Append encoded, consuming the rest of f. Errors are recorded in f.
func ParseBackoffCounts(f *wire.Fields) (list BackoffCounts) {
	for f.Len() > 0 {
		list = append(list, BackoffCount{uint32(f.Uint16())<<16 | uint32(f.Uint16()), f.Byte(), f.Time()})
	}
	return list
}
