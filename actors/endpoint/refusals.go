package endpoint

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/wire"
)

// The server makes some requests by itself, and would make them again with each Register. It counts
// how often the device refuses each of them. After maxRefusals it does not make that request until
// refusalPause has passed since the last one.
const (
	maxRefusals  = 5
	refusalPause = time.Hour
	// maxRefusalCounts bounds the requests of a device that are counted. The oldest count goes.
	maxRefusalCounts = 32
)

// refusalCount belongs to one request.
type refusalCount struct {
	request uint32 // CRC-32 of its command line
	count   uint8
	last    time.Time
}

// refusalCounts are sorted by their last refusal.
type refusalCounts []refusalCount

func (list refusalCounts) append(dst []byte) []byte {
	for _, c := range list {
		dst = wire.AppendTime(append(binary.BigEndian.AppendUint32(dst, c.request), c.count), c.last)
	}
	return dst
}

func parseRefusalCounts(f *wire.Fields) (list refusalCounts) {
	for f.Len() > 0 {
		list = append(list, refusalCount{uint32(f.Uint16())<<16 | uint32(f.Uint16()), f.Byte(), f.Time()})
	}
	return list
}

func (c refusalCount) expired(now time.Time) bool { return now.Sub(c.last).Abs() >= refusalPause }

// refusalsOf returns what is counted for a request. The count of one that has expired is 0.
func (e *Endpoint) refusalsOf(now time.Time, request string) (c refusalCount) {
	if e.reg().learned == nil {
		return c
	}
	list, key := e.reg().learned.refusals, crc32.ChecksumIEEE([]byte(request))
	if i := slices.IndexFunc(list, func(c refusalCount) bool { return c.request == key }); i >= 0 {
		if c = list[i]; c.expired(now) {
			c.count = 0
		}
	}
	return c
}

// paused reports whether the device has refused a request too often.
func (e *Endpoint) paused(now time.Time, request string) bool {
	return e.refusalsOf(now, request).count >= maxRefusals
}

// countRefusals adds n refusals of a request.
func (e *Endpoint) countRefusals(now time.Time, request string, n uint8) {
	added := refusalCount{crc32.ChecksumIEEE([]byte(request)), min(e.refusalsOf(now, request).count+n, maxRefusals), now}
	learned := e.reg().learn()
	list := slices.DeleteFunc(learned.refusals, func(c refusalCount) bool { return c.request == added.request || c.expired(now) })
	learned.refusals = append(list[max(0, len(list)+1-maxRefusalCounts):], added)
	e.saveRegistration = e.saveRegistration || e.shard.Env.level() >= format.Third
}

// formatRefusals stands for all requests that the device refuses for their format.
const formatRefusals = "serialization"

// retryFormats forgets the formats that a device has refused, because it registers and may have
// other firmware. It keeps them if the device registers so often that it would refuse too many requests.
func (e *Endpoint) retryFormats(now time.Time, relisted bool) {
	r := e.reg()
	if len(r.Refused) == 0 {
		return
	}
	// The device has refused each format once more than is counted, and would do so again.
	refused, counted := uint8(len(r.Refused)), e.refusalsOf(now, formatRefusals).count
	if relisted || counted == 0 || counted+2*refused <= maxRefusals {
		e.countRefusals(now, formatRefusals, refused)
		r.Refused = nil
	}
}
