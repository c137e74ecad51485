package app

import (
	"context"
	"errors"
	"fmt"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// resealOperations encrypts the commands of a shard's unfinished operations with the current seal key. It returns the
// number of devices that had a command with an older key.
func (a *App) resealOperations(ctx context.Context, shard ids.Shard) (count int, err error) {
	outdated := map[ids.Endpoint]bool{}
	const endpointBytes = 8 // the key of a queue entry continues with the key of the operation
	scanErr := a.store.Scan(shard, wire.ClassActive, nil, nil, false, func(key, _ []byte) bool {
		var record []byte
		record, _, err = a.store.Get(shard, wire.ClassOperation, key[endpointBytes:], nil)
		op, malformed := operations.Parse(record) // an operation that is missing or malformed is never sent
		if malformed == nil && op.Encrypted != "" && !a.ring.Current([]byte(op.Encrypted)) {
			outdated[op.Endpoint] = true
		}
		return err == nil
	})
	err = errors.Join(err, scanErr)
	if err != nil {
		return 0, err
	}
	for id := range outdated {
		err = a.resealOne(ctx, id)
		if err != nil {
			return count, fmt.Errorf("cannot re-encrypt the commands of endpoint %016x: %w", uint64(id), err)
		}
		count++
	}
	return count, nil
}
