package historyimport

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/service/historyimport/source"
	"dormouse/node/service/telemetry"
)

// part holds the readings that one device has in a wave, and what has become of them.
type part struct {
	device   *device
	start    int // in the readings of the wave
	readings []reading

	counts   history.ImportCounts
	problems []source.Problem
}

// assembly combines readings into measurements. Consecutive readings with the same times and type form one measurement,
// until a series occurs again.
type assembly struct {
	measurements []history.Measurement
	starts       []int // for each measurement, the index of its first value
	values       []series.Number
	rows         []uint32                   // one for each value
	lists        map[string][]series.Series // by the numbers of their targets

	// The following fields describe the measurement that is not complete yet.
	time       int64
	deviceTime int64
	targets    []*target
	numbers    []byte // of the targets, as varints
}

var assemblies = sync.Pool{New: func() any { return &assembly{lists: map[string][]series.Series{}} }}

// reset prepares for up to count readings.
func (a *assembly) reset(count int) {
	a.measurements = a.measurements[:0]
	a.starts = a.starts[:0]
	a.values = slices.Grow(a.values[:0], count) // measurements refer to this memory, so it must not move
	a.rows = a.rows[:0]
	a.targets = a.targets[:0]
	a.numbers = a.numbers[:0]
	clear(a.lists)
}

// add appends a reading of a device to the last measurement or to a new one.
func (a *assembly) add(d *device, r *reading, t *target) {
	fits := len(a.targets) > 0 && r.time == a.time && r.deviceTime == a.deviceTime && t.shape.Type == a.targets[0].shape.Type &&
		t.series.measurement != d.measurements && len(a.targets) < series.MaxSeries
	if !fits {
		a.finish()
		d.measurements++
		a.time = r.time
		a.deviceTime = r.deviceTime
	}
	t.series.measurement = d.measurements
	a.targets = append(a.targets, t)
	a.numbers = binary.AppendUvarint(a.numbers, uint64(t.number))
	a.values = append(a.values, r.value)
	a.rows = append(a.rows, r.row)
}

// finish completes the last measurement, if there is one. Measurements with the same series share their list.
func (a *assembly) finish() {
	if len(a.targets) == 0 {
		return
	}
	shape := a.targets[0].shape
	if len(a.targets) > 1 {
		shape.Series = a.lists[string(a.numbers)]
	}
	if shape.Series == nil {
		for _, t := range a.targets {
			shape.Series = append(shape.Series, t.shape.Series[0])
		}
		a.lists[string(a.numbers)] = shape.Series
	}
	start := len(a.values) - len(a.targets)
	m := history.Measurement{Shape: shape, Time: time.UnixMilli(a.time), Values: a.values[start:]}
	if a.deviceTime != 0 {
		m.Device = time.UnixMilli(a.deviceTime)
	}
	a.measurements = append(a.measurements, m)
	a.starts = append(a.starts, start)
	a.targets = a.targets[:0]
	a.numbers = a.numbers[:0]
}

// storePart stores the readings of a part, and notes the result in it.
func (j *job) storePart(ctx context.Context, p *part) error {
	a := assemblies.Get().(*assembly)
	if err := j.assemble(ctx, p, a); err != nil {
		return err
	}
	o := telemetry.ImportOptions{Notify: j.Notify, DryRun: j.DryRun}
	if j.Replace && (j.mayReplaceAll || j.replaced[p.device.id] > 0) {
		o.Mode = history.Replace
	}
	result, err := j.tenant.Store.ImportHistory(ctx, p.device.id, a.measurements, o)
	p.counts = result.ImportCounts
	if errors.Is(err, api.ErrNotFound) {
		for _, row := range a.rows {
			p.note(row, "the device was deleted or moved during the import")
		}
		return nil
	}
	if err != nil {
		return err // the shard may still be reading a, so it is not used again
	}
	for _, r := range result.Refusals {
		p.note(a.rows[a.starts[r.Index]+r.Column], explain(r, &a.measurements[r.Index]))
	}
	assemblies.Put(a)
	return nil
}

// assemble fills a with those readings of a part that can be stored.
func (j *job) assemble(ctx context.Context, p *part, a *assembly) (err error) {
	if err := p.device.load(j.tenant.Store); err != nil {
		return err
	}
	a.reset(len(p.readings))
	var t *target
	var order twinOrder // nil until a reading needs it
	for i := range p.readings {
		r := &p.readings[i]
		if r.kind == excessKind {
			p.note(r.row, causeTooMany)
			continue
		}
		if i == 0 || r.kind != p.readings[i-1].kind {
			t, err = j.targetOf(ctx, p.device, r.kind)
			if err != nil {
				return err
			}
		}
		if t.twins != nil && order == nil {
			order, err = j.readTwinOrder(ctx, p)
			if err != nil {
				return err
			}
		}
		switch {
		case t.refusal != "":
			p.note(r.row, t.refusal)
		case t.twins != nil:
			a.add(p.device, r, order.next(t, r.time))
		default:
			a.add(p.device, r, t)
		}
	}
	a.finish()
	return nil
}

func (p *part) note(row uint32, cause string) {
	p.problems = append(p.problems, source.Problem{Row: int(row), Cause: cause})
}

const causeTooMany = "the device would have more than 65536 readings with the same time"

// explain returns the cause of the problem for a refused value of m.
func explain(r telemetry.ImportRefusal, m *history.Measurement) string {
	at := m.Time.UTC().Format(time.RFC3339Nano)
	switch r.Cause {
	case telemetry.CauseDiffers:
		var stored []string
		for _, value := range r.Stored {
			stored = append(stored, value.String())
		}
		return fmt.Sprintf("the file differs from what is stored for %.100q at %s: this reading is %s, and the stored values begin with %s; "+
			"they stay unless the option replace is set",
			joinedName(m.Shape.Series[r.Column]), at, m.Values[r.Column], strings.Join(stored, ", "))
	case telemetry.CauseExpired:
		return fmt.Sprintf("the time %s is older than the retention rules allow, so extend the retention first", at)
	case telemetry.CauseErased:
		return fmt.Sprintf("the time %s lies before the time until which the device's data was erased", at)
	}
	return causeTooMany
}
