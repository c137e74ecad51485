package telemetry

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/binaries"
)

const (
	// transferWait is how long a request waits for the data of a moved device to reach the new tenant.
	// Any remaining data is transferred in the background.
	transferWait = 10 * time.Second
	// transferRetry is the delay before a shard's leader resumes a data transfer after a failed step.
	transferRetry = time.Second
	// transferPoll is the interval at which a waiting request checks whether a data transfer has
	// finished.
	transferPoll = 50 * time.Millisecond
	// transfersEvery is the interval at which a shard's leader checks for unfinished data transfers.
	transfersEvery = time.Minute
)

// movedKept is the old tenant's retention of a device at the time of its move, as the record of a transfer stores it.
type movedKept struct {
	Kept
	Groups []ids.Object `json:",omitempty"` // the groups that contained the device, if a rule needs them
}

func (s *Service) keptAtMove(device ids.Object) (m movedKept, err error) {
	m.Kept = s.reloadKept()
	if m.needsGroups() {
		m.Groups, err = s.GroupsAfter(Regrouping{})(device)
	}
	m.Rules = slices.DeleteFunc(slices.Clone(m.Rules), func(r Rule) bool {
		return r.Source != 0 && r.Source != device && !slices.Contains(m.Groups, r.Source)
	})
	return m, err
}

// transfer moves a device's telemetry data to the device's new tenant, in several batches. The first batch is
// committed together with the move of the device itself, and the move has succeeded from then on. Later
// failures are therefore not returned; the background job resumeTransfers finishes the transfer instead.
func (s *Service) transfer(ctx context.Context, at owner.Here, t history.Transfer, commit func(services.Write) error) error {
	defer s.forgetAlarmCounts(t.From)
	defer s.forgetAlarmCounts(t.To)
	defer s.transfers.Wake(at.Shard())
	kept, err := s.In(t.From).keptAtMove(t.Device)
	if err != nil {
		return err
	}
	retention, err := json.Marshal(kept)
	if err != nil {
		return err
	}
	t.Retention = string(retention)
	release := s.holdPacker(at.Shard())
	done := false
	err = commit(func(now time.Time, r *history.Recorder, b *wire.Batch) (err error) {
		done, err = r.StartTransfer(t, s.sieve(&kept, t, now), b)
		return err
	})
	release()
	if err != nil || done {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, transferWait)
	defer cancel()
	_ = s.finishTransfer(ctx, at, t) // resumeTransfers will encounter the same failure and log it
	return nil
}

// resumeTransfers is the background job that finishes transferring the telemetry data of devices that have moved to
// another tenant. It runs on a shard's leader, and picks up transfers that were too large to finish at once
// or were interrupted by a crash or an error. It returns the time of its next run.
func (s *Service) resumeTransfers(ctx context.Context, at owner.Here) (next time.Time, err error) {
	err = s.finishTransfers(ctx, at, func(history.Transfer) bool { return true })
	if err != nil {
		return time.Now().Add(transferRetry), err
	}
	return time.Now().Add(transfersEvery), nil
}

func (s *Service) finishTransfers(ctx context.Context, at owner.Here, which func(history.Transfer) bool) error {
	all, err := history.Transfers(s.Env.State, at.Shard())
	for _, t := range all {
		if err == nil && which(t) {
			err = s.finishTransfer(ctx, at, t)
		}
	}
	return err
}

// finishTransfer runs the remaining steps of one device's data transfer, each in its own batch.
func (s *Service) finishTransfer(ctx context.Context, at owner.Here, t history.Transfer) error {
	var kept movedKept
	if err := json.Unmarshal([]byte(t.Retention), &kept); err != nil {
		return fmt.Errorf("cannot decode the retention settings for transferring the data of device %s: %w", t.Device, err)
	}
	for done := false; !done; {
		if err := ctx.Err(); err != nil {
			return err
		}
		err := s.In(t.To).write(ctx, at, t.Device, asRewrite, func(now time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			done, err = r.ContinueTransfer(t, s.sieve(&kept, t, now), b)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// givingTenants returns the tenants in a shard that are currently handing a moved device's data over to
// another tenant. Their expired data must not be deleted by whole key ranges during the transfer, because
// those ranges contain data that already belongs to the new tenant.
func (s *Service) givingTenants(shard ids.Shard) (map[string]bool, error) {
	all, err := history.Transfers(s.Env.State, shard)
	giving := map[string]bool{}
	for _, t := range all {
		giving[t.From] = true
	}
	return giving, err
}

// awaitTransfers waits until the data of devices that have just moved to this tenant has arrived. It covers
// the given sources, or all devices if none are given. Without the wait, a bulk update or deletion would miss
// the data in transit. It returns api.ErrBusy if the data has not arrived within transferWait.
func (s *Service) awaitTransfers(ctx context.Context, sources ...ids.Object) error {
	coming := func(t history.Transfer) bool {
		return t.To == s.tenant && (len(sources) == 0 || slices.Contains(sources, t.Device))
	}
	end := time.After(transferWait)
	for shard := range ids.Shard(s.Env.Shards) {
		for len(sources) == 0 || slices.ContainsFunc(sources, func(id ids.Object) bool { return s.Env.Shards.OfObject(id) == shard }) {
			all, err := history.Transfers(s.State, shard)
			if err != nil {
				return err
			}
			if !slices.ContainsFunc(all, coming) {
				break
			}
			select {
			case <-time.After(transferPoll):
			case <-end:
				return api.Refuse(api.ErrBusy, "The data of a device that was moved to this tenant is still being transferred. Try again.")
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}

// sieve returns the filter that is applied to a device's data while the data is transferred to another
// tenant. The filter excludes data that had expired under the old tenant's retention rules. It also reassigns
// the files attached to the transferred events to the new tenant.
func (s *Service) sieve(moved *movedKept, t history.Transfer, now time.Time) history.Sieve {
	kept := moved.Kept
	kept.GroupsOf = func(ids.Object) ([]ids.Object, error) { return moved.Groups, nil }
	return history.Sieve{
		Now: now,
		Measurement: func(p *series.Point, shape *series.Shape) bool {
			return p.Time >= kept.measurementCutoff(t.Device, shape, p.Other)
		},
		Report: func(r *history.Report, b *wire.Batch) (keep bool, err error) {
			keep = !kept.hides(*r)
			if r.Event != nil && keep {
				err = s.moveFile(t.Device, r, t.To, b)
			} else if r.Event != nil {
				dropFile(b, t.Device, r.Event)
			}
			return keep, err
		},
	}
}

// moveFile assigns the file that is attached to an event to the given tenant. It does nothing if the
// event has no file.
func (s *Service) moveFile(source ids.Object, r *history.Report, tenant string, b *wire.Batch) error {
	if r.Event.File == nil {
		return nil
	}
	key := binaries.UploadKey(source, binaries.Upload(r.Event.File.Upload))
	return binaries.EachFileOf(s.Env.State, s.Env.Shards.OfObject(source), key, func(_ ids.Object, f *binaries.File) bool {
		f.Time = r.Key.Time
		f.N = r.Key.N
		f.Tenant = tenant
		f.Keep(b, source)
		return false
	})
}
