// Package backoff counts how often a device refuses the requests that the server makes by itself, and
// would make again with each Register. After MaxRefusals refusals the server does not make that request until
// Pause has passed since the last one. The package has no clock and no I/O.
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
	// maxCounts bounds the requests of a device that are counted. The oldest count goes.
	maxCounts = 32
)

// Count belongs to one request.
type Count struct {
	Request uint32 // CRC-32 of its command line
	N       uint8
	Last    time.Time
}

func (c Count) expired(now time.Time) bool { return now.Sub(c.Last).Abs() >= Pause }

// Counts are sorted by their last refusal.
type Counts []Count

// Of returns what is counted for a request. N is 0 for one that has expired.
func (list Counts) Of(now time.Time, request string) (c Count) {
	key := crc32.ChecksumIEEE([]byte(request))
	if i := slices.IndexFunc(list, func(c Count) bool { return c.Request == key }); i >= 0 {
		if c = list[i]; c.expired(now) {
			c.N = 0
		}
	}
	return c
}

// Add counts n refusals of a request.
func (list *Counts) Add(now time.Time, request string, n uint8) {
	added := Count{crc32.ChecksumIEEE([]byte(request)), min(list.Of(now, request).N+n, MaxRefusals), now}
	kept := slices.DeleteFunc(*list, func(c Count) bool { return c.Request == added.Request || c.expired(now) })
	*list = append(kept[max(0, len(kept)+1-maxCounts):], added)
}

// Append appends the stored form (docs/formats/endpoint.md).
func (list Counts) Append(dst []byte) []byte {
	for _, c := range list {
		dst = wire.AppendTime(append(binary.BigEndian.AppendUint32(dst, c.Request), c.N), c.Last)
	}
	return dst
}

// Parse reads what Append wrote.
func Parse(f *wire.Fields) (list Counts) {
	for f.Len() > 0 {
		list = append(list, Count{uint32(f.Uint16())<<16 | uint32(f.Uint16()), f.Byte(), f.Time()})
	}
	return list
}
