package telemetry

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// thinShard deletes a shard's expired data that cannot be removed by dropping whole time buckets. For each
// tenant, it calls Service.thin, and then deletes the measurements that have expired under rules for a
// specific source.
//
// It does not search for individual measurements that have expired under a rule for all sources, because that
// would mean reading the whole shard. They are deleted later, with the rest of their bucket's expired data.
func (s *Service) thinShard(ctx context.Context, at owner.Here) error {
	tenants, failed := s.tenantsOf(at)
	for _, name := range slices.Sorted(maps.Keys(tenants)) {
		in := s.In(name)
		kept := in.kept()
		thinErr := in.thin(ctx, at, tenants[name], &kept)
		failed = cmp.Or(failed, thinErr)
		for _, r := range kept.Rules {
			if r.Source == 0 || r.Data&Measurements == 0 || s.Env.Shards.OfObject(r.Source) != at.Shard() {
				continue
			}
			sourceErr := in.thinSource(ctx, at, tenants[name], r.Source, r.Since)
			failed = cmp.Or(failed, sourceErr)
			if err := owner.Pause(ctx); err != nil {
				return err
			}
		}
	}
	return failed
}

// thinSource deletes the expired measurements of one source that are older than a time in Unix milliseconds.
func (s *Service) thinSource(ctx context.Context, at owner.Here, tenant series.Tenant, source ids.Object, before int64) error {
	p := &history.Place{State: s.Env.State, Shard: at.Shard(), Tenant: tenant, Device: source}
	all := history.Everyone{State: p.State, Shard: p.Shard, Tenant: tenant}
	first, _, found, err := all.Span(timeClasses...)
	if err != nil || !found || first.Start() >= before {
		return err
	}
	return s.expireMeasurements(ctx, at, p, s.keptFor(source), first.Start(), before)
}

// thin deletes a tenant's expired data from time buckets that cannot be dropped as a whole, because a
// retention rule keeps some of their data longer.
//
// It notes a fingerprint of the rules that have been applied to each such bucket, and reads a bucket again only when
// that fingerprint changes.
func (s *Service) thin(ctx context.Context, at owner.Here, tenant series.Tenant, kept *Kept) error {
	if !slices.ContainsFunc(kept.Rules, func(r Rule) bool { return r.Data&kept.extensible() != 0 }) {
		return nil
	}
	all := history.Everyone{State: s.Env.State, Shard: at.Shard(), Tenant: tenant}
	first, last, found, err := all.Span(timeClasses...)
	if err != nil || !found {
		return err
	}
	done, err := s.loadThinned(at.Shard(), tenant)
	if err != nil {
		return err
	}
	maps.DeleteFunc(done, func(b series.Bucket, _ uint64) bool { return b < first })
	for b := first; b <= last && b.Start() < hiddenBefore(kept, AllData); b++ {
		if !kept.needsThinning(b) || done[b] == kept.fingerprint(b) {
			continue
		}
		// The position of the pass is this prefix, followed by the last source that has been thinned.
		prefix := binary.BigEndian.AppendUint64(b.Append(nil, tenant), kept.fingerprint(b))
		after := ids.Object(0)
		if rest, ok := bytes.CutPrefix(owner.Position(ctx), prefix); ok && len(rest) == 8 {
			after = ids.Object(binary.BigEndian.Uint64(rest))
		}
		err = s.thinBucket(ctx, at, &all, b, after, func(last ids.Object) error {
			return owner.Checkpoint(ctx, binary.BigEndian.AppendUint64(prefix, uint64(last)))
		})
		if err != nil {
			return err
		}
		done[b] = kept.fingerprint(b)
		err = s.saveThinned(ctx, at, tenant, done)
		if err != nil {
			return err
		}
	}
	return nil
}

// needsThinning reports whether a time bucket has passed a general cutoff, and stays only because of a specific rule.
func (k *Kept) needsThinning(b series.Bucket) bool {
	end := b.End()
	return k.Oldest(Measurements) < end && end <= k.All(Measurements) ||
		k.Oldest(Events|Alarms) < end && end <= min(k.All(Events), k.All(Alarms))
}

// recheckBuckets is the interval, in time buckets, at which a thinned bucket is read again. It is about 100 days.
const recheckBuckets = 8

// fingerprint returns a hash of what the rules select, and of the cutoffs that a time bucket has passed. It also
// changes every recheckBuckets, at a different time for each bucket, because a device that is moved can bring old data.
func (k *Kept) fingerprint(b series.Bucket) uint64 {
	hash := fnv.New64a()
	fmt.Fprint(hash, k.Default, (series.BucketOf(hiddenBefore(k, AllData))-b)/recheckBuckets)
	for _, since := range k.Since {
		fmt.Fprint(hash, " ", b.End() <= since)
	}
	for _, r := range k.Rules {
		fmt.Fprintf(hash, " %d %q %q %d %t", r.Data, r.Type, r.Fragment, r.Source, b.End() <= r.Since)
		if k.BySpecificity {
			fmt.Fprint(hash, " ", r.Reach, k.Named)
		}
	}
	return hash.Sum64()
}

// thinned holds the Kept.fingerprint with which each of a tenant's time buckets in a shard was last thinned. It is a
// record of wire.ClassMeta (docs/formats/series.md).
type thinned map[series.Bucket]uint64

const thinnedVersion = 1

func thinnedKey(tenant series.Tenant) []byte {
	return binary.BigEndian.AppendUint16([]byte("thinned "), uint16(tenant))
}

func (s *Service) loadThinned(shard ids.Shard, tenant series.Tenant) (thinned, error) {
	value, _, err := s.Env.State.Get(shard, wire.ClassMeta, thinnedKey(tenant), nil)
	done := thinned{}
	if f := wire.NewFields(value); f.Byte() == thinnedVersion {
		for f.Len() >= 10 {
			b := series.Bucket(f.Uint16())
			done[b] = f.Uint64()
		}
	}
	return done, err
}

func (s *Service) saveThinned(ctx context.Context, at owner.Here, tenant series.Tenant, done thinned) error {
	value := []byte{thinnedVersion}
	for _, b := range slices.Sorted(maps.Keys(done)) {
		value = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint16(value, uint16(b)), done[b])
	}
	var b wire.Batch
	b.Put(wire.ClassMeta, thinnedKey(tenant), value)
	return writeBatch(ctx, at, &b)
}
