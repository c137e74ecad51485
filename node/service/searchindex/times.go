package searchindex

import (
	"cmp"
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
	times, err := s.times.current(func() ([]cell[deviceTimes], error) { return readAllTimes(r.State, shard) },
		func(id ids.Object) (deviceTimes, bool, error) { return readTimes(r.State, shard, id) })
	if err != nil {
		return nil, fmt.Errorf("roster: cannot read the update times of the devices in shard %d: %w", shard, err)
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

func readTimes(state wire.Reader, shard ids.Shard, id ids.Object) (t deviceTimes, found bool, err error) {
	key := wire.EndpointKey(id.Endpoint())
	record, found, err := state.Get(shard, wire.ClassRegistration, key, nil)
	if found {
		t, err = timesOfRegistration(record)
	}
	if err != nil || !found {
		return t, false, err
	}
	record, found, err = state.Get(shard, wire.ClassContact, key, nil)
	if found {
		err = t.addContact(record, new(endpoint.Contact))
	}
	return t, true, err
}

func readAllTimes(state wire.Reader, shard ids.Shard) (all []cell[deviceTimes], failed error) {
	err := state.Scan(shard, wire.ClassRegistration, nil, nil, false, func(key, record []byte) bool {
		if id, _ := endpointOfKey(key); len(key) == 8 {
			var t deviceTimes
			t, failed = timesOfRegistration(record)
			all = append(all, cell[deviceTimes]{id.Object(), t})
		}
		return failed == nil
	})
	if err != nil || failed != nil {
		return nil, cmp.Or(err, failed)
	}
	var contact endpoint.Contact
	err = state.Scan(shard, wire.ClassContact, nil, nil, false, func(key, record []byte) bool {
		id, _ := endpointOfKey(key)
		if at, found := findCell(all, id.Object()); found && len(key) == 8 {
			failed = all[at].value.addContact(record, &contact)
		}
		return failed == nil
	})
	return all, cmp.Or(err, failed)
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
