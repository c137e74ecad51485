package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// readings holds the data needed to classify a message's values as new, repeated or old. For each resource, it
// summarizes the timestamps in the message and the previously stored value. It is nil for a message without timestamps.
type readings map[lwm2m.Path]*resourceReadings

type resourceReadings struct {
	reading.Resource
	// instanceStamp is the time that a value without its own timestamp takes from its object instance. That time is not
	// used to order the readings.
	instanceStamp int64
}

// gatherReadings summarizes the timestamps of a message for each resource, so that each reading can later be classified
// as new, repeated or old. It returns nil if the message has no timestamps. It must be called after the last known
// values have been loaded, and before the message changes any of them.
func (e *Endpoint) gatherReadings(arrival time.Time, nodes []lwm2m.Node) readings {
	if !slices.ContainsFunc(nodes, isTimed) {
		return nil
	}
	all := readings{}
	first := int64(0)
	ran := false
	var (
		r     *resourceReadings
		last  knownValue
		known bool
	)
	for i, n := range devicetype.ApplyTimestamps(arrival, nodes, true) {
		if i == 0 || n.Path != nodes[i-1].Path {
			last, known = e.values[n.Path]
			r = all[n.Path]
		}
		if r == nil {
			r = &resourceReadings{Resource: reading.Resource{Last: last.Last, Known: known, LastStamp: last.Stamp}}
			all[n.Path] = r
		}
		stamp := absoluteStamp(arrival, n.At)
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

// absoluteStamp converts the device's timestamp s to Unix nanoseconds. It returns 0 if s is relative or is not trusted.
func absoluteStamp(arrival time.Time, s lwm2m.Stamp) int64 {
	if s < lwm2m.RelativeBelow {
		return 0
	}
	return timeOf(arrival, s).Stamp
}

func timeOf(arrival time.Time, s lwm2m.Stamp) reading.Time {
	if at, stamped := s.Resolve(arrival); stamped {
		return reading.TimeOf(at, arrival)
	}
	return reading.Time{Arrival: arrival.UnixNano()}
}

// timeOfReading combines a value's arrival time and its device timestamp s into a reading.Time. It ignores a timestamp
// that is only the device's uptime, because that restarts at every boot.
func timeOfReading(arrival time.Time, s lwm2m.Stamp) reading.Time {
	if s > 0 && s < lwm2m.RelativeBelow {
		s = 0
	}
	return timeOf(arrival, s)
}

// lastInstanceStamp returns the stored value of the timestamp resource in p's object instance. It returns 0 unless that
// value was received at the given arrival time, that is, in the same message as p's value.
func (e *Endpoint) lastInstanceStamp(p lwm2m.Path, arrival int64) int64 {
	at := devicetype.InstanceTime(p, func(p lwm2m.Path) (lwm2m.Value, bool) {
		last, known := e.values[p]
		return last.value, known && last.Arrival == arrival
	})
	return reading.TimeOf(at, time.Unix(0, arrival)).Stamp
}

// delivery returns the facts about a message that help to decide whether its values are new, such as when it arrived
// and whether it arrived out of order.
func (e *Endpoint) delivery(arrival time.Time, from *origin) reading.Message {
	asOf := arrival
	if from.via.Late {
		asOf = from.storedAt // values that have arrived since this message are newer
	}
	return reading.Message{
		Now: asOf.UnixNano(), Current: from.current, Sent: from.source == changelog.Send,
		Overtaken: from.overtaken, StoppedAt: e.at.StoppedAt,
	}
}

// judge classifies a value of resource p with the timestamp s as new, repeated or old, compared with the stored value.
// The value does not have to be part of the current message.
func (e *Endpoint) judge(arrival time.Time, p lwm2m.Path, s lwm2m.Stamp, from *origin) reading.Verdict {
	return new(resourceJudge).judge(e, arrival, p, s, from)
}

// resourceJudge classifies the values of one message as new, repeated or old. It caches its last lookup to speed up
// consecutive values of the same resource. It must not be reused for another message, or after a stored value has
// changed.
type resourceJudge struct {
	resourceReadings
	path    lwm2m.Path
	message reading.Message
}

func (j *resourceJudge) judge(e *Endpoint, arrival time.Time, p lwm2m.Path, s lwm2m.Stamp, from *origin) reading.Verdict {
	if p != j.path || p.IsRoot() {
		j.lookUp(e, arrival, p, from)
	}
	t := timeOfReading(arrival, s)
	stamp := int64(0)
	if s == 0 {
		stamp = j.instanceStamp
	} else if s >= lwm2m.RelativeBelow {
		stamp = t.Stamp
	}
	return reading.Judge(t, stamp, &j.Resource, j.message)
}

func (j *resourceJudge) lookUp(e *Endpoint, arrival time.Time, p lwm2m.Path, from *origin) {
	j.resourceReadings = resourceReadings{}
	j.path = p
	j.message = e.delivery(arrival, from)
	j.message.Overtaken = j.message.Overtaken || from.lists.restoresRemoved(p)
	if gathered := from.readings[p]; gathered != nil {
		j.resourceReadings = *gathered
	}
	last, known := e.values[p]
	if !known && p.Len() == 4 { // the resource may have been reported as empty since
		last, known = e.values[p.Parent()]
	}
	// The last value may come from an earlier part of the same backlog.
	j.Last.Time = last.Time
	j.Last.Distrusted = last.Distrusted
	j.Known = known
}
