package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/retraction"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/parquetarchive"
	"dormouse/node/ops/s3"
	"dormouse/persistence/archive"
)

var _ parquetarchive.Multipart = (*s3.Store)(nil)

func init() { registerOffline(declareArchive) }

func declareArchive(inv *invocation) command {
	var takesOver, startsOver bool
	var erased string
	return command{
		Use: "archive DIR|URL", Short: "keep all readings as Parquet files, one for each tenant and day", Topic: cmdtree.Cluster,
		Long: `The command creates or updates an archive in a directory, or at a URL of the form s3://BUCKET/PREFIX/. It finds the
credentials for S3 as dormouse backup does. DuckDB and pandas read the files directly.

  dormouse archive /srv/readings/
  dormouse archive s3://example/readings/

Each run writes only the days that have changed. Readings stay in the archive when they expire or are deleted, unless they
are erased or the deletion asks for that. You can interrupt a run at any time, and the next run completes it.

An archive accepts only the cluster that wrote it last, and a cluster that was restored from a backup counts as another one.
After a restore, add --take-over to the first run. The archive keeps the readings that the backup lacked, and from then on
refuses the original cluster. The command repeats the erasures that the archive knows and the restored cluster lacks. Do not
take over an archive from a test copy while the original cluster is still in use.

The archive covers all tenants and is not encrypted. You need the permissions platform:admin and data:read.`,
		Run: func() error { return inv.archiveReadings(inv.arguments[0], erased, takesOver, startsOver) },
		Flags: inv.withLoginFlags(func(f *flagSet) {
			f.BoolVar(&takesOver, "take-over", false, "make this cluster the archive's only writer; use it once after you have "+
				"restored the cluster from a backup")
			f.StringVar(&erased, "erase-tenant", "", "also delete for good the readings of a removed tenant; `NAME` is the part of its "+
				"folder's name after tenant=")
			f.BoolVar(&startsOver, "start-over", false, "create a new archive at a destination that no longer holds the one that was written to it")
			inv.storageFlags(f)
		}),
	}
}

// archiveReadings runs `dormouse archive`.
func (inv *invocation) archiveReadings(path, erasedTenant string, takesOver, startsOver bool) error {
	store, err := inv.openStore(path)
	if err != nil {
		return err
	}
	if err := inv.openAPI(); err != nil {
		return err
	}
	if inv.api.token == "" {
		_, _ = inv.api.password() // ask while Ctrl-C still ends the program; the first request reports an error
	}
	d, err := inv.api.recallDestination(backup.ParquetArchive, path)
	if err != nil {
		return fmt.Errorf("cannot update the archive at %s: %w", path, err)
	}
	ctx, stop := untilSignal()
	defer stop()
	progress := inv.showProgress("")
	result, err := updateArchive(ctx, path, parquetarchive.Options{
		Feed: archiveFeed{inv.api.withoutTimeout()}, Store: store, TakesOver: takesOver, Missing: refuseNewArchive(d, takesOver, startsOver),
		Erase: parquetarchive.TenantErasure{Partition: erasedTenant, Confirm: func(t parquetarchive.RemovedTenant) error {
			progress.end()
			return inv.api.requireConsent(describeTenantErasure(t))
		}},
		Progress: func(activity parquetarchive.Activity, partition string, done, total int) {
			progress.updateText(fmt.Sprintf("%s: %d of %d done (tenant %s).", activity, done, total, printable(partition)))
		},
	})
	progress.end()
	unrepeated := inv.repeatLostErasures(result.MissingErasures, takesOver)
	switch {
	case unrepeated != nil:
		unrepeated = errors.Join(unrepeated, inv.api.noteDestination(d, backup.ArchiveWithLostErasures))
	case err == nil || result.Written > 0:
		err = errors.Join(err, inv.api.noteDestination(d, backup.ParquetArchive))
	}
	if result.MayHaveMissedRetractions {
		progress.warn("The previous run was more than 400 days ago, so the archive may keep readings that were replaced, or deleted " +
			"from the archive, before that time. Erasures are not affected.")
	}
	for _, e := range result.DoubtfulErasures {
		progress.warn(fmt.Sprintf("The erasure of %s in the tenant %s before %s is not repeated. The device has moved between tenants, so "+
			"that erasure may have applied only to the tenant's part of the archive. If the device itself must lose that data, "+
			"run %s.", shown(e.Endpoint), shown(e.Tenant), e.Until.Format(time.RFC3339), inv.hint("devices erase")))
	}
	for _, returned := range result.Returned {
		progress.warn(inv.describeReturned(returned))
	}
	if result.Withheld > 0 {
		progress.warn(fmt.Sprintf("The run left out %s from before the take-over. The archive already has other values for the same "+
			"series and time, or the readings were deleted from it on request. To archive the cluster's value of a series and time "+
			"instead, replace it with an import.", human.Count(int(result.Withheld), "reading")))
	}
	if result.HasTakenOver && result.Added > 0 {
		progress.warn("The restored cluster has added readings to the archive. If you deleted single measurements from the archive by " +
			"their IDs after the backup was made, they are among them, so delete them again.")
	}
	if err != nil && result.Written+result.Deleted == 0 {
		return errors.Join(fmt.Errorf("cannot update the archive at %s: %w", path, err), unrepeated)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("the archive at %s was updated only in part: %w", path, err), unrepeated)
	}
	fmt.Fprintln(inv.Err, describeArchiveRun(path, result))
	return unrepeated
}

