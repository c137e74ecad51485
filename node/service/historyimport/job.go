package historyimport

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	readingtime "dormouse/internal/domain/reading"
	"dormouse/node/api"
	"dormouse/node/service/historyimport/source"
)

const (
	// MaxReadings is the number of readings, including those with a problem, that one file can have.
	MaxReadings = 250_000_000
	// progressStep is the number of readings after which the reading of a file reports its progress.
	progressStep = 1 << 14
	// batchCount batches of batchLength items circulate between the parser and the sorter.
	batchCount, batchLength = 8, 1024
)

var errTooManyReadings = api.Refuse(api.ErrTooLarge, "The file has more than %d million readings or rows. Import it in parts.", MaxReadings/1_000_000)

// job is one pass of an import over its file.
type job struct {
	*Service
	Request
	tenant   Tenant
	observer Observer
	catalog  *catalog
	sorter   sorter
	report   Report
	causes   CauseTally
	began    time.Time

	// tenantUsage returns the result of readTenantUsage, which runs only when the first device needs it.
	tenantUsage func() (map[string]usage, error)
	examples    []exampleReading

	// replaced has the devices whose values are replaced, with the numbers of those values. A dry run fills it, and any other
	// run only reads it.
	replaced map[ids.Object]int
	// mayReplaceAll says that Replace applies to all devices of the file, and not only to those in replaced.
	mayReplaceAll bool

	sorted  int // the number of readings in the sorter
	handled int // the number of those that have been stored, recognized or refused

	earliest, latest int64 // the times of the readings in the sorter
}

// run reads a file and stores its readings.
func (i *Import) run(ctx context.Context, r Request, inAdvance api.Consent, o Observer) (Report, error) {
	s, to := i.service, i.to
	release, err := s.running.Take(ctx, to.ID)
	if err != nil {
		return Report{}, err
	}
	defer release()
	reader, err := source.Open(ctx, i.file.file, i.file.size, r.Source)
	if err != nil {
		return Report{}, err
	}
	runs, err := s.newTempFile()
	if err != nil {
		return Report{}, err
	}
	defer runs.discard()
	j := job{
		Service: s, Request: r, tenant: to, observer: o, replaced: i.replaced,
		mayReplaceAll: r.DryRun || inAdvance.Covers(EffectReplace),
		catalog:       newCatalog(to.Directory, s.o.Door.Env.Shards, r.Source.ExternalIDType),
		sorter:        sorter{file: runs, runLength: s.runLength},
		report:        Report{DryRun: r.DryRun, FirstProblems: []source.Problem{}, File: reader.Describe()},
		began:         time.Now(),
		earliest:      math.MaxInt64,
	}
	j.tenantUsage = sync.OnceValues(func() (map[string]usage, error) { return j.readTenantUsage(ctx) })
	err = j.sortAll(ctx, reader)
	if err == nil {
		err = j.sorter.finish()
	}
	if err != nil {
		return Report{}, err
	}
	j.report.File = reader.Describe() // now with its notes and examples
	j.report.Devices = len(j.catalog.devices)
	j.report.Extent = j.extent()
	err = j.completeExamples(ctx)
	if err != nil {
		return Report{}, err
	}
	err = j.storeAll(ctx)
	j.trimProblems()
	j.report.Causes = j.causes.Causes()
	return j.report, err
}

// extent describes the readings in the sorter.
func (j *job) extent() (e Extent) {
	if j.sorted == 0 {
		return e
	}
	e.From, e.To = time.UnixMilli(j.earliest).UTC(), time.UnixMilli(j.latest).UTC()
	for _, id := range j.catalog.devices[:min(len(j.catalog.devices), MaxListedInExtent)] {
		e.Sources = append(e.Sources, id.String())
	}
	for _, k := range j.catalog.kinds {
		if len(e.Series) < MaxListedInExtent && !slices.Contains(e.Series, joinedName(k.series)) {
			e.Series = append(e.Series, joinedName(k.series))
		}
	}
	return e
}

