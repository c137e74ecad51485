package history

import (
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrErased is the reason for rejecting a measurement, an event or an alarm whose time lies before the device's [Cutoff].
// The recorder counts the item in the Cutoff and writes nothing else, so the batch may still be committed.
var ErrErased = errors.New("the device's data of that time has been erased")

// LoadCutoffs reads which devices of the shard have erased data, unless that is already known.
func (k *Keeper) LoadCutoffs() error {
	if k.latestCutoffs != nil {
		return nil
	}
	latest := map[ids.Object]int64{}
	err := WalkCutoffs(k.State, k.Shard, nil, nil, func(c *StoredCutoff) bool {
		if !c.Until.IsZero() {
			latest[c.Device] = max(latest[c.Device], c.Until.UnixMilli())
		}
		return true
	})
	if err == nil {
		k.latestCutoffs = latest
	}
	return err
}

// LatestCutoff returns a time in Unix milliseconds from which on no tenant has erased any data of the device. It is 0
// for most devices, and needs no read. [Keeper.LoadCutoffs] must have succeeded.
func (k *Keeper) LatestCutoff(device ids.Object) int64 { return k.latestCutoffs[device] }

// PutCutoff writes the cut-off that a tenant has for a device to b. No other write of the device may be uncommitted,
// and the device needs a new Recorder once b is committed.
func (k *Keeper) PutCutoff(tenant string, device ids.Object, c *Cutoff, b *wire.Batch) error {
	if err := k.LoadCutoffs(); err != nil {
		return err
	}
	if !c.Until.IsZero() {
		k.latestCutoffs[device] = max(k.latestCutoffs[device], c.Until.UnixMilli())
	}
	b.Put(wire.ClassCutoff, CutoffKey(tenant, device), c.Append(nil))
	return nil
}

// cutoffGuard is what a Recorder knows of its device's cut-off.
type cutoffGuard struct {
	tenant  string
	until   int64 // Unix milliseconds; may be too late unless isExact
	isExact bool
}

// IsErased reports whether the time ms, in Unix milliseconds, lies before the device's cut-off. It reads the store at
// most once, and only for a time that some tenant has erased.
func (r *Recorder) IsErased(ms int64) (bool, error) {
	g := &r.guard
	if ms < g.until && !g.isExact {
		c, err := ReadCutoff(r.place.State, r.place.Shard, g.tenant, r.place.Device)
		if err != nil {
			return false, err
		}
		g.until = max(0, c.Until.UnixMilli())
		g.isExact = true
	}
	return ms < g.until, nil
}

// CountDiscarded adds to the number of readings that were rejected because they lie before the device's cut-off.
func (r *Recorder) CountDiscarded(readings int, b *wire.Batch) error {
	if readings == 0 {
		return nil
	}
	c, err := ReadCutoff(r.view().State, r.place.Shard, r.guard.tenant, r.place.Device)
	if err != nil {
		return err
	}
	c.Discarded += uint64(readings)
	r.pending.put(b, wire.ClassCutoff, CutoffKey(r.guard.tenant, r.place.Device), c.Append(nil))
	return nil
}

// admitReport returns ErrErased, and counts the loss, if an event or an alarm with the time ms must not be stored.
func (r *Recorder) admitReport(ms int64, b *wire.Batch) error {
	isErased, err := r.IsErased(ms)
	if err != nil || !isErased || ms < 0 {
		return err
	}
	if err := r.CountDiscarded(1, b); err != nil {
		return err
	}
	return ErrErased
}
