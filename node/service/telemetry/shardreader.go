package telemetry

import (
	"context"
	"iter"
	"math"
	"runtime"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

const (
	// A reader counts its work in measurements. Looking for the records of a device counts as deviceWork.
	deviceWork = 128
	// workPerStep is the work after which a reader gives way to devices. It takes about a millisecond.
	workPerStep = 16 << 10
)

// shardReader reads the measurements that a filter selects in one shard and that have not expired. It serves all jobs that
// read many devices. It decodes each stored record once, and calls owner.Pause between its steps.
type shardReader struct {
	*history.Reader
	ctx    context.Context
	filter *findArgs
	kept   Kept
	// place has no device. Its State is a cursor, with which the caller can look up further records of ascending devices.
	place history.Place
	// from and to are the times of the filter, narrowed to those at which the shard may have measurements.
	from, to int64
	leaving  map[ids.Object]bool
	done     func()

	work, pausedAt int
	shapes         history.ShapeFinder
	readings       readings
	cutoffs        []int64 // for each layout of readings
}

// readings are some consecutive measurements of one device, oldest first.
type readings struct {
	Device ids.Object
	*series.Batch
	// Shapes has the shape for each of the Layouts, and may have nil for one that no entry uses. Equal shapes are mostly the
	// same pointer, also across devices.
	Shapes []*series.Shape
}

// newShardReader returns a reader for the shard, devices, shapes and times of a filter, whose other fields it ignores. The
// service should have a snapshot (see onSnapshot). Unless it fails, the caller must close the reader.
func (s *Service) newShardReader(ctx context.Context, filter *findArgs) (*shardReader, error) {
	tenant, found, err := history.TenantOf(s.local(), filter.In, s.tenant)
	if err != nil {
		return nil, err
	}
	r := &shardReader{ctx: ctx, filter: filter, kept: s.kept()}
	if found {
		r.from = max(filter.From, r.kept.Oldest(Measurements))
		r.to = filter.To
	}
	all := history.Everyone{State: s.local(), Shard: filter.In, Tenant: tenant}
	if filter.Device == 0 && filter.Devices == nil {
		r.leaving, err = all.LeavingDevices()
	}
	if err == nil {
		r.Reader, err = all.NewReader(r.from, r.to)
	}
	if err != nil {
		return nil, err
	}
	first, end := r.Range()
	r.from = max(r.from, first)
	r.to = min(r.to, end)
	r.place = history.Place{Shard: filter.In, Tenant: tenant}
	r.place.State, r.done = wire.Cursor(s.local(), filter.In)
	return r, nil
}

func (r *shardReader) close() {
	r.Close()
	r.done()
}

func (r *shardReader) isEmpty() bool { return r.from >= r.to }

// placeOf returns the place of a device's history.
func (r *shardReader) placeOf(device ids.Object) history.Place {
	p := r.place
	p.Device = device
	return p
}

// devices yields the selected devices from the given ID on, in ascending order. Some of them have no measurements, and may
// not exist. It is fastest if the caller reads the whole range [r.from, r.to) of each.
func (r *shardReader) devices(from ids.Object) iter.Seq[ids.Object] {
	var listed []ids.Object
	switch {
	case r.isEmpty():
	case r.filter.Device != 0:
		listed = []ids.Object{r.filter.Device}
	case r.filter.Devices != nil:
		listed = r.filter.Devices.IDs
	default:
		return r.Devices(from)
	}
	before, _ := slices.BinarySearch(listed, from)
	return slices.Values(listed[before:])
}

// between is like read for the range [from, to) of Unix milliseconds.
func (r *shardReader) between(device ids.Object, from, to int64) iter.Seq2[*readings, error] {
	return r.read(device, series.PositionOf(min(max(from, r.from), r.to), 0), to)
}

// read yields the measurements of a device from a position up to the time to, and stops after an error. The readings are
// never empty, and are valid until the next ones are read.
func (r *shardReader) read(device ids.Object, from series.Position, to int64) iter.Seq2[*readings, error] {
	from = max(from, series.PositionOf(r.from, 0))
	end := series.PositionOf(max(min(to, r.to), r.from), 0)
	return func(yield func(*readings, error) bool) {
		err := r.giveWay(deviceWork)
		if err != nil {
			yield(nil, err)
			return
		}
		if r.leaving[device] {
			return
		}
		for batch, err := range r.Batches(device, from, end) {
			if err == nil {
				err = r.giveWay(len(batch.Entries))
			}
			if err == nil {
				err = r.sift(device, batch)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if len(batch.Entries) > 0 && !yield(&r.readings, nil) {
				return
			}
		}
	}
}

// giveWay counts some work, and ends the step if it is long enough.
func (r *shardReader) giveWay(work int) error {
	r.work += work
	if r.work-r.pausedAt < workPerStep {
		return nil
	}
	r.pausedAt = r.work
	runtime.Gosched() // also beside work that is not paced, a device need not wait for the end of the time slice
	return owner.Pause(r.ctx)
}

// sift makes r.readings those measurements of a batch that match the filter and have not expired.
func (r *shardReader) sift(device ids.Object, batch *series.Batch) error {
	r.readings = readings{device, batch, r.readings.Shapes[:0]}
	r.cutoffs = r.cutoffs[:0]
	place := r.placeOf(device)
	for i := range batch.Layouts {
		shape, err := r.shapes.Find(&place, &batch.Layouts[i])
		if err != nil {
			return err
		}
		cutoff := int64(math.MaxInt64)
		if shape != nil && r.filter.matchesShape(shape) {
			cutoff = r.kept.measurementCutoff(device, shape, nil)
		} else {
			shape = nil
		}
		r.readings.Shapes = append(r.readings.Shapes, shape)
		r.cutoffs = append(r.cutoffs, cutoff)
	}
	if len(r.kept.Rules) == 0 && slices.Max(r.cutoffs) <= batch.Entries[0].Time {
		return nil
	}
	batch.Entries = slices.DeleteFunc(batch.Entries, func(e series.Entry) bool {
		shape := r.readings.Shapes[e.Layout]
		if shape != nil && e.HasOther() {
			return e.Time < r.kept.measurementCutoff(device, shape, batch.Row(&e).Other)
		}
		return e.Time < r.cutoffs[e.Layout]
	})
	return nil
}
