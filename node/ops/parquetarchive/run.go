package parquetarchive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/persistence/archive"
)

// checkpointEvery is how often a run stores which days it has finished. A killed run's later days are only compared again.
const checkpointEvery = 30 * time.Second

// Activity names a phase of a run, for display.
type Activity string

// These are the phases that report their progress.
const (
	Comparing Activity = "Comparing periods"
	Merging   Activity = "Archiving days"
)

// Feed is the cluster from which an archive is updated.
type Feed interface {
	api.ArchiveFeed
	// Cutoffs returns one page of api.ErasuresPath, which also lists the devices that have moved between tenants.
	Cutoffs(ctx context.Context, after string) (api.ErasureList, error)
}

// Options configures a run.
type Options struct {
	Feed Feed
	// Store must be locked, and its Put must never leave a truncated object (see archive.Exclusive).
	Store archive.Store
	// Multipart uploads large files into Store. It is nil if Store.Put takes a file of any size.
	Multipart Multipart
	// TakesOver accepts an archive that another copy of the cluster has written last.
	TakesOver bool
	// Missing, if it is not nil, is the error for a store without an archive. Otherwise the run creates one.
	Missing error
	Erase   TenantErasure
	// Progress is called before each step. It may be nil.
	Progress func(activity Activity, partition string, done, total int)
}

// Result says what a run has done.
type Result struct {
	IsNew            bool  // the run has created the archive
	Written, Deleted int   // files
	Added, Removed   int64 // rows
	// HasTakenOver says that another copy of the cluster was the writer before this run.
	HasTakenOver bool
	// Withheld counts the rows of the merged days that were left out because a restore may have brought them back.
	Withheld int64
	// MissingErasures are the archive's cut-offs that a tenant of the cluster lacks, as it does after a restore.
	MissingErasures []api.Erasure
	// DoubtfulErasures are further such cut-offs, which may have applied only to the archive and must not be repeated.
	// Like Returned, they are set by the run that takes the archive over.
	DoubtfulErasures []api.Erasure
	// Returned is set by the run that takes the archive over.
	Returned []Returned
	// MayHaveMissedRetractions says that the previous run was more than retraction.Lifetime ago.
	MayHaveMissedRetractions bool
}

type run struct {
	Options
	Result
	*state
	failures
	stored    []byte // the state as it is in the store
	erasures  []byte // likewise, the copy of the cut-offs
	savedAt   time.Time
	relatives map[*partition][]*partition
}

// Run brings an archive up to date. A day or a tenant that fails does not stop the others. It is reported at the end, and
// stays due.
func Run(ctx context.Context, o Options) (Result, error) {
	if o.Progress == nil {
		o.Progress = func(Activity, string, int, int) {}
	}
	r := &run{Options: o}
	err := r.plan(ctx)
	if err == nil {
		err = r.save(ctx)
	}
	if err != nil {
		return r.Result, errors.Join(r.failure(), err)
	}
	r.abortUploads(ctx)
	err = r.mergeDueDays(ctx)
	if ctx.Err() == nil {
		err = errors.Join(err, r.save(ctx))
	}
	return r.Result, errors.Join(r.failure(), err)
}

// Check returns an error unless a store is empty or holds an archive to which the cluster may write. It changes nothing,
// so it can be called before the store is locked.
func Check(ctx context.Context, o Options) error {
	return (&run{Options: o}).open(ctx)
}

