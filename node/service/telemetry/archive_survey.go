package telemetry

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"hash/fnv"
	"maps"
	"runtime"
	"slices"
	"sync"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

// An archive finds the days that have changed by comparing fingerprints, so that storing a measurement costs nothing
// extra. The fingerprint of a time bucket covers its stored bytes, and needs no decoding. Only where it has changed
// does the archive ask for the digests of the days, which cover the readings themselves.

// fingerprintStep is the number of stored bytes after which a call for fingerprints takes no further time bucket.
const fingerprintStep = 4 << 20

// periodArgs select a time bucket of a shard.
type periodArgs struct {
	owner.InShard
	Period series.Bucket `json:"period"`
}

// shardPeriods are the fingerprints of some time buckets of a shard.
type shardPeriods struct {
	Periods []api.ArchivePeriod `json:"periods,omitempty"`
	Next    series.Bucket       `json:"next,omitempty"` // the bucket with which to continue, or 0 at the end
}

var (
	fingerprintPeriods = owner.New("fingerprintPeriods", owner.Again, onSnapshot((*Service).fingerprintPeriods))
	digestDays         = owner.New("digestDays", owner.Again, onSnapshot((*Service).digestDays))
)

// eachShardPaced calls step concurrently for all shards, and gives way to devices as an export does.
func (s *Service) eachShardPaced(ctx context.Context, step func(context.Context, ids.Shard) error) error {
	shards := listing.ShardRange(0, ids.Shard(s.Env.Shards))
	return parallel.UntilError(ctx, parallel.Width(), shards, func(ctx context.Context, shard ids.Shard) error {
		return s.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
			err := step(ctx, shard)
			if err != nil {
				return err
			}
			return s.giveWay(ctx)
		})
	})
}

// giveWay ends a step of paced work, which also counts as progress of the request.
func (s *Service) giveWay(ctx context.Context) error {
	s.Options.Door.YieldToDevices(ctx, 0)
	return owner.Pause(ctx)
}

// Periods returns a fingerprint of each time bucket in which the tenant has measurements.
func (s *Service) Periods(ctx context.Context) (api.ArchivePeriods, error) {
	var mu sync.Mutex
	sums := map[series.Bucket]uint64{}
	err := s.eachShardPaced(ctx, func(ctx context.Context, shard ids.Shard) error {
		for a := (periodArgs{InShard: owner.In(shard)}); ; {
			part, err := fingerprintPeriods.Call(ctx, s, a)
			mu.Lock()
			for _, p := range part.Periods {
				sums[p.Period] += p.Fingerprint
			}
			mu.Unlock()
			if err != nil || part.Next == 0 {
				return err
			}
			a.Period = part.Next
			if err := s.giveWay(ctx); err != nil {
				return err
			}
		}
	})
	all := api.ArchivePeriods{Periods: []api.ArchivePeriod{}}
	for _, b := range slices.Sorted(maps.Keys(sums)) {
		all.Periods = append(all.Periods, api.ArchivePeriod{Period: b, Fingerprint: sums[b]})
	}
	return all, err
}

// Days returns the digests of the days that overlap a time bucket.
func (s *Service) Days(ctx context.Context, period series.Bucket) (api.ArchiveDays, error) {
	all := api.ArchiveDays{Days: []api.ArchiveDay{}}
	var mu sync.Mutex
	sums := map[retraction.Day]uint64{}
	err := s.eachShardPaced(ctx, func(ctx context.Context, shard ids.Shard) error {
		part, err := digestDays.Call(ctx, s, periodArgs{owner.In(shard), period})
		mu.Lock()
		defer mu.Unlock()
		all.Fingerprint += part.Fingerprint
		for _, d := range part.Days {
			sums[d.Day] += d.Digest
		}
		return err
	})
	for _, day := range slices.Sorted(maps.Keys(sums)) {
		all.Days = append(all.Days, api.ArchiveDay{Day: day, Digest: sums[day]})
	}
	return all, err
}

