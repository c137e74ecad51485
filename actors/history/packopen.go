package history

import (
	"cmp"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// A device is busy once it has between minBusyRows and maxBusyRows rows in its newest time bucket. The number differs
	// between devices, so that a fleet that reports in step does not become busy at once. A device that reports one
	// measurement every 15 minutes never becomes busy.
	minBusyRows, maxBusyRows = 1200, 2 * series.MaxChunk
	// maxBusy limits the busy devices that a shard remembers. Further devices are noted at a later measurement.
	maxBusy = 4096
)

// noteIfBusy asks for the device's rows to be packed in the background, if there are enough of them.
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

// TakeBusy returns and forgets the devices for which [Recorder.PackOpen] should be called, by tenant.
func (p *Packer) TakeBusy() map[series.Tenant][]ids.Object {
	busy := map[series.Tenant][]ids.Object{}
	for device, tenant := range p.busy {
		busy[tenant] = append(busy[tenant], device)
	}
	p.busy = nil
	return busy
}

// PackOpen packs the rows of a busy device in its newest time bucket, before that bucket is closed. It returns the
// number of rows packed, which is at most about two chunks' worth.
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
		return 0, fmt.Errorf("history: cannot compact the measurements of device %s: %w", p.Device, err)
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
