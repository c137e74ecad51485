package retention

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/telemetry"
)

// operationDefaultKey is the key of a record of wire.ClassMeta in the system group. If the record exists, finished
// operations that match no rule are kept for Days days. Otherwise they do not expire.
var operationDefaultKey = []byte("operations expire")

// Found adds the retention defaults of a newly founded cluster to a batch of the system group. A cluster that an earlier
// release has founded never gets them, so an upgrade deletes no operations.
func Found(b *wire.Batch) {
	const version = 1
	b.Put(wire.ClassMeta, operationDefaultKey, []byte{version})
}

// Defaults returns the retention periods of data that matches no rule. It implements api.Retention.
func (s *Service) Defaults() (platform.RetentionDefaults, error) {
	d := platform.RetentionDefaults{MaximumAge: Days}
	_, found, err := s.group.Get(wire.ClassMeta, operationDefaultKey)
	if found {
		d.OperationMaximumAge = Days
	}
	return d, err
}

// OperationPolicy returns how long a tenant keeps finished operations. tenant is the name as stored in records.
func (s *Service) OperationPolicy(tenant string) (OperationPolicy, error) {
	p, err := s.policyOf(access.Named(tenant))
	return p.forOperations(), err
}

func (p policy) forOperations() OperationPolicy {
	result := OperationPolicy{DefaultDays: p.defaults.OperationMaximumAge}
	for _, r := range p.rules {
		if r.DataType == platform.RetainedOperations {
			result.Rules = append(result.Rules, r.RetentionRule)
		}
	}
	return result
}

// A count of operations stops after enoughOperations if it has found that many, and otherwise after maxExamined records.
const (
	enoughOperations = 100_000
	maxExamined      = 2_000_000
)

// countOperations counts a tenant's finished operations that expire through a change. All tenants share the key range of
// a shard's operations, in which they are ordered by the time of their creation.
func (s *Service) countOperations(ctx context.Context, tenant string, c change, x exposure, now time.Time) (found telemetry.Expiring, err error) {
	before := c.before.forOperations()
	after := c.after.forOperations()
	intended := cmp.Or(c.intended, &c.after).forOperations()
	newest := time.UnixMilli(cutoff(now, x.shortest))
	if c.intended != nil {
		newest = time.Now().Add(time.Hour) // the clocks of the nodes differ
	}
	env := s.Stores.Env
	tenants := map[ids.Object]string{}
	examined := 0
	for shard := range ids.Shard(env.Shards) {
		if len(x.sources) > 0 && !slices.ContainsFunc(x.sources, func(id ids.Object) bool { return env.Shards.OfObject(id) == shard }) {
			continue
		}
		if found.Operations >= enoughOperations || examined >= maxExamined { // the shards have similar shares
			found.Operations = found.Operations * int64(env.Shards) / int64(shard)
			found.AtOnce = found.AtOnce * int64(env.Shards) / int64(shard)
			found.IsSample = true
			break
		}
		var due []telemetry.Expiring
		var devices []ids.Object
		end := wire.OperationKey(ids.NextOperation(shard, newest, 0))
		err = s.Stores.State.Scan(shard, wire.ClassOperation, nil, end, false, func(_, record []byte) bool {
			examined++
			op, err := operations.Parse(record)
			if err != nil || !op.Status.Ended() || len(x.sources) > 0 && !slices.Contains(x.sources, op.Device) {
				return true
			}
			cutoffs := telemetry.Cutoffs{Before: before.Cutoff(op, now), After: after.Cutoff(op, now), Intended: intended.Cutoff(op, now)}
			one := cutoffs.Judge(telemetry.Expiring{Operations: 1}, op.Updated.UnixMilli())
			if one.Operations > 0 {
				due = append(due, one)
				devices = append(devices, op.Device)
			}
			return ctx.Err() == nil
		})
		err = cmp.Or(err, ctx.Err())
		for i := 0; i < len(due) && err == nil; i++ {
			owner, isKnown := tenants[devices[i]]
			if !isKnown {
				owner, err = s.Stores.TenantOf(devices[i])
				tenants[devices[i]] = owner
			}
			if owner == tenant {
				found.Add(due[i])
			}
		}
		if err != nil {
			return found, err
		}
	}
	return found, nil
}