func (s *Service) fingerprintPeriods(ctx context.Context, _ owner.Here, a *periodArgs) (part shardPeriods, err error) {
	tenant, found, err := history.TenantOf(s.local(), a.In, s.tenant)
	if err != nil || !found {
		return part, err
	}
	all := history.Everyone{State: s.local(), Shard: a.In, Tenant: tenant}
	first, last, found, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return part, err
	}
	kept := s.kept()
	total := 0
	for b := int(max(first, a.Period)); b <= int(last); b++ {
		if total >= fingerprintStep {
			part.Next = series.Bucket(b)
			break
		}
		fingerprint, size, err := fingerprintBucket(&all, &kept, series.Bucket(b))
		if err != nil {
			return part, err
		}
		total += size
		if size > 0 {
			part.Periods = append(part.Periods, api.ArchivePeriod{Period: series.Bucket(b), Fingerprint: fingerprint})
		}
	}
	return part, ctx.Err()
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// fingerprintBucket returns a fingerprint of the measurements of a time bucket, and their stored size. Both are 0 if
// there are none. The fingerprint also covers the retention, because a longer period shows hidden measurements again.
func fingerprintBucket(all *history.Everyone, kept *Kept, b series.Bucket) (fingerprint uint64, size int, err error) {
	from := b.Append(nil, all.Tenant)
	var low, high uint32 // two checksums that the processor computes, with different polynomials
	records := 0
	for _, class := range []wire.Class{wire.ClassMeasurement, wire.ClassChunk} {
		err = all.State.Scan(all.Shard, class, from, wire.PrefixEnd(from), false, func(key, value []byte) bool {
			low = crc32.Update(crc32.Update(low, castagnoli, key), castagnoli, value)
			high = crc32.Update(crc32.Update(high, crc32.IEEETable, key), crc32.IEEETable, value)
			size += len(key) + len(value)
			records++
			if records%measurementsPerStep == 0 {
				runtime.Gosched()
			}
			return true
		})
		if err != nil {
			return 0, 0, err
		}
	}
	if size == 0 {
		return 0, 0, nil
	}
	// The checksums are linear, so equal changes in two shards could cancel each other in the sum without this hash.
	hash := fnv.New64a()
	hash.Write(binary.BigEndian.AppendUint64(nil, uint64(high)<<32|uint64(low)))
	err = json.NewEncoder(hash).Encode(keptWithin(kept, b))
	return hash.Sum64(), size, err
}

// keptWithin returns the retention with its cutoffs limited to a time bucket. It does not change with the passing of
// time, except while a cutoff is crossing the bucket.
func keptWithin(kept *Kept, b series.Bucket) Kept {
	limit := func(ms int64) int64 { return min(max(ms, b.Start()), b.End()) }
	within := *kept
	within.Since = [3]int64{limit(kept.All(Measurements))}
	within.Rules = slices.Clone(kept.Rules)
	for i := range within.Rules {
		within.Rules[i].Since = limit(within.Rules[i].Since)
	}
	return within
}

// digestDays sums the digests of the readings that an export would contain, for each day that overlaps a time bucket.
func (s *Service) digestDays(ctx context.Context, _ owner.Here, a *periodArgs) (part api.ArchiveDays, err error) {
	tenant, found, err := history.TenantOf(s.local(), a.In, s.tenant)
	if err != nil || !found {
		return part, err
	}
	first, last := retraction.DaysOf(a.Period)
	r, err := s.newShardReader(ctx, &findArgs{In: a.In, From: first.Start(), To: min(last.End(), series.MaxTime+1)})
	if err != nil {
		return part, err
	}
	defer r.close()
	part.Fingerprint, _, err = fingerprintBucket(&history.Everyone{State: s.local(), Shard: a.In, Tenant: tenant}, &r.kept, a.Period)
	if err != nil {
		return part, err
	}
	d := digester{first: first, sums: make([]uint64, last-first+1), prints: map[*series.Shape][]retraction.SeriesPrint{}}
	for device := range r.devices(0) {
		for some, err := range r.between(device, r.from, r.to) {
			if err != nil {
				return part, err
			}
			d.add(some)
		}
	}
	for i, sum := range d.sums {
		if sum != 0 {
			part.Days = append(part.Days, api.ArchiveDay{Day: first + retraction.Day(i), Digest: sum})
		}
	}
	return part, nil
}

// digester sums the digests of readings for consecutive days.
type digester struct {
	first retraction.Day
	sums  []uint64

	prints map[*series.Shape][]retraction.SeriesPrint
}

func (d *digester) add(some *readings) {
	var shape *series.Shape
	var prints []retraction.SeriesPrint
	for i := range some.Entries {
		e := &some.Entries[i]
		if some.Shapes[e.Layout] != shape {
			shape = some.Shapes[e.Layout]
			prints = d.printsOf(shape)
		}
		sum := &d.sums[retraction.DayOf(e.Time)-d.first]
		for column, value := range some.Values[e.First:][:len(prints)] {
			*sum += prints[column].Digest(some.Device, e.Time, value)
		}
	}
}

func (d *digester) printsOf(shape *series.Shape) []retraction.SeriesPrint {
	prints, isKnown := d.prints[shape]
	if isKnown {
		return prints
	}
	if len(d.prints) > history.MaxShapes {
		clear(d.prints)
	}
	prints = retraction.PrintsOf(shape)
	d.prints[shape] = prints
	return prints
}
