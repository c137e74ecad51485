package history

import (
	"slices"
	"strings"
	"time"
)

// DataOut are the figures of a subscription.
type DataOut struct {
	Acknowledged int `json:"acknowledged"` // values
	Messages     int `json:"messages"`     // with different IDs
	Duplicates   int `json:"duplicates"`   // deliveries of an ID beyond its first
	Resent       int `json:"resent"`       // further IDs of values that their device has repeated

	// These are about the kills while the target was well. Each is the worst of them.
	Kills    int           `json:"kills"`
	Repeated time.Duration `json:"repeated"` // how long before the kill the oldest duplicate first came
	Stalled  time.Duration `json:"stalled"`  // from the kill until the last shard delivered again
}

// valueKey names a value.
type valueKey struct{ device, number uint32 }

// valueFate is what has become of a value.
type valueFate struct {
	tries        int // datagrams; the server may take each as a new value
	acknowledged bool
	ids          int // under which it was delivered
}

// deviceProgress is the highest ID and the highest value of a device that were delivered so far.
type deviceProgress struct {
	id    string
	value uint32
}

// checkDeliveries judges what the target has got. Deliveries count in the order of the history.
func (v *Verdict) checkDeliveries(events []Event) {
	figures := &v.Figures.DataOut
	fates := map[valueKey]valueFate{}
	for _, e := range events {
		key := valueKey{e.Device, e.Value}
		switch e.Kind {
		case ValueSent, ValueAcknowledged:
			fate := fates[key]
			if e.Kind == ValueSent {
				fate.tries++
			} else {
				fate.acknowledged = true
			}
			fates[key] = fate
		case GapDelivered:
			v.broken(Gap, "the webhook was told of lost messages at %v: %s", since(e.At), e.Text)
		}
	}
	bodies := map[string]uint64{}
	progress := map[uint32]deviceProgress{}
	for _, e := range events {
		if e.Kind != Delivered {
			continue
		}
		if body, known := bodies[e.Text]; known {
			figures.Duplicates++
			if body != e.ID {
				v.broken(Rewritten, "device %d: message %s was delivered again with a different body at %v", e.Device, e.Text, since(e.At))
			}
			continue
		}
		key := valueKey{e.Device, e.Value}
		fate := fates[key]
		before := progress[e.Device]
		v.checkFirstDelivery(&e, fate, before)
		fate.ids++
		bodies[e.Text] = e.ID
		fates[key] = fate
		progress[e.Device] = deviceProgress{max(before.id, e.Text), max(before.value, e.Value)}
	}
	figures.Messages = len(bodies)
	for _, e := range events {
		if e.Kind != ValueAcknowledged {
			continue
		}
		figures.Acknowledged++
		if fates[valueKey{e.Device, e.Value}].ids == 0 {
			v.broken(Undelivered, "device %d: value %d was acknowledged by node %d at %v, "+
				"but never delivered", e.Device, e.Value, e.Node, since(e.At))
		}
	}
	figures.measureKills(events)
}

// checkFirstDelivery judges a message with a new ID. There are two witnesses of the order of
// commits: the IDs of a device sort in it, and an acknowledged value was committed before its
// device sent the next one. A repetition, or a value without an answer, may be committed later.
func (v *Verdict) checkFirstDelivery(e *Event, fate valueFate, before deviceProgress) {
	switch {
	case e.Text < before.id:
		v.broken(Overtaken, "device %d: message %s arrived out of order at %v, after message %s", e.Device, e.Text, since(e.At), before.id)
	case fate.acknowledged && fate.ids == 0 && e.Value < before.value:
		v.broken(Overtaken, "device %d: value %d arrived out of order at %v, after value %d", e.Device, e.Value, since(e.At), before.value)
	}
	switch {
	case e.Value == 0:
	case fate.tries == 0:
		v.broken(Invented, "device %d: value %d was delivered in message %s, but the device never sent it", e.Device, e.Value, e.Text)
	case fate.ids >= fate.tries:
		v.broken(Renamed, "device %d: value %d was sent %d times, "+
			"but with message %s it has been delivered under %d different IDs", e.Device, e.Value, fate.tries, e.Text, fate.ids+1)
	case fate.ids > 0:
		v.Figures.DataOut.Resent++
	}
}

const (
	// targetRecovery is how long after its return a target may still wait for the nodes' next try.
	targetRecovery = time.Minute
	// lastWords is how long after a kill the target may still take what the node had sent.
	lastWords = 500 * time.Millisecond
)

// measureKills takes the figures of each kill, from it until the next fault.
func (d *DataOut) measureKills(events []Event) {
	if d.Messages == 0 {
		return
	}
	away := false
	wellAt := time.Duration(0)
	for i, e := range events {
		switch {
		case e.Kind == TargetAway || e.Kind == TargetBack:
			away = e.Kind == TargetAway
			wellAt = e.At + targetRecovery
		case e.Kind == Killed && !away && e.At >= wellAt:
			end := len(events)
			if next := slices.IndexFunc(events[i+1:], beginsFault); next >= 0 {
				end = i + 1 + next
			}
			d.measureKill(events[:end], e.At)
		}
	}
}

func beginsFault(e Event) bool {
	return e.Kind == Killed || e.Kind == Stopped || e.Kind == Troubled || e.Kind == Died || e.Kind == TargetAway
}

// measureKill counts a shard as stalled until its first new message, or else until the events end.
func (d *DataOut) measureKill(events []Event, kill time.Duration) {
	d.Kills++
	// By ID, and by shard.
	first := map[string]time.Duration{}
	flows := map[string]bool{}
	for _, e := range events {
		if e.Kind != Delivered {
			continue
		}
		if at, known := first[e.Text]; known {
			if e.At > kill {
				d.Repeated = max(d.Repeated, kill-at)
			}
			continue
		}
		first[e.Text] = e.At
		if shard, _, _ := strings.Cut(e.Text, "-"); !flows[shard] {
			flows[shard] = e.At > kill+lastWords
			if flows[shard] {
				d.Stalled = max(d.Stalled, e.At-kill)
			}
		}
	}
	for _, flowing := range flows {
		if !flowing {
			d.Stalled = max(d.Stalled, events[len(events)-1].At-kill)
		}
	}
}
