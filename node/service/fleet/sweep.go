package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

const (
	// sweepEvery is the period of the sweep (platform 18).
	sweepEvery = 24 * time.Hour
	// A sweep looks at sweepChunk operations that have not ended, and pauses: who
	// begins to lead very many at once has other work too, and each that was
	// EXECUTING may be a datagram to a device. That is 20 000 a second at most.
	sweepChunk = 1024
	sweepPause = 50 * time.Millisecond
)

// Led says that the shard is led here from now on: it is swept soon. It does not wait.
func (f *Fleet) Led(shard ids.Shard) {
	f.operationSweep.Wake(shard)
	for _, r := range f.recordSweeps {
		r.Wake(shard)
	}
}

// Sweep looks in the shards that are led here, as soon as they are and then every
// 24 h until ctx is done, for operations that a crash left EXECUTING or that
// starved, for keys to forget, and for claims on PSK identities, uploads, relations and names that a crash left.
// The first round lets requests that went down with another leader, or before a
// restart, go out again where the device listens, and shows the rest as PENDING.
func (f *Fleet) Sweep(ctx context.Context) {
	owner.RunAll(ctx, append([]*owner.Runner{f.operationSweep}, f.recordSweeps...)...)
}

// daily makes a job of a sweep.
func daily(sweep func(context.Context, owner.Here) error) owner.Job {
	return func(ctx context.Context, at owner.Here) (time.Time, error) {
		return time.Now().Add(sweepEvery), sweep(ctx, at)
	}
}

func (f *Fleet) leads(shard ids.Shard) bool {
	_, led := f.door.Led(shard)
	return led
}

// newRecordSweeps returns the maintenance tasks that delete old idempotency keys, and what a crash has left.
func (f *Fleet) newRecordSweeps() (all []*owner.Runner) {
	for name, sweep := range map[string]func(context.Context, owner.Here) error{
		"idempotency-key-expiry": f.expireKeys, "psk-identity-sweep": f.credentials.Sweep,
		"upload-sweep": f.sweepUploads, "relation-sweep": f.sweepRelations, "external-id-sweep": f.sweepNames,
	} {
		all = append(all, f.door.NewMaintenance(owner.Task{Name: name, Every: sweepEvery}, sweep))
	}
	return all
}

// maintenanceTime returns the time against which a sweep measures the age of records.
func (f *Fleet) maintenanceTime() time.Time { return f.env.MaintenanceTime(time.Now()) }

// sweepOperations lets the endpoints look after their operations of which one is
// EXECUTING. Others need not come into memory for it.
func (f *Fleet) sweepOperations(ctx context.Context, at owner.Here) error {
	for from := []byte(nil); ctx.Err() == nil && f.leads(at.Shard()); {
		owners, next, err := f.executing(at.Shard(), from)
		if err != nil {
			return err
		}
		for _, id := range owners {
			for at.Post(id, endpoint.Sweep{}) == endpoint.ErrBusy && timing.Sleep(ctx, time.Second) {
			}
		}
		if next == nil {
			return nil
		}
		from = next
		timing.Sleep(ctx, sweepPause)
	}
	return nil
}

// executing are the endpoints with an operation EXECUTING among the next sweepChunk
// that have not ended, and where those behind begin: nil, there are none. What is
// stored here is enough: the shard is led, and what is changed meanwhile is in memory.
func (f *Fleet) executing(shard ids.Shard, from []byte) (owners []ids.Endpoint, next []byte, err error) {
	state, looked := f.env.State, 0
	var failed error
	err = state.Scan(shard, wire.ClassActive, from, nil, false, func(key, _ []byte) bool {
		if looked++; looked > sweepChunk {
			next = slices.Clone(key)
			return false
		}
		id, bad := ids.ParseEndpoint(key)
		if bad != nil || len(owners) > 0 && owners[len(owners)-1] == id {
			return true
		}
		var raw []byte
		var found bool
		if raw, found, failed = state.Get(shard, wire.ClassOperation, key[8:], nil); failed != nil {
			return false
		}
		if op, err := operations.Parse(raw); found && err == nil && op.Status == operations.Executing {
			owners = append(owners, id)
		}
		return true
	})
	return owners, next, errors.Join(err, failed)
}
