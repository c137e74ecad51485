package devicepast

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

const (
	// checkEvery is how often a leader looks for new outages of its shard, and for hours that are due to be copied.
	checkEvery = time.Minute
	// beginWithin is how often it checks whether a shard without a diary needs one.
	beginWithin = 5 * time.Second
	// startAllowance is how long after its first device was added a shard may begin its diary.
	startAllowance = time.Minute
	// copyEvery is the time between two copies of the hours in which a shard's devices were heard. A contact record keeps
	// an hour for at least 23 hours, so a copy may take three.
	copyEvery = 20 * time.Hour
	// commitAllowance is how long a message may take from its arrival to the commit of its contact record.
	commitAllowance = time.Minute
)

// Service keeps the diaries of the shards that this node leads, and assembles timelines. A value acts for one tenant.
type Service struct {
	*shared
	tenant string
}

// Retention tells since when the retention rules have kept all alarms, lifecycle events and operations of a device.
type Retention interface {
	CompleteSince(tenant string, device ids.Object, now time.Time) (time.Time, error)
}

// Origins describes the bulk operation with an ID in a tenant, such as `the schedule "nightly"`. It returns api.ErrNotFound if
// that has been deleted.
type Origins func(tenant string, bulkOperation int64) (string, error)

type shared struct {
	door       *owner.Door
	state      wire.Reader
	retention  Retention
	rejections *Rejections
	origins    Origins
	started    time.Time
	runner     *owner.Runner
	locks      []sync.Mutex // each guards the diary of one shard from its read to the commit of a change
}

// New returns the service of the management tenant. state must be able to read all shards.
func New(door *owner.Door, state wire.Reader, retention Retention, rejections *Rejections, origins Origins) *Service {
	s := &Service{shared: &shared{door: door, state: state, retention: retention, rejections: rejections, origins: origins}}
	s.started = door.Env.RecordTime(time.Now()).Truncate(time.Millisecond)
	s.locks = make([]sync.Mutex, door.Env.Shards)
	s.runner = door.NewRunner("cannot update the timelines of devices", s.keepShard)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

// In implements owner.Service. The tenant has its stored name.
func (s *Service) In(tenant string) *Service { return &Service{s.shared, tenant} }

// Run does the service's background work until ctx is done.
func (s *Service) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { s.runner.Run(ctx) })
	s.storeRejections(ctx)
	all.Wait()
}

// beginDiary sets the beginning of a shard's diary if it is new. The diary covers the shard's first device from the moment at
// which that was added, but never the time before this node started, because a release without diaries may have run then.
func (s *shared) beginDiary(d *diary.Shard, now time.Time) {
	if d.Since.IsZero() {
		d.Since = timing.Max(now.Add(-startAllowance), s.started)
	}
}

// keepShard is the owner.Job that records a shard's outages, and copies the hours of its devices when that is due.
func (s *Service) keepShard(ctx context.Context, at owner.Here) (next time.Time, err error) {
	d, err := s.changeShardDiary(ctx, at, func(*diary.Shard) {})
	switch {
	case err != nil:
	case d.Since.IsZero():
		return time.Now().Add(beginWithin), nil
	case time.Since(d.HoursCopied) >= copyEvery:
		err = s.copyHours(ctx, at, d.HoursCopied)
	}
	return time.Now().Add(checkEvery), err
}

// changeShardDiary brings a shard's diary up to date, applies change, and stores the result if it differs. A shard that has
// never had a device gets no diary.
func (s *Service) changeShardDiary(ctx context.Context, at owner.Here, change func(*diary.Shard)) (diary.Shard, error) {
	s.locks[at.Shard()].Lock()
	defer s.locks[at.Shard()].Unlock()
	env := s.door.Env
	d, readErr := endpoint.ReadShardDiary(env.State, at.Shard())
	served, err := endpoint.ReadServed(env.State, at.Shard())
	err = errors.Join(err, readErr)
	if err != nil || served.Until.IsZero() {
		return diary.Shard{}, err
	}
	before := d.Append(nil)
	now := env.RecordTime(time.Now())
	s.beginDiary(&d, now)
	addOutages(&d, served.Outages)
	change(&d)
	d.Expire(env.MaintenanceTime(now).Add(-diary.Retention), now)
	after := d.Append(nil)
	if bytes.Equal(before, after) {
		return d, nil
	}
	return d, at.Write(ctx, func(_ time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassMeta, diary.ShardKey, after)
		fx.Replies = append(fx.Replies, func(failed error) {
			if failed == nil {
				shard.SetHoursCopied(d.HoursCopied)
			}
		})
		return nil
	})
}

// addOutages adds the outages that a shard remembers to its diary, which has room for more of them.
func addOutages(d *diary.Shard, outages endpoint.Outages) {
	if len(outages) == endpoint.MaxOutages {
		d.AddMergedOutages(outages[0].End)
		outages = outages[1:]
	}
	for _, o := range outages {
		d.Add(diary.Period{Kind: diary.Outage, Begin: o.Begin, End: o.End})
	}
}

// copyHours copies the hours in the contact records of a shard to the diaries, for all devices that were heard since the
// previous copy. A pass that is interrupted begins again, and then writes only what is still missing.
func (s *Service) copyHours(ctx context.Context, at owner.Here, previous time.Time) error {
	began := time.Now()
	err := s.door.RunPaced(ctx, func(ctx context.Context) error {
		return owner.Sweep(ctx, s.door.Env.State, at.Shard(), wire.ClassContact, func(records []owner.ScannedRecord) error {
			return copyHoursOf(ctx, at, slices.DeleteFunc(records, func(r owner.ScannedRecord) bool {
				var c endpoint.Contact
				return c.Parse(r.Value) != nil || c.LastContact.Before(previous)
			}))
		})
	})
	if err == nil {
		_, err = s.changeShardDiary(ctx, at, func(d *diary.Shard) { d.HoursCopied = began.Add(-commitAllowance) })
	}
	return err
}

func copyHoursOf(ctx context.Context, at owner.Here, contacts []owner.ScannedRecord) error {
	if len(contacts) == 0 {
		return nil
	}
	// A failed read does not fail the write, because the shard must learn what becomes of the diaries copied before it.
	unread, err := owner.Result(func(unread *error) error {
		return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
			for _, r := range contacts {
				id, _ := ids.ParseEndpoint(r.Key) // every key of this class is an ID
				*unread = cmp.Or(*unread, shard.CopyHeardHours(now, id, fx))
			}
			return nil
		})
	})
	return cmp.Or(err, unread)
}
