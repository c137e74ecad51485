package endpoint

import (
	"hash/crc32"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

// followClock learns from the timestamps of a message whether the device's clock is slow or stands still. It returns
// what is known about that clock, or nil if the clock is right or the message has no absolute timestamp.
func (e *Endpoint) followClock(arrival time.Time, nodes []lwm2m.Node, from *origin) *reading.Clock {
	var newest lwm2m.Stamp
	for i := range nodes {
		if at := nodes[i].At; at > newest && (i == 0 || at != nodes[i-1].At) && absoluteStamp(arrival, at) != 0 {
			newest = at
		}
	}
	if newest == 0 || e.shard.Env.FormatLevel() < format.Ninth {
		return nil
	}
	if from.overtaken {
		return e.at.Clock
	}
	var known reading.Clock
	if e.at.Clock != nil {
		known = *e.at.Clock
	}
	next := known.After(timeOf(arrival, newest), e.digestOf(nodes, newest))
	if next == known {
		return e.at.Clock
	}
	e.at.Clock = nil // earlier messages that are still being stored keep their own Clock
	if next != (reading.Clock{}) {
		e.at.Clock = new(next)
	}
	e.saveContact = true
	return e.at.Clock
}

// digestOf hashes the paths and the values of the readings that have the given timestamp.
func (e *Endpoint) digestOf(nodes []lwm2m.Node, at lwm2m.Stamp) reading.Digest {
	var paths, values uint32
	b := e.shard.scratch
	for i := range nodes {
		if n := &nodes[i]; n.At == at {
			b = lwm2m.AppendPath(b[:0], n.Path)
			paths = crc32.Update(paths, crc32.IEEETable, b)
			b = lwm2m.AppendValue(b[:0], n.Value)
			values = crc32.Update(values, crc32.IEEETable, b)
		}
	}
	e.shard.scratch = b[:0]
	return reading.Digest{Paths: uint16(paths), Values: uint16(values)}
}
