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
	"dormouse/codec/platform"
)

const (
	// concurrentBatches is the number of batches that are under way at once, so that their commits overlap.
	concurrentBatches = 3
	// membersAtOnce is the number of a group's members in one request.
	membersAtOnce = 500
	// searchedAtOnce is the number of devices whose partners one request finds. Their IDs fill half of MaxRequest.
	searchedAtOnce = 500_000
)

// Job is one run of the command that recovers devices. Call Preview, and then Run.
type Job struct {
	Source  *Source
	Cluster Cluster

	FillsExisting         bool // devices that exist get the history that they lack
	WithoutUnverifiedKeys bool

	// Progress, which may be nil, is told how many of the devices are done. Its calls do not overlap.
	Progress func(done, total int)

	batches         [][]ids.Object
	groups          []ids.Object // the selected ones
	returningGroups []ids.Object // those that the preview has found missing or unfinished, each after its parents
	partners        map[ids.Object][]Reference
}

// Report is the result of a preview or of a run.
type Report struct {
	Summary
	History HistoryResult
	// Remarkable has the devices that do not return as they were, sorted by name.
	Remarkable []Outcome
	Notes      []string // see Result

	groups []ids.Object // the keys of Groups, each after its parents
}

func (r *Report) include(result *Result) {
	for _, g := range result.Groups {
		_, isKnown := r.Groups[g.ID]
		if !isKnown {
			r.groups = append(r.groups, g.ID)
		}
	}
	r.Include(result)
	r.Notes = append(r.Notes, result.Notes...)
	for _, o := range result.Devices {
		if len(o.Notes) > 0 || o.Status == OtherTenant || o.LacksKey || o.HasUnverifiedKey || o.IsSuspended || o.ClosesBootstrap {
			r.Remarkable = append(r.Remarkable, o)
		}
	}
}

// Remarks returns the sentences that complete the counts of a preview. A dry run asks for no confirmation, so its remarks also
// say which data would expire.
func (r *Report) Remarks(isDryRun bool) []string {
	remarks := slices.Clone(r.Notes)
	for _, loss := range r.Losses {
		remark := "Returning the existing members to their groups needs the confirmation " + loss.Code + ". " + loss.Message
		if isDryRun && !slices.Contains(remarks, remark) {
			remarks = append(remarks, remark)
		}
	}
	if r.ClosedBootstraps > 0 {
		remarks = append(remarks, "If a device whose plain bootstrap returns closed still has to fetch its key, "+
			"run this after the recovery: dormouse credentials allow-bootstrap DEVICE")
	}
	return remarks
}

// Preview finds the selected devices in the backup, and asks the cluster what it would do with them. It changes nothing.
func (j *Job) Preview(ctx context.Context, selection Selection) (*Report, error) {
	x, err := j.Source.resolve(selection)
	if err != nil {
		return nil, err
	}
	if len(x.devices)+len(x.groups) == 0 {
		return nil, j.Source.errMissing("devices")
	}
	j.batches = x.batches()
	j.groups = slices.Sorted(maps.Keys(x.groups))
	j.returningGroups = nil
	err = j.findPartners(ctx)
	if err != nil {
		return nil, err
	}
	report, err := j.send(ctx, true)
	j.returningGroups = report.groups
	return report, err
}

// findPartners asks which of the present devices have replaced a selected device, or were replaced by one. The cluster reads
// all its devices for that, so the question is not repeated for each batch.
func (j *Job) findPartners(ctx context.Context) error {
	j.partners = map[ids.Object][]Reference{}
	for devices := range slices.Chunk(slices.Concat(j.batches...), searchedAtOnce) {
		request := &Request{Backup: j.Source.Time, DryRun: true}
		for _, id := range devices {
			request.FindPartners = append(request.FindPartners, Reference{id})
		}
		result, err := j.Cluster.Recover(ctx, request)
		if err != nil {
			return err
		}
		for _, p := range result.Partners {
			j.partners[p.Of] = append(j.partners[p.Of], Reference{p.ID})
		}
	}
	return nil
}

// Run recovers the devices of the preview. After an error, the report counts what has been done.
func (j *Job) Run(ctx context.Context) (*Report, error) { return j.send(ctx, false) }

// HasWork reports whether the previewed run would change anything.
func (j *Job) HasWork(preview *Report) bool {
	return preview.Devices[Returns]+preview.Devices[Unfinished] > 0 || len(preview.Groups) > 0 || j.FillsExisting && preview.Devices[Exists] > 0
}

// send begins with the groups that are known to return, because the retention of the devices' history can depend on them.
// It ends with the groups that it has found itself, which in a preview are all of them.
func (j *Job) send(ctx context.Context, isDryRun bool) (*Report, error) {
	report := new(Report)
	err := j.sendGroups(ctx, j.returningGroups, isDryRun, report)
	known := len(report.groups)
	if err == nil {
		err = j.sendBatches(ctx, isDryRun, report)
	}
	if err == nil {
		err = j.sendGroups(ctx, report.groups[known:], isDryRun, report)
	}
	return report, err
}

// sendGroups sends groups with their members, one after another. A group is thus finished only after its parents, and a
// repeated recovery finds every unfinished group on its way up from the devices.
func (j *Job) sendGroups(ctx context.Context, groups []ids.Object, isDryRun bool, report *Report) error {
	for _, group := range groups {
		links, err := j.Source.links(group, platform.ChildAssets)
		for hasMore := true; hasMore && err == nil; {
			chunk := links[:min(len(links), membersAtOnce)]
			links = links[len(chunk):]
			hasMore = len(links) > 0
			err = j.sendMembers(ctx, &Members{Group: group, HasMore: hasMore}, chunk, isDryRun, report)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (j *Job) sendMembers(ctx context.Context, members *Members, links []Link, isDryRun bool, report *Report) error {
	request, err := j.Source.request(nil, []ids.Object{members.Group})
	if err == nil {
		members.Objects, err = j.Source.members(members.Group, links)
	}
	if err != nil {
		return err
	}
	request.Members = members
	request.DryRun = isDryRun
	result, err := j.Cluster.Recover(ctx, request)
	report.include(&result)
	return err
}

func (j *Job) sendBatches(ctx context.Context, isDryRun bool, report *Report) error {
	var mu sync.Mutex // guards report and done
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
	return err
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
	request.FillsExisting = j.FillsExisting
	for i, d := range request.Devices {
		request.Devices[i].Partners = j.partners[d.ID]
	}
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
