package feed

import (
	"bytes"
	"context"
	"math"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// An alarm, an event or an operation can change long after the log has dropped the rows of its time. Former facts therefore
// outlive those rows, within these limits.
const (
	// maxOldVersions limits the versions of an object that no row needs any more.
	maxOldVersions = 8
	// pruneStep is the number of objects whose former facts one run of a shard's job examines.
	pruneStep = 1000
	// pruneRest is the pause between two passes over the former facts of a shard.
	pruneRest = time.Hour
)

// pruning is the progress of a pass over the former facts of a shard.
type pruning struct {
	notBefore time.Time
	tenant    string
	from      ids.Object
}

// pruneFormerFacts continues the pass over the former facts of a shard. The tenants must be sorted.
func (l *Log) pruneFormerFacts(ctx context.Context, at owner.Here, now time.Time, tenants []string) error {
	progress := &l.shards[at.Shard()].pruning
	if now.Before(progress.notBefore) {
		return nil
	}
	left := pruneStep
	for _, tenant := range tenants {
		if tenant < progress.tenant {
			continue
		}
		if tenant > progress.tenant {
			*progress = pruning{tenant: tenant}
		}
		visited, err := l.In(tenant).pruneObjects(ctx, at, l.env.MaintenanceTime(now), &progress.from, left)
		left -= visited
		if err != nil || left == 0 {
			return err
		}
	}
	*progress = pruning{notBefore: now.Add(pruneRest)}
	return nil
}

// pruneObjects prunes the former facts of a limited number of the tenant's objects, and moves from behind them.
func (l *Log) pruneObjects(ctx context.Context, at owner.Here, now time.Time, from *ids.Object, limit int) (visited int, err error) {
	readers := l.lockOf(l.tenant, at.Shard()) // keeps the log from being deleted
	readers.RLock()
	defer readers.RUnlock()
	p := pruner{log: l.local(l.tenant, at.Shard()), oldestRow: changelog.NumberAt(now.Add(-l.Retention.Unread))}
	p.canWrite = l.env.Full == nil || !l.env.Full()
	floor, err := p.log.After(0)
	if err != nil {
		return 0, err
	}
	p.floor = floor.Number
	for ; visited < limit; visited++ {
		id, oldest, err := p.log.NextWithFormer(*from)
		if err != nil {
			return visited, err
		}
		if oldest == 0 {
			break
		}
		*from = id + 1
		if oldest > p.floor {
			continue
		}
		if err := l.pruneObject(&p, id); err != nil {
			l.Options.Door.Logger.Error("cannot read the former facts of an object", "object", id, "error", err)
		}
	}
	if p.batch.Len() == 0 {
		return visited, nil
	}
	return visited, at.Commit(context.WithoutCancel(ctx), &p.batch)
}

func (l *Log) pruneObject(p *pruner, id ids.Object) error {
	versions, err := l.readPast(p.log.Shard, id, wire.ClassRegistration, 0, math.MaxUint64)
	if err != nil {
		return err
	}
	if err := versions.parse(id); err != nil {
		return err
	}
	cutoff, err := history.ReadCutoff(l.env.State, p.log.Shard, l.tenant, id)
	if err != nil {
		return err
	}
	p.prune(id, versions, &cutoff)
	return nil
}

// pruner collects the writes that prune the former facts in one log.
type pruner struct {
	log       changelog.Log
	floor     uint64 // the number of the log's first row
	oldestRow uint64 // no log of any shard has an older row
	canWrite  bool   // false if the store accepts only deletions
	batch     wire.Batch
}

// isNeeded reports whether a row may need a version. The rows of all shards can need that of a group.
func (p *pruner) isNeeded(v *version) bool {
	return v.Until > p.floor || v.parsed.form == ofGroup && v.Until >= p.oldestRow
}

// prune removes old versions from an object's whole past. Where that would give an old item to other readers, it leaves a version
// that says that the earlier facts are forgotten.
func (p *pruner) prune(id ids.Object, versions past, cutoff *history.Cutoff) {
	next := &versions[len(versions)-1].parsed
	kept := 0
	isObsolete := false // true for all versions before a forgotten one, and for those of an object that has been deleted
	for i := len(versions) - 2; i >= 0; i-- {
		v := &versions[i]
		if p.isNeeded(v) {
			next = &v.parsed
			continue
		}
		isObsolete = isObsolete || v.parsed.created != next.created
		switch {
		case isObsolete, v.parsed.isAssignedLike(next):
			p.log.DeleteFormer(&p.batch, id, v.Until)
		case v.parsed.form == forgotten:
			isObsolete = true
		case kept < maxOldVersions && !versions.isErased(i, cutoff):
			kept++
			next = &v.parsed
		case p.canWrite:
			marker := facts{form: forgotten, created: v.parsed.created}
			p.log.ReplaceFormer(&p.batch, id, v.Until, marker.encode())
			isObsolete = true
		default:
			return
		}
	}
}

// isErased reports whether a version began in the erased time, and had ended when the erasure was made.
func (p past) isErased(i int, cutoff *history.Cutoff) bool {
	if cutoff.Until.IsZero() || p[i].Until >= changelog.NumberAt(cutoff.Erased) {
		return false
	}
	return i == 0 || p[i-1].Until < changelog.NumberAt(cutoff.Until)
}

// isAssignedLike reports whether two sets of facts differ only in what a device reports about itself. Such facts can change
// often, and do not say who has the device.
func (f *facts) isAssignedLike(other *facts) bool {
	same := *f
	same.Serial = other.Serial
	same.Firmware = other.Firmware
	same.Hardware = other.Hardware
	same.Revision = other.Revision
	same.Cell = other.Cell
	return bytes.Equal(same.encode(), other.encode())
}
