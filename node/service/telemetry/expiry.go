package telemetry

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

// expireShard deletes the time buckets of a shard in which all of a tenant's data has expired, and the files that were
// attached to their events.
func (s *Service) expireShard(ctx context.Context, at owner.Here) error {
	tenants, failed := s.tenantsOf(at)
	for name, number := range tenants {
		bucketErr := s.In(name).expireBuckets(ctx, at, number)
		failed = cmp.Or(failed, bucketErr)
		if owner.Pause(ctx) != nil {
			return ctx.Err()
		}
	}
	fileErr := s.expireFiles(ctx, at)
	return cmp.Or(failed, fileErr)
}

// expireBuckets deletes the time buckets of a shard in which all of the tenant's data has expired.
func (s *Service) expireBuckets(ctx context.Context, at owner.Here, number series.Tenant) error {
	deleted, err := s.deleteIfExpired(ctx, at, func(giving map[string]bool, b *wire.Batch) error {
		if giving[s.tenant] {
			return nil
		}
		p, kept := history.Packer{State: s.Env.State, Shard: at.Shard()}, s.reloadKept()
		measurementErr := p.Expire(number, kept.Oldest(Measurements), b, wire.ClassMeasurement, wire.ClassChunk)
		reportErr := p.Expire(number, kept.Oldest(Events|Alarms), b, wire.ClassReport) // events and alarms share a class
		return cmp.Or(measurementErr, reportErr)
	})
	if deleted {
		s.upkeep.expired.Add(1)
	}
	return err
}

// expireFiles deletes the files of all tenants whose events lie in time buckets that have expired.
func (s *Service) expireFiles(ctx context.Context, at owner.Here) error {
	hasExpired := func(f *binaries.File, kept Kept) bool {
		return series.BucketOf(f.Time) < series.BucketOf(kept.Oldest(Events|Alarms))
	}
	return owner.Sweep(ctx, s.Env.State, at.Shard(), wire.ClassFile, func(records []owner.ScannedRecord) error {
		records = slices.DeleteFunc(records, func(r owner.ScannedRecord) bool {
			f, err := binaries.ParseFile(r.Value)
			return err == nil && !hasExpired(&f, s.In(f.Tenant).kept())
		})
		_, err := s.deleteIfExpired(ctx, at, func(giving map[string]bool, b *wire.Batch) (err error) {
			kept := map[string]Kept{}   // by tenant
			for _, r := range records { // each is read again, because it may have moved to another tenant
				scanErr := binaries.EachFileOf(s.Env.State, at.Shard(), r.Key, func(source ids.Object, f *binaries.File) bool {
					if _, isRead := kept[f.Tenant]; !isRead {
						kept[f.Tenant] = s.In(f.Tenant).reloadKept()
					}
					if hasExpired(f, kept[f.Tenant]) && !giving[f.Tenant] {
						binaries.DropFile(b, source, f.Upload)
					}
					return true
				})
				err = cmp.Or(err, scanErr)
			}
			return err
		})
		return err
	})
}

// deleteIfExpired commits the deletions that find adds to a batch, and reports whether there were any. No data is
// packed or transferred in the meantime. find must spare the tenants that are giving data to another tenant.
func (s *Service) deleteIfExpired(ctx context.Context, at owner.Here, find func(giving map[string]bool, b *wire.Batch) error) (bool, error) {
	packing := &s.locks.shards[at.Shard()].packing
	packing.Lock()
	defer packing.Unlock()
	var b wire.Batch
	giving, err := s.givingTenants(at.Shard())
	if err == nil {
		err = find(giving, &b)
	}
	if err != nil || b.Len() == 0 {
		return false, err
	}
	err = writeBatch(ctx, at, &b)
	return err == nil, err
}
