package telemetry

import (
	"context"
	"errors"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
)

// writeMode describes how a write affects the data of a source, which determines the checks and locks
// that the write needs.
type writeMode uint8

const (
	// asNew is the mode of a write that adds measurements, events or alarms. Their source must be an existing
	// managed object.
	asNew writeMode = iota
	// asChange is the mode of a write that changes or deletes one event or alarm. It is allowed even if the
	// item's source no longer belongs to the tenant.
	asChange
	// asEventChange is like asChange for a write that depends on nothing but one event, and changes nothing else. The
	// caller must have locked that event. Such writes share the lock of their source, and therefore share commits.
	asEventChange
	// asRewrite is the mode of a write that reads many of a source's records and replaces them. All other
	// writes to that source's data are blocked in the meantime, including the background packing of old
	// measurements.
	asRewrite
	// asReplacement is like asRewrite for a write that also adds measurements, as asNew does.
	asReplacement
)

// Record lets another service store measurements, events or alarms for a managed object. It calls the
// function do to build the writes, and commits them. It must be called at the leader of the object's shard.
func (s *Service) Record(ctx context.Context, at owner.Here, source ids.Object, do services.Write) error {
	return s.write(ctx, at, source, asNew, do)
}

// write calls the function do to change the telemetry data of a source, and commits the writes. For an LwM2M
// device, the function runs inside the device's state machine (its endpoint). Any other source is handled by
// writeOther.
func (s *Service) write(ctx context.Context, at owner.Here, source ids.Object, mode writeMode, do services.Write) error {
	if s.Env.Full() {
		return api.ErrFull
	}
	isExclusive := mode == asRewrite || mode == asReplacement
	if isExclusive {
		ctx = context.WithoutCancel(ctx) // the packer must stay blocked until the outcome of the write is known
		defer s.holdPacker(at.Shard())()
	}
	_, device, _, err := s.Sources.Source(s.tenant, source)
	switch {
	case err != nil:
		return err
	case !device:
		return refusal(s.writeOther(ctx, at, source, mode, do))
	}
	return refusal(at.Tell(ctx, source.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.ForTenant{Tenant: s.tenant, Event: &endpoint.Record{Do: do, Reply: reply, Exclusive: isExclusive}}
	}))
}

// writeOther commits a write for a source that is not one of the tenant's LwM2M devices. It keeps the
// source locked until the outcome of the write is known, even if the client has disconnected.
func (s *Service) writeOther(ctx context.Context, at owner.Here, source ids.Object, mode writeMode, do services.Write) error {
	lock := s.locks.sources.Lock
	if mode == asEventChange {
		lock = s.locks.sources.Share
	}
	ctx, unlock, err := lock(ctx, source)
	if err != nil {
		return err
	}
	defer unlock()
	name, _, owned, err := s.Sources.Source(s.tenant, source)
	switch {
	case err != nil:
		return err
	case !owned && (mode == asNew || mode == asReplacement):
		return notASource(source)
	case !owned:
		if kept, err := s.leftBehind(source); err != nil || !kept {
			if err != nil {
				return err
			}
			return noSource(source)
		}
	}
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		r, err := shard.Data().Open(s.tenant, source, &fx.Batch)
		if err == nil {
			r.LogAs(shard.SubjectOf(s.tenant, source, name, now))
			err = do(now, r, &fx.Batch)
		}
		if err == nil && owned { // a device that returns to the tenant stores its mark elsewhere
			r.Save(&fx.Batch)
		}
		return err
	})
}

// shardLocks serializes conflicting work on the telemetry data of one shard.
type shardLocks struct {
	// packing is write-locked from the reads of a packing step until the step's commit. Rewrites hold a
	// read lock, which they must acquire before the lock of any source.
	packing sync.RWMutex

	adopting  sync.Mutex // guards adoptedIn; held while shapes are adopted
	adoptedIn uint32     // the leadership (endpoint.Shard.Era) in which shapes were last adopted
}

// holdPacker suspends the background packing of a shard's old measurements. It waits for the current packing
// step to finish, and blocks further steps until release is called.
func (s *Service) holdPacker(shard ids.Shard) (release func()) {
	s.locks.shards[shard].packing.RLock()
	return s.locks.shards[shard].packing.RUnlock
}

// refusal converts an error of history.Recorder into an API error with a message for the client. Other
// errors are returned unchanged.
func refusal(err error) error {
	switch {
	case errors.Is(err, history.ErrTime):
		return api.Refuse(api.ErrUnprocessable, "The field \"time\" must be in the years 1970 to 4199.")
	case errors.Is(err, history.ErrErased):
		return api.Refuse(api.ErrUnprocessable, "The device's data of that time has been erased, and cannot be stored again.")
	case errors.Is(err, history.ErrPacking):
		return api.Refuse(api.ErrBusy, "The stored measurements of this shard are being compressed at the moment. Try again.")
	case errors.Is(err, history.ErrMany):
		return api.Refuse(api.ErrUnprocessable, "The source has reached the limit of 65536 items with the same millisecond timestamp.")
	case errors.Is(err, history.ErrOfRule):
		return api.Refuse(api.ErrUnprocessable, "This alarm must stay CLEARED, because only its alarm rule can raise it again.")
	case errors.Is(err, history.ErrReopened) && errors.Is(err, history.ErrAlarms):
		return api.Refuse(api.ErrUnprocessable, "This alarm must stay CLEARED, because its source has reached its limit of %d open alarms.", history.MaxAlarms)
	case errors.Is(err, history.ErrReopened):
		return api.Refuse(api.ErrUnprocessable, "This alarm must stay CLEARED, because its source has another open alarm of the same type.")
	case errors.Is(err, history.ErrAlarms):
		return api.Refuse(api.ErrLimit, "The source has reached its limit of %d alarms that are not cleared.", history.MaxAlarms)
	}
	return err
}

// locks holds the locks on the telemetry data of shards and of managed objects. They keep the data from
// changing between a read and the commit that depends on that read.
type locks struct {
	shards   []shardLocks // kept here rather than in Service, so that Service stays comparable
	sources  owner.KeyLocks[ids.Object]
	events   owner.KeyLocks[series.Key] // taken before the lock of the source
	receipts owner.KeyLocks[[16]byte]   // by receiptKey
}
