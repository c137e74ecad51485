package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/reading"
)

// readings is what a message with times has of each resource, beside the last values from before it.
// It gathers the facts for reading.Judge. For a message without times it is nil.
type readings map[lwm2m.Path]*resourceReadings

type resourceReadings struct {
	reading.Resource
	instanceStamp int64 // of its value without a time, where the time of its instance does not count for the order
}

// gatherReadings must come before the message changes a last value. These must be read.
func (e *Endpoint) gatherReadings(now time.Time, nodes []lwm2m.Node) readings {
	if !slices.ContainsFunc(nodes, isTimed) {
		return nil
	}
	all, first, ran := readings{}, int64(0), false
	for i, n := range mapping.ApplyTimestamps(now, nodes, true) {
		last, known := e.values[n.Path]
		r := all[n.Path]
		if r == nil {
			r = &resourceReadings{Resource: reading.Resource{Last: last.Last, Known: known, LastStamp: last.Stamp}}
			all[n.Path] = r
		}
		stamp := absoluteStamp(now, n.At)
		if nodes[i].At == 0 {
			r.instanceStamp = stamp
		}
		if known && r.LastStamp == 0 {
			r.LastStamp = e.lastInstanceStamp(n.Path, last.Arrival)
		}
		r.Add(stamp, known && last.has(n.Value))
		first = cmp.Or(first, stamp)
		ran = ran || stamp != 0 && stamp != first
	}
	for _, r := range all {
		r.ClockRan = ran
	}
	return all
}

// absoluteStamp is 0 for a stamp that is not trusted, or that counts from the arrival.
func absoluteStamp(now time.Time, s lwm2m.Stamp) int64 {
	if s < lwm2m.RelativeBelow {
		return 0
	}
	return timeOf(now, s).Stamp
}

func timeOf(now time.Time, s lwm2m.Stamp) reading.Time {
	if at, stamped := s.Resolve(now); stamped {
		return reading.TimeOf(at, now)
	}
	return reading.Time{Arrival: now.UnixNano()}
}

// timeOfReading is timeOf, but takes an uptime for no time: that begins anew with each start.
func timeOfReading(now time.Time, s lwm2m.Stamp) reading.Time {
	if s > 0 && s < lwm2m.RelativeBelow {
		s = 0
	}
	return timeOf(now, s)
}

// lastInstanceStamp is the time of its instance that came with the last value of p, 0 for none.
func (e *Endpoint) lastInstanceStamp(p lwm2m.Path, arrival int64) int64 {
	at := mapping.InstanceTime(p, func(p lwm2m.Path) (lwm2m.Value, bool) {
		last, known := e.values[p]
		return last.value, known && last.Arrival == arrival
	})
	return reading.TimeOf(at, time.Unix(0, arrival)).Stamp
}

// delivery describes the way in which values have come at now.
func (e *Endpoint) delivery(now time.Time, from *origin) reading.Message {
	if e.shard.handling.late() {
		now = e.shard.handling.now // what has come since its arrival is newer
	}
	return reading.Message{Now: now.UnixNano(), Current: from.current, Sent: from.source == changelog.Send, Overtaken: from.overtaken}
}

// judge says what the reading of p with a stamp is, which came at now. The message need not have it.
func (e *Endpoint) judge(now time.Time, p lwm2m.Path, s lwm2m.Stamp, from *origin) reading.Verdict {
	last, known := e.values[p]
	r, stamp := reading.Resource{}, absoluteStamp(now, s)
	if gathered := from.readings[p]; gathered != nil {
		if r = gathered.Resource; s == 0 {
			stamp = gathered.instanceStamp
		}
	}
	if !known && p.Len() == 4 { // the resource may have been empty since
		last, known = e.values[p.Parent()]
	}
	r.Last.Time, r.Last.Distrusted, r.Known = last.Time, last.Distrusted, known // they may be of an earlier part of a backlog
	m := e.delivery(now, from)
	m.Overtaken = m.Overtaken || from.lists.bringsBack(p)
	return reading.Judge(timeOfReading(now, s), stamp, &r, m)
}
