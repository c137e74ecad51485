package historyimport

import (
	"cmp"
	"context"
	"math"
	"slices"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/core/owner"
)

const (
	// waveLength is the number of readings after which a wave ends.
	waveLength = 1 << 16
	// maxWaveDevices is the number of devices after which a wave ends.
	maxWaveDevices = 1024
	// maxInstant is the number of readings that a file can have for one device and time.
	maxInstant = math.MaxUint16 + 1
	// excessKind replaces the kind of a reading beyond maxInstant.
	excessKind = math.MaxUint32
	// bytesPerReading and bytesPerChunk estimate what stored readings take of a quota.
	bytesPerReading, bytesPerChunk = 3, 40
)

// wave is a set of consecutive sorted readings that are stored concurrently, and so share commits. Waves are stored one
// after the other, and never separate the readings of one device and time.
type wave struct {
	readings []reading
	parts    []*part // one for each device
}

// storedSize estimates the bytes that the readings take in the store.
func (w *wave) storedSize() (size int64) {
	for i, r := range w.readings {
		size += bytesPerReading
		if i == 0 || r.device != w.readings[i-1].device || series.BucketOf(r.time) != series.BucketOf(w.readings[i-1].time) {
			size += bytesPerChunk
		}
	}
	return size
}

// storeAll stores the sorted readings.
func (j *job) storeAll(ctx context.Context) error {
	length, err := j.lengthOfWaves(ctx)
	if err != nil || j.sorted == 0 {
		return err
	}
	if !j.DryRun {
		j.observer.Storing(j.report.Totals)
	}
	if j.report.File.IsExport && !j.DryRun && j.catalog.hasMixedUnits() {
		if err := j.establishUnits(ctx, length); err != nil {
			return err
		}
	}
	early := j.report.Added
	err = j.storeWaves(ctx, waveCutter{length: length}, j.sorter.each, j.account)
	j.report.Present = max(0, j.report.Present-early) // what establishUnits has added was found again
	return err
}

// lengthOfWaves returns a length with which one wave can exceed the tenant's quota only by a small part.
func (j *job) lengthOfWaves(ctx context.Context) (int, error) {
	if !j.hasQuota() {
		return j.waveLength, nil
	}
	use, err := j.tenant.Storage.Use(ctx, j.tenant.ID)
	const shortest, share = 256, 4
	fitting := max(shortest, (use.Quota-use.Bytes)/bytesPerChunk/share)
	return int(min(fitting, int64(j.waveLength))), err
}

func (j *job) hasQuota() bool {
	return !j.DryRun && j.tenant.Storage != nil && j.tenant.Storage.Limited(j.tenant.ID)
}

// establishUnits stores the first readings that each series of an export has in each of its units. An export may change
// the unit of a series that has no stored values. If such an import were interrupted before the change, its repetition
// would find the series with the first unit only, and would refuse the rest.
func (j *job) establishUnits(ctx context.Context, length int) error {
	firstOfKinds := func(visit func(*reading) error) error {
		var instant []reading // all readings of one device and time
		seen := map[uint32]bool{}
		isNew := false
		flush := func() error {
			for i := 0; isNew && i < len(instant); i++ {
				if err := visit(&instant[i]); err != nil {
					return err
				}
			}
			instant = instant[:0]
			isNew = false
			return nil
		}
		err := j.sorter.each(func(r *reading) error {
			if len(instant) > 0 && r.device != instant[0].device {
				clear(seen)
			}
			if len(instant) > 0 && (r.device != instant[0].device || r.time != instant[0].time) {
				if err := flush(); err != nil {
					return err
				}
			}
			if len(instant) < maxInstant {
				instant = append(instant, *r)
				isNew = isNew || !seen[r.kind]
				seen[r.kind] = true
			}
			return nil
		})
		if err != nil {
			return err
		}
		return flush()
	}
	return j.storeWaves(ctx, waveCutter{length: length, keepsDevices: true}, firstOfKinds, func(w *wave) error {
		for _, p := range w.parts { // the problems are reported when all readings are stored
			j.report.Added += p.counts.Added
			j.countReplaced(p)
		}
		return nil
	})
}

