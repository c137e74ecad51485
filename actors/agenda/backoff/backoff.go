// Package backoff counts how often a device rejects the requests that the server sends on its own
// initiative and would otherwise repeat after each Register. After MaxRefusals rejections, the server
// does not send the request again until Pause has passed since the last rejection. The package reads no
// clock and performs no I/O.
package backoff

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"dormouse/codec/wire"
)

const (
	MaxRefusals = 5
	Pause       = time.Hour
	// maxCounts is the maximum number of different requests that are tracked for one device. Beyond
	// that, the oldest Count is dropped.
	maxCounts = 32
)

// Count records how many times a device has rejected one request, and when it last did so.
type Count struct {
	Request uint32 // CRC-32 of the request's command line
	N       uint8
	Last    time.Time
}

func (c Count) expired(now time.Time) bool { return now.Sub(c.Last).Abs() >= Pause }

// Counts holds the rejection counts of one device, sorted by the time of the last rejection.
type Counts []Count

// Of returns the Count for a request, or the zero Count if the request is not tracked. N is 0 if the
// last rejection was at least Pause ago.
func (list Counts) Of(now time.Time, request string) (c Count) {
	key := crc32.ChecksumIEEE([]byte(request))
	if i := slices.IndexFunc(list, func(c Count) bool { return c.Request == key }); i >= 0 {
		c = list[i]
		if c.expired(now) {
			c.N = 0
		}
	}
	return c
}

// Add records n more rejections of a request, up to a total of MaxRefusals. It also drops expired
// counts.
func (list *Counts) Add(now time.Time, request string, n uint8) {
	added := Count{crc32.ChecksumIEEE([]byte(request)), min(list.Of(now, request).N+n, MaxRefusals), now}
	kept := slices.DeleteFunc(*list, func(c Count) bool { return c.Request == added.Request || c.expired(now) })
	*list = append(kept[max(0, len(kept)+1-maxCounts):], added)
}

// Append appends the stored encoding of the counts to dst (docs/formats/endpoint.md).
func (list Counts) Append(dst []byte) []byte {
	for _, c := range list {
		dst = wire.AppendTime(append(binary.BigEndian.AppendUint32(dst, c.Request), c.N), c.Last)
	}
	return dst
}

// Parse decodes the Counts that Append encoded, consuming the rest of f. Errors are recorded in f.
func Parse(f *wire.Fields) (list Counts) {
	for f.Len() > 0 {
		list = append(list, Count{uint32(f.Uint16())<<16 | uint32(f.Uint16()), f.Byte(), f.Time()})
	}
	return list
}
