package history

import (
	"cmp"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// minBusyRows and maxBusyRows bound the number of uncompacted measurements (rows) in its newest time bucket at
	// which a device counts as busy, and has its rows compacted early. The exact threshold depends on the device's ID,
	// so that devices with the same reporting schedule do not all reach it at once. A device that reports one
	// measurement every 15 minutes never reaches it.
	minBusyRows, maxBusyRows = 1200, 2 * series.MaxChunk
	// maxBusy is the maximum number of devices that a shard queues for early compaction. A device that finds the queue
	// full tries again with its next measurement.
	maxBusy = 4096
)

// noteIfBusy queues the device for early compaction in the background if its newest time bucket has accumulated enough
// uncompacted measurements. See minBusyRows and [Packer.TakeBusy].
func (r *Recorder) noteIfBusy() {
	p := r.packer
	if uint64(r.mark.Rows) < minBusyRows+uint64(r.place.Device)%(maxBusyRows-minBusyRows) || len(p.busy) >= maxBusy {
		return
	}
	if p.busy == nil {
		p.busy = map[ids.Object]series.Tenant{}
	}
	p.busy[r.place.Device] = r.place.Tenant
}

// TakeBusy returns, grouped by tenant, the devices that have accumulated so many measurements that they should be
// compacted early, and clears that list. The caller should call [Recorder.PackOpen] for each of them.
func (p *Packer) TakeBusy() map[series.Tenant][]ids.Object {
	busy := map[series.Tenant][]ids.Object{}
	for device, tenant := range p.busy {
		busy[tenant] = append(busy[tenant], device)
	}
	p.busy = nil
	return busy
}

// PackOpen compacts a busy device's newest measurements without waiting for their time bucket to close. It returns how
// many it compacted, which is at most about maxBusyRows. It does nothing if there are too few or the bucket is already
// closed.
func (r *Recorder) PackOpen(b *wire.Batch) (int, error) {
	bucket := series.BucketOf(r.mark.Last)
	if r.mark.Rows < minBusyRows || bucket < r.packer.closed {
		return 0, nil
	}
	p := r.view()
	rows := rowBuffer{points: make([]series.Point, 0, min(r.mark.Rows, maxBusyRows))}
	var failed error
	from, to := p.bucketRange(bucket)
	isFull := false
	err := p.State.Scan(p.Shard, wire.ClassMeasurement, from, to, false, func(key, value []byte) bool {
		failed = rows.add(key, value)
		isFull = len(rows.points) >= maxBusyRows || rows.bytes >= maxStepBytes
		return failed == nil && !isFull
	})
	if err = cmp.Or(err, failed); err != nil {
		return 0, fmt.Errorf("cannot compact the measurements of device %s: %w", p.Device, err)
	}
	n := len(rows.points)
	r.mark.Rows -= min(r.mark.Rows, uint16(n))
	if !isFull {
		r.mark.Rows = 0
		r.mark.Late = false
	}
	delete(r.packer.busy, p.Device)
	r.noteIfBusy()
	if n == 0 {
		return 0, nil
	}
	first, last := &rows.points[0], &rows.points[n-1]
	r.pending.deleteRange(b, wire.ClassMeasurement, p.key(first.Time, first.N), append(p.key(last.Time, last.N), 0))
	return n, (&merger{recorder: r, batch: b, isThorough: true}).insert(rows.points)
}