// storeWaves stores the readings that each visits, and calls done after each wave, also after one that has failed in part.
// It collects the next wave while one is being stored.
func (j *job) storeWaves(ctx context.Context, c waveCutter, each func(func(*reading) error) error, done func(*wave) error) error {
	group, ctx := errgroup.WithContext(ctx)
	full := make(chan *wave)
	c.job = j
	c.send = func(w *wave) error {
		select {
		case full <- w:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	group.Go(func() error {
		defer close(full)
		if err := each(c.add); err != nil {
			return err
		}
		return c.flush()
	})
	group.Go(func() error {
		for w := range full {
			err := j.storeWave(ctx, w)
			err = cmp.Or(err, done(w))
			if err != nil {
				return err
			}
		}
		return nil
	})
	return group.Wait()
}

// storeWave stores one wave within the tenant's quota.
func (j *job) storeWave(ctx context.Context, w *wave) (err error) {
	if !j.o.Door.YieldToDevices(ctx, owner.ShortYield) {
		return ctx.Err()
	}
	if j.hasQuota() {
		room, refused := j.tenant.Storage.Reserve(ctx, j.tenant.ID, w.storedSize())
		if refused != nil {
			return refused
		}
		defer room.End(nil) // a wave that fails may have stored a part
	}
	shardOf := func(p *part) ids.Shard { return j.catalog.shards.OfObject(p.device.id) }
	return owner.ChangeAll(ctx, j.o.Door, w.parts, shardOf, func(p *part) error { return j.storePart(ctx, p) })
}

// account adds the result of a wave to the report.
func (j *job) account(w *wave) error {
	for _, p := range w.parts {
		j.report.Added += p.counts.Added
		j.report.Present += p.counts.Present
		j.countReplaced(p)
	}
	for _, p := range w.parts {
		for _, problem := range p.problems {
			if err := j.reject(problem); err != nil {
				return err
			}
		}
	}
	j.handled += len(w.readings)
	return j.observer.Event(Event{Progress: &Progress{IsStoring: true, Done: j.handled, Total: j.sorted}})
}

func (j *job) countReplaced(p *part) {
	j.report.Replaced += p.counts.Replaced
	if j.DryRun && p.counts.Replaced > 0 {
		j.replaced[p.device.id] += p.counts.Replaced
	}
}

// waveCutter divides sorted readings into waves.
type waveCutter struct {
	job    *job
	length int
	// keepsDevices lets a wave grow up to waveLength rather than end within the readings of a device.
	keepsDevices bool
	send         func(*wave) error

	wave     *wave // nil before the first reading of a wave
	previous reading
	device   *device // of previous
	instant  int     // the number of readings so far that have the device and the time of previous
}

func (c *waveCutter) add(r *reading) error {
	isNewDevice := c.device == nil || r.device != c.previous.device
	if isNewDevice || r.time != c.previous.time {
		c.instant = 0
	}
	c.instant++
	c.previous = *r
	isExcess := c.instant > maxInstant
	if (c.instant == 1 || isExcess) && c.isFull(isNewDevice) {
		if err := c.flush(); err != nil {
			return err
		}
	}
	if isNewDevice {
		c.device = c.job.newDevice(r.device)
	}
	if c.wave == nil {
		c.wave = &wave{readings: make([]reading, 0, min(c.length+c.length/16, c.job.sorted))}
	}
	w := c.wave
	if isNewDevice || len(w.parts) == 0 {
		w.parts = append(w.parts, &part{device: c.device, start: len(w.readings)})
	}
	w.readings = append(w.readings, *r)
	if isExcess {
		w.readings[len(w.readings)-1].kind = excessKind
	}
	return nil
}

// isFull reports whether the current wave should end before the next reading.
func (c *waveCutter) isFull(isNewDevice bool) bool {
	switch {
	case c.wave == nil:
		return false
	case isNewDevice:
		return len(c.wave.readings) >= c.length || len(c.wave.parts) >= maxWaveDevices
	case c.keepsDevices:
		return len(c.wave.readings) >= waveLength
	}
	return len(c.wave.readings) >= c.length
}

// flush sends the current wave, if there is one.
func (c *waveCutter) flush() error {
	w := c.wave
	if w == nil {
		return nil
	}
	c.wave = nil
	end := len(w.readings)
	for _, p := range slices.Backward(w.parts) {
		p.readings = w.readings[p.start:end]
		end = p.start
	}
	return c.send(w)
}