// item is a reading of the file, or a problem if that is not nil.
type item struct {
	reading source.Reading
	problem *source.Problem
}

// sortAll passes the readings of a file to the sorter, which runs on another goroutine. The parser stays on the request's
// goroutine, where a panic cannot end the node.
func (j *job) sortAll(ctx context.Context, reader *source.Reader) (err error) {
	group, ctx := errgroup.WithContext(ctx)
	full := make(chan []item, batchCount)
	empty := make(chan []item, batchCount)
	for range batchCount - 1 {
		empty <- nil
	}
	group.Go(func() error {
		for batch := range full {
			for i := range batch {
				if err := j.takeItem(ctx, &batch[i]); err != nil {
					return err
				}
			}
			empty <- batch[:0]
		}
		return nil
	})
	defer func() {
		close(full)
		err = cmp.Or(group.Wait(), err)
	}()
	var batch []item
	add := func(one item) error {
		batch = append(batch, one)
		if len(batch) < batchLength {
			return nil
		}
		full <- batch
		select {
		case batch = <-empty:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err = reader.Read(
		func(r *source.Reading) error { return add(item{reading: *r}) },
		func(p source.Problem) error { return add(item{problem: &p}) },
	)
	if err == nil {
		full <- batch
	}
	return err
}

func (j *job) takeItem(ctx context.Context, one *item) error {
	if one.problem != nil {
		return j.reject(*one.problem)
	}
	return j.take(ctx, &one.reading)
}

// take passes a reading of the file to the sorter.
func (j *job) take(ctx context.Context, r *source.Reading) error {
	j.report.Readings++
	if j.report.Readings > MaxReadings || int64(r.Row) > math.MaxUint32 {
		return errTooManyReadings
	}
	if j.report.Readings%progressStep == 0 {
		if err := j.observer.Event(Event{Progress: &Progress{Done: j.report.Readings}}); err != nil {
			return err
		}
	}
	device, problem, err := j.catalog.keyOf(ctx, r.Device)
	if err != nil {
		return err
	}
	if problem != nil {
		inRow := *problem
		inRow.Row = r.Row
		return j.reject(inRow)
	}
	cause := j.checkFuture(time.UnixMilli(r.Time))
	if cause != "" {
		return j.reject(source.Problem{Row: r.Row, Cause: cause})
	}
	number, err := j.catalog.numberOf(kind{r.Type, r.Series})
	if err != nil {
		return err
	}
	if j.report.Readings <= source.MaxExamples {
		j.examples = append(j.examples, exampleReading{j.report.Readings - 1, device, number})
	}
	j.sorted++
	j.earliest = min(j.earliest, r.Time)
	j.latest = max(j.latest, r.Time)
	return j.sorter.add(reading{device, r.Time, uint32(r.Row), number, r.Value, r.DeviceTime})
}

// checkFuture returns the cause of a problem if a time lies further ahead than the clock of a device is trusted. An
// export shows what another cluster has accepted, so it may have such times.
func (j *job) checkFuture(at time.Time) (cause string) {
	if !at.After(j.began) || readingtime.Trusted(at, j.began) || j.report.File.IsExport {
		return ""
	}
	return fmt.Sprintf("the time %s lies more than a day in the future", at.UTC().Format(time.RFC3339Nano))
}

// reject reports a problem.
func (j *job) reject(p source.Problem) error {
	j.report.Problems++
	if j.report.Problems > MaxReadings {
		return errTooManyReadings
	}
	j.causes.Add(p)
	j.report.FirstProblems = append(j.report.FirstProblems, p)
	if len(j.report.FirstProblems) == 2*MaxListedProblems {
		j.trimProblems()
	}
	return j.observer.Event(Event{Problem: &p})
}

// trimProblems sorts the listed problems by row, and keeps only the first ones.
func (j *job) trimProblems() {
	listed := j.report.FirstProblems
	slices.SortStableFunc(listed, func(a, b source.Problem) int { return cmp.Compare(a.Row, b.Row) })
	j.report.FirstProblems = listed[:min(len(listed), MaxListedProblems)]
}