// open reads the state of the archive, and checks that the cluster may write to it.
func (r *run) open(ctx context.Context) error {
	cluster, err := r.Feed.Cluster(ctx)
	if err != nil {
		return err
	}
	r.stored, err = r.Store.Get(ctx, stateName, 0, 0)
	if errors.Is(err, fs.ErrNotExist) {
		if r.Missing != nil {
			return r.Missing
		}
		r.IsNew = true
		r.state = &state{Version: stateVersion, Cluster: cluster.ID, Restored: cluster.Restored, Cursors: map[int64][]int64{}}
		return r.checkEmpty(ctx, cluster.Tenants)
	}
	if err == nil {
		r.state, err = parseState(r.stored)
	}
	switch {
	case err != nil:
		return fmt.Errorf("cannot read %s: %w", r.Store.Locate(stateName), err)
	case r.Cluster != cluster.ID:
		return fmt.Errorf("it holds the readings of cluster %.32q, but the node belongs to cluster %q; use another destination", r.Cluster, cluster.ID)
	case r.Restored != cluster.Restored && !r.TakesOver:
		return fmt.Errorf("it was last written by %s, but the node belongs to %s. If this cluster replaces the other one, add --take-over; "+
			"otherwise use another destination", describeCopy(r.Restored), describeCopy(cluster.Restored))
	}
	r.HasTakenOver = r.Restored != cluster.Restored
	if r.HasTakenOver {
		r.TakenOver = cluster.Now
	}
	r.switchTo(cluster.Restored)
	return nil
}

func describeCopy(restored int64) string {
	if restored == 0 {
		return "the original cluster"
	}
	return "the copy that was restored at " + time.UnixMilli(restored).UTC().Format(time.RFC3339)
}

// checkEmpty refuses a place without a state that has other files. Readings without a state may be of any cluster.
func (r *run) checkEmpty(ctx context.Context, tenants []api.ArchiveTenant) error {
	folders := []string{""}
	for _, t := range tenants {
		folders = append(folders, (&partition{Name: t.ID}).folder())
	}
	for _, folder := range folders {
		objects, err := r.Store.List(ctx, folder)
		if err != nil {
			return err
		}
		for _, o := range objects {
			if !strings.HasPrefix(o.Name, ".") {
				return fmt.Errorf("it contains other files, such as %q, but no file %s; use a separate destination for the archive", o.Name, stateName)
			}
		}
	}
	return nil
}

// switchTo makes a copy of the cluster the archive's writer. The copies share the retractions from before the restore,
// which must not be applied twice.
func (s *state) switchTo(restored int64) {
	if s.Cursors[restored] == nil {
		fork := time.UnixMilli(max(restored, s.Restored)).UnixMicro()
		cursors := slices.Clone(s.Cursors[s.Restored])
		for i := range cursors {
			cursors[i] = min(cursors[i], fork)
		}
		s.Cursors[restored] = cursors
	}
	s.Restored = restored
}

// plan finds all days that are due. The order of its steps matters. A retraction is read before its tenant and its
// device's moves are, so that both are known. The moves are read after the digests, so that a day whose readings have the
// expected digest contains no reading of an unknown move.
func (r *run) plan(ctx context.Context) error {
	err := r.open(ctx)
	if err != nil {
		return err
	}
	r.erasures, err = r.Store.Get(ctx, ErasuresName, 0, 0)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	entries, err := r.readRetractions(ctx)
	if err == nil && r.HasTakenOver {
		err = r.findUndoneDeletions(ctx)
	}
	if err != nil {
		return err
	}
	cluster, err := r.Feed.Cluster(ctx)
	if err != nil {
		return err
	}
	today := retraction.DayOf(cluster.Now)
	r.MayHaveMissedRetractions = !r.IsNew && today.Start()-r.LastRun.Start() > retraction.Lifetime.Milliseconds()
	r.LastRun = today
	r.adoptTenants(&cluster, entries)
	for _, p := range r.Partitions {
		err = r.listFiles(ctx, p)
		if err == nil && p.Ended == 0 {
			err = r.surveyOrSkip(ctx, p)
		}
		if err != nil {
			return err
		}
	}
	erasure, err := r.planTenantErasure(cluster.Now)
	if err != nil {
		return err
	}
	err = r.readCutoffs(ctx)
	r.adoptRetractions(append(entries, erasure...))
	for _, p := range r.Partitions {
		p.tidyDeletions(cluster.Now)
	}
	if r.HasTakenOver {
		r.Returned = r.findReturned()
	}
	return err
}

