package recovery

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
)

// concurrentBatches is the number of batches that are under way at once, so that their commits overlap.
const concurrentBatches = 3

// Job is one run of the command that recovers devices. Call Preview, and then Run.
type Job struct {
	Source  *Source
	Cluster Cluster

	FillsExisting         bool // devices that exist get the history that they lack
	WithoutUnverifiedKeys bool

	// Progress, which may be nil, is told how many of the devices are done. Its calls do not overlap.
	Progress func(done, total int)

	batches [][]ids.Object
	groups  []ids.Object // the selected ones
}

// Report is the result of a preview or of a run.
type Report struct {
	Summary
	History HistoryResult
	// Remarkable has the devices that do not return as they were, sorted by name.
	Remarkable []Outcome
}

func (r *Report) include(result *Result) {
	r.Include(result)
	for _, o := range result.Devices {
		if len(o.Notes) > 0 || o.Status == OtherTenant || o.LacksKey || o.HasUnverifiedKey || o.IsSuspended {
			r.Remarkable = append(r.Remarkable, o)
		}
	}
}

// Preview finds the selected devices in the backup, and asks the cluster what it would do with them. It changes nothing.
func (j *Job) Preview(ctx context.Context, selection Selection) (*Report, error) {
	x, err := j.Source.resolve(selection)
	if err != nil {
		return nil, err
	}
	if len(x.devices)+len(x.groups) == 0 {
		return nil, errors.New("the backup has no devices in this tenant")
	}
	j.batches = x.batches()
	j.groups = slices.Sorted(maps.Keys(x.groups))
	return j.send(ctx, true)
}

// Run recovers the devices of the preview. After an error, the report counts what has been done.
func (j *Job) Run(ctx context.Context) (*Report, error) { return j.send(ctx, false) }

// HasWork reports whether the previewed run would change anything.
func (j *Job) HasWork(preview *Report) bool {
	return preview.Devices[Returns]+preview.Devices[Unfinished] > 0 || len(preview.Groups) > 0 || j.FillsExisting && preview.Devices[Exists] > 0
}

func (j *Job) send(ctx context.Context, isDryRun bool) (*Report, error) {
	var mu sync.Mutex // guards report and done
	report := new(Report)
	done := 0
	total := 0
	for _, batch := range j.batches {
		total += len(batch)
	}
	workers, ctx := errgroup.WithContext(ctx)
	workers.SetLimit(concurrentBatches)
	start := func(devices, groups []ids.Object) {
		workers.Go(func() error {
			result, history, err := j.sendBatch(ctx, devices, groups, isDryRun)
			mu.Lock()
			defer mu.Unlock()
			report.include(&result)
			report.History.include(history)
			done += len(devices)
			if j.Progress != nil && err == nil {
				j.Progress(done, total)
			}
			return err
		})
	}
	for groups := range slices.Chunk(j.groups, batchSize) {
		start(nil, groups)
	}
	for _, devices := range j.batches {
		start(devices, nil)
	}
	err := workers.Wait()
	slices.SortFunc(report.Remarkable, func(a, b Outcome) int { return cmp.Compare(a.Name, b.Name) })
	return report, err
}

func (j *Job) sendBatch(ctx context.Context, devices, groups []ids.Object, isDryRun bool) (result Result, history HistoryResult, err error) {
	if ctx.Err() != nil {
		return result, history, context.Cause(ctx)
	}
	request, err := j.Source.request(devices, groups)
	if err != nil {
		return result, history, err
	}
	request.DryRun = isDryRun
	request.WithoutUnverifiedKeys = j.WithoutUnverifiedKeys
	result, err = j.Cluster.Recover(ctx, request)
	if err != nil || isDryRun {
		return result, history, err
	}
	var wanted []ids.Object
	for _, o := range result.Devices {
		if o.Status.IsRecovered() || o.Status == Exists && j.FillsExisting {
			wanted = append(wanted, o.ID)
		}
	}
	if len(wanted) > 0 {
		history, err = j.sendHistory(ctx, wanted)
	}
	return result, history, err
}

func (j *Job) sendHistory(ctx context.Context, devices []ids.Object) (HistoryResult, error) {
	reader, writer := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := j.Source.writeHistory(writer, devices)
		writer.CloseWithError(err)
		written <- err
	}()
	result, err := j.Cluster.RecoverHistory(ctx, reader, j.FillsExisting)
	reader.Close()
	unread := <-written
	if unread != nil && !errors.Is(unread, io.ErrClosedPipe) {
		err = unread // a damaged backup is the cause of the broken request
	}
	return result, err
}