// repeatLostErasures repeats the erasures that an archive knows and a restored cluster lacks. It does not ask, because
// somebody has confirmed each of them before. A run without --take-over never erases anything in the cluster.
func (inv *invocation) repeatLostErasures(lost []api.Erasure, takesOver bool) error {
	if len(lost) == 0 {
		return nil
	}
	fmt.Fprintf(inv.Err, "This restored cluster lacks %s that the archive knows.\n", human.Count(len(lost), "erasure"))
	if !takesOver {
		return errors.New("the erased data is readable again; to repeat the erasures, run this command once with --take-over " +
			"as a user with the role platform-admin")
	}
	inv.api.confirmed = append(inv.api.confirmed, api.EffectEraseData)
	_, err := inv.sendErasures(lost, inv.Err)
	if err != nil {
		return fmt.Errorf("the erased data is readable again, because the erasures cannot be repeated; run this command once "+
			"with --take-over as a user with the role platform-admin: %w", err)
	}
	return nil
}

func (inv *invocation) describeReturned(r parquetarchive.Returned) string {
	if r.IsWhole {
		return fmt.Sprintf("The restore has brought back the tenant %s with its readings, although it was removed and deleted from the "+
			"archive. Delete its devices, and run %s again.", shown(r.Tenant), inv.hint("tenants remove", shown(r.Tenant), "--from-archive"))
	}
	const most = 20
	sources := "any source"
	switch {
	case slices.Contains(r.Sources, "0"):
	case len(r.Sources) > most:
		sources = fmt.Sprintf("the sources %s and %d more", strings.Join(r.Sources[:most], ", "), len(r.Sources)-most)
	default:
		sources = "these sources: " + human.And(r.Sources)
	}
	return fmt.Sprintf("The restore has undone deletions of the tenant %s that also applied to the archive, so the cluster has those "+
		"readings again. Repeat the deletions. They may concern %s.", shown(r.Tenant), sources)
}

func describeTenantErasure(t parquetarchive.RemovedTenant) platform.Effect {
	return platform.Effect{Code: api.EffectEraseData, Message: fmt.Sprintf(
		"This deletes for good the readings of the tenant %s, which was removed on %s: %s from %s to %s. The archive may be their only copy.",
		t.Partition, retraction.DayOf(t.Removed), human.Count(t.Days, "day"), t.First, t.Last)}
}

// refuseNewArchive returns the error for the case that a destination holds no archive, or nil if one may be created there.
func refuseNewArchive(d destination, takesOver, startsOver bool) error {
	const remedy = "To begin a new archive here, add --start-over"
	switch {
	case startsOver:
		return nil
	case d.isUnmounted():
		return fmt.Errorf("the earlier runs wrote to the file system at %s, which is not mounted. %s", shown(d.remembered.Mount), remedy)
	case len(d.remembered.Backups) > 0 || takesOver: // a restored cluster remembers no destinations
		return errors.New("the archive is not there. A share may not be mounted, or the archive was moved or deleted. " + remedy)
	}
	return nil
}

// openStore returns the store at a directory's path or an S3 URL. Unless it succeeds, the argument must not be printed,
// because it may be a URL with a password.
func (inv *invocation) openStore(path string) (archive.Store, error) {
	if path == "" || path == "-" {
		return nil, wrong("the destination must be a directory or a URL of the form s3://BUCKET/PREFIX/")
	}
	if !s3.IsAddress(path) {
		return archive.FolderStore(path), inv.checkLocalPath(path)
	}
	store, err := inv.openS3(path)
	if err == nil && store.Manifest != "" {
		return nil, wrong("the URL names a backup, but it must have the form s3://BUCKET/PREFIX/")
	}
	return store, err
}

// updateArchive locks the store of o for one run. It leaves no trace in a destination that it refuses.
func updateArchive(ctx context.Context, path string, o parquetarchive.Options) (parquetarchive.Result, error) {
	err := parquetarchive.Check(ctx, o)
	if err != nil {
		return parquetarchive.Result{}, err
	}
	var locked archive.Exclusive
	if s3.IsAddress(path) {
		o.Multipart, _ = o.Store.(parquetarchive.Multipart)
		locked, err = archive.LockStore(ctx, o.Store, parquetarchive.PrivateFolder)
	} else {
		locked, err = archive.LockFolder(path, parquetarchive.PrivateFolder)
	}
	if err != nil {
		return parquetarchive.Result{}, err
	}
	defer locked.Close()
	o.Store = locked
	return parquetarchive.Run(ctx, o)
}

func describeArchiveRun(path string, r parquetarchive.Result) string {
	if !r.IsNew && r.Written+r.Deleted == 0 {
		return fmt.Sprintf("The archive at %s is up to date.", path)
	}
	verb := "Updated the"
	if r.IsNew {
		verb = "Created a new"
	}
	return fmt.Sprintf("%s archive at %s. Files written: %d, deleted: %d. Readings added: %d, removed: %d.",
		verb, path, r.Written, r.Deleted, r.Added, r.Removed)
}