// readRetractions returns the entries that the archive has not seen yet. A new archive needs none.
func (r *run) readRetractions(ctx context.Context) (entries []retraction.Entry, err error) {
	begun, err := r.Feed.BeginRun(ctx)
	if err != nil {
		return nil, err
	}
	if r.IsNew {
		r.Cursors[r.Restored] = begun.Newest
	}
	cursors := r.Cursors[r.Restored]
	if len(cursors) != len(begun.Newest) {
		return nil, fmt.Errorf("the archive was written from %d shards, but the cluster has %d", len(cursors), len(begun.Newest))
	}
	for shard, newest := range begun.Newest {
		cursors[shard], err = r.readLog(ctx, shard, cursors[shard], newest, func(e retraction.Entry) { entries = append(entries, e) })
		if err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// readLog visits a shard's retractions after one sequence number, at least up to another, and returns the last number.
func (r *run) readLog(ctx context.Context, shard int, after, newest int64, visit func(retraction.Entry)) (int64, error) {
	for after < newest {
		page, err := r.Feed.Retractions(ctx, shard, after)
		if err != nil || len(page.Entries) == 0 {
			return after, err
		}
		for _, e := range page.Entries {
			visit(e)
			after = e.Sequence
		}
	}
	return after, nil
}

// readCutoffs adopts the cluster's erasures and moves.
func (r *run) readCutoffs(ctx context.Context) error {
	var all []api.Erasure
	for after := ""; ; {
		page, err := r.Feed.Cutoffs(ctx, after)
		if err != nil {
			return err
		}
		all = append(all, page.Erasures...)
		after = page.After
		if after == "" {
			break
		}
	}
	// A cut-off names its tenant only by its ID, which must have had the same meaning since the run began.
	cluster, err := r.Feed.Cluster(ctx)
	if err != nil {
		return err
	}
	living := map[string]*partition{}
	for _, p := range r.Partitions {
		if p.Ended == 0 && slices.Contains(cluster.Tenants, p.Tenant) {
			living[p.Tenant.ID] = p
		}
	}
	inCluster := map[[2]string]int64{} // by tenant and source
	note := func(tenant, source string, until time.Time) {
		inCluster[[2]string{tenant, source}] = max(inCluster[[2]string{tenant, source}], until.UnixMilli())
	}
	for i := range all {
		e := &all[i]
		if p := living[e.Tenant]; p != nil {
			r.adoptErasure(p, e)
		}
		note(e.Tenant, e.Source, e.Until)
		for _, former := range e.FormerTenants {
			note(former.Tenant, e.Source, former.Until)
		}
	}
	for id, p := range living {
		for source := range p.Cutoffs {
			r.compareCutoff(p, source, inCluster[[2]string{id, source}])
		}
	}
	r.relatives = r.state.relatives()
	return nil
}

// mergeDueDays merges all days that are due.
func (r *run) mergeDueDays(ctx context.Context) error {
	due := r.dueDays()
	// A merge out of turn must not be followed by that of an older download.
	isOneByOne := r.hasRedatedReadings()
	for done := 0; done < len(due); {
		count := 1
		if !isOneByOne {
			count = countConsecutive(due[done:])
		}
		for t := range r.transfers(ctx, due[done], count) {
			if t.err != nil && count > 1 { // the cause may lie in any of the days, and must not fail the others
				isOneByOne = true
				break
			}
			r.Progress(Merging, t.partition.Name, done, len(due))
			done++
			err := r.mergeDay(ctx, t)
			if err != nil {
				err = r.survive(ctx, fmt.Errorf("day %s of tenant %s was not archived: %w", t.day, t.partition.Name, err))
			}
			if err == nil && time.Since(r.savedAt) > checkpointEvery {
				err = r.save(ctx)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// save stores the state and the copy of the cut-offs, as far as they have changed.
func (r *run) save(ctx context.Context) error {
	text, err := r.encode()
	if err == nil {
		err = r.putChanged(ctx, stateName, &r.stored, text)
	}
	if err == nil {
		text, err = r.encodeErasures()
	}
	if err != nil {
		return err
	}
	r.savedAt = time.Now()
	return r.putChanged(ctx, ErasuresName, &r.erasures, text)
}

func (r *run) putChanged(ctx context.Context, name string, stored *[]byte, text []byte) error {
	if bytes.Equal(*stored, text) {
		return nil
	}
	err := r.Store.Put(ctx, name, func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
	if err == nil {
		*stored = text
	}
	return err
}
