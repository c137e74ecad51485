package sealkeys

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/util/timing"
	"dormouse/persistence/seal"
	"dormouse/persistence/store"
)

// Devices re-encrypts the secrets of devices. It finds the outdated records, and asks each device's actor to write
// them again, because only the actor may change them.
type Devices struct {
	Store *store.Store
	Ring  *seal.Ring
	Post  func(ids.Endpoint, endpoint.Event) error // delivers an event to the actor of a device
}

// Reseal re-encrypts the keys and the queued commands of a shard's devices, and returns how many it has changed. It
// continues after a failure, and returns the first error.
func (d Devices) Reseal(ctx context.Context, shard ids.Shard) (count int, first error) {
	for _, class := range records.SealedClasses {
		n, err := d.resealClass(ctx, shard, class)
		count += n
		first = cmp.Or(first, err)
	}
	n, err := d.resealOperations(ctx, shard)
	return count + n, cmp.Or(first, err)
}

// resealClass asks the owners one after the other: this is no hurry.
func (d Devices) resealClass(ctx context.Context, shard ids.Shard, class wire.Class) (count int, err error) {
	for {
		old, err := d.sealedBefore(shard, class)
		if err != nil || len(old) == 0 {
			return count, err
		}
		for _, id := range old {
			if err := d.resealOne(ctx, id); err != nil {
				return count, fmt.Errorf("cannot re-encrypt the secrets of endpoint %016x: %w", uint64(id), err)
			}
			count++
		}
	}
}

// resealAhead is how many endpoints are collected before they are asked.
const resealAhead = 1000

// sealedBefore are endpoints with secrets under an older key.
func (d Devices) sealedBefore(shard ids.Shard, class wire.Class) (old []ids.Endpoint, err error) {
	scanErr := d.Store.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
		var sealed [][]byte
		if sealed, err = client.Sealed(class, value); err != nil {
			return false
		}
		if !slices.ContainsFunc(sealed, func(part []byte) bool { return !d.Ring.Current(part) }) {
			return true
		}
		var id ids.Endpoint
		id, err = ids.ParseEndpoint(key)
		if err == nil {
			old = append(old, id)
		}
		return err == nil && len(old) < resealAhead
	})
	return old, errors.Join(err, scanErr)
}

// resealPause is what a node that has no room for the event is given.
const resealPause = 100 * time.Millisecond

func (d Devices) resealOne(ctx context.Context, id ids.Endpoint) error {
	for {
		done := make(chan error, 1)
		err := d.Post(id, &endpoint.Reseal{Reply: func(err error) { done <- err }})
		if err == nil {
			err = timing.Await(ctx, done)
		}
		if !errors.Is(err, endpoint.ErrBusy) {
			return err
		}
		if !timing.Sleep(ctx, resealPause) {
			return ctx.Err()
		}
	}
}

// resealOperations encrypts the commands of a shard's unfinished operations with the current seal key. It returns the
// number of devices that had a command with an older key.
func (d Devices) resealOperations(ctx context.Context, shard ids.Shard) (count int, err error) {
	outdated := map[ids.Endpoint]bool{}
	const endpointBytes = 8 // the key of a queue entry continues with the key of the operation
	scanErr := d.Store.Scan(shard, wire.ClassActive, nil, nil, false, func(key, _ []byte) bool {
		var record []byte
		record, _, err = d.Store.Get(shard, wire.ClassOperation, key[endpointBytes:], nil)
		op, malformed := operations.Parse(record) // an operation that is missing or malformed is never sent
		if malformed == nil && op.Encrypted != "" && !d.Ring.Current([]byte(op.Encrypted)) {
			outdated[op.Endpoint] = true
		}
		return err == nil
	})
	err = errors.Join(err, scanErr)
	if err != nil {
		return 0, err
	}
	for id := range outdated {
		err = d.resealOne(ctx, id)
		if err != nil {
			return count, fmt.Errorf("cannot re-encrypt the commands of endpoint %016x: %w", uint64(id), err)
		}
		count++
	}
	return count, nil
}
