package searchindex

import (
	"context"
	"fmt"
	"math"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
)

// These are the properties of a device's managed object that Times holds.
const (
	CreationTime = "creationTime"
	LastUpdated  = "lastUpdated"
)

// deviceTimes are in Unix milliseconds, or noTime.
type deviceTimes struct{ created, updated int64 }

const noTime = math.MinInt64

func milliseconds(t time.Time) int64 {
	if t.IsZero() {
		return noTime
	}
	return t.UnixMilli()
}

func timeValue(ms int64) filter.Value {
	if ms == noTime {
		return filter.Value{}
	}
	return filter.TimeValue(time.UnixMilli(ms))
}

// Times is an immutable snapshot of when the devices of a shard were created and last updated.
type Times []cell[deviceTimes]

// Times returns the times of a shard's devices, as of all commits before the call. The first call reads all devices,
// and each further call reads those that have changed.
func (r *Roster) Times(ctx context.Context, shard ids.Shard) (Times, error) {
	s := &r.slots[shard]
	err := s.take(ctx)
	if err != nil {
		return nil, err
	}
	defer s.leave()
	r.track(s)
	times, err := s.times.current(func(dst []cell[deviceTimes], from, to []byte) ([]cell[deviceTimes], error) {
		return appendTimes(dst, r.State, shard, from, to)
	})
	if err != nil {
		return nil, fmt.Errorf("cannot read the update times of the devices in shard %d: %w", shard, err)
	}
	return times, nil
}

func timesOfRegistration(record []byte) (deviceTimes, error) {
	var g endpoint.Glimpse
	err := g.Parse(record)
	created := milliseconds(g.Created)
	return deviceTimes{created, max(created, milliseconds(g.Changed))}, err
}

// addContact counts a device's last message as an update.
func (t *deviceTimes) addContact(record []byte, contact *endpoint.Contact) error {
	err := contact.Parse(record)
	t.updated = max(t.updated, milliseconds(contact.LastContact))
	return err
}

// appendTimes is the cellReader of a shard's times.
func appendTimes(all []cell[deviceTimes], state wire.Reader, shard ids.Shard, from, to []byte) ([]cell[deviceTimes], error) {
	first := len(all)
	err := wire.Walk(state, shard, wire.ClassRegistration, from, to, false, func(key, record []byte) (bool, error) {
		id, _ := endpointOfKey(key) // every key of these classes is an ID
		t, err := timesOfRegistration(record)
		all = append(all, cell[deviceTimes]{id.Object(), t})
		return true, err
	})
	if err != nil {
		return nil, err
	}
	var contact endpoint.Contact
	times := Times(all[first:])
	next := 0
	return all, wire.Walk(state, shard, wire.ClassContact, from, to, false, func(key, record []byte) (bool, error) {
		id, _ := endpointOfKey(key)
		t := times.find(id.Object(), next)
		if t == nil {
			return true, nil
		}
		next++
		return true, t.addContact(record, &contact)
	})
}

// find returns the times of a device, or nil. The device is expected at the given index.
func (t Times) find(id ids.Object, expected int) *deviceTimes {
	if expected < len(t) && t[expected].id == id {
		return &t[expected].value
	}
	at, found := findCell(t, id)
	if !found {
		return nil
	}
	return &t[at].value
}
