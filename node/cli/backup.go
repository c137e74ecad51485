package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/s3"
	"dormouse/persistence/archive"
)

func init() { registerOffline(declareBackup) }

func declareBackup(inv *invocation) command {
	var keep int
	var list, verify bool
	var choices backupChoices
	return command{
		Use: "backup FILE|DIR|URL", Short: "save an encrypted backup of a running cluster", Topic: cmdtree.Cluster,
		Long: `If you specify a FILE, the command writes a full backup to that file, or to standard output if FILE is a dash (-).
If you specify a directory (DIR), the command adds a backup to that directory, and downloads only the data that has changed.
The argument is treated as a directory if it names an existing directory or ends with a slash.
A URL of the form s3://BUCKET/PREFIX/ works like a directory in S3 object storage.
If a backup to a directory or to S3 is interrupted, the next backup reuses the data that was already stored.

  dormouse backup backups/ --keep 7
  dormouse backup --verify backups/
  dormouse backup s3://example/dormouse/ --keep 7

For S3, the command takes its credentials from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, or else from the shared
credentials file. AWS_REGION sets the region, and AWS_ENDPOINT_URL selects a server other than Amazon S3.

You can request the backup from any node. It covers the whole cluster, and contains all data that the cluster had acknowledged
before the backup began. You need the permission backup:create.

The backup is encrypted with the cluster's seal key (the key that encrypts stored secrets), and does not contain that key.
You need the seal key to restore the backup. If the node keeps the key in its data directory, the command saves the backup but fails
until you have copied the file seal.key to a safe place, and have specified that copy once with --seal-key-file.`,
		Run: func() error { return inv.backup(inv.arguments[0], keep, list, verify, choices) },
		Flags: inv.withLoginFlags(func(f *flagSet) {
			f.IntVar(&keep, "keep", 0, "after saving the backup, delete all but the newest `N` backups in the directory or S3 prefix")
			f.BoolVar(&list, "list", false, "list the existing backups instead of creating one; this needs neither a running node nor "+
				"the seal key")
			f.BoolVar(&verify, "verify", false, "list the existing backups and verify all their checksums; the exit status is 1 if a "+
				"backup is damaged")
			f.BoolVar(&choices.takesOver, "take-over", false, "let --keep also delete the backups of the cluster from which "+
				"this one was restored, and those of other copies")
			f.BoolVar(&choices.startsOver, "start-over", false, "accept a destination that no longer holds the backups that were saved to it")
			f.StringVar(&choices.keyFile, "seal-key-file", "", "check that this `FILE`, your copy of the seal key, can decrypt the backup; "+
				"for a new backup, the default is DORMOUSE_SEAL_KEY_FILE or DORMOUSE_SEAL_KEY")
			inv.storageFlags(f)
		}),
	}
}

// backup runs `dormouse backup`. Depending on the flags, it lists or verifies the backups at path, or
// saves a new backup there.
func (inv *invocation) backup(path string, keep int, list, verify bool, choices backupChoices) error {
	progress := inv.showProgress(string(archive.Saving))
	location, err := inv.backupLocation(path, progress.observer())
	isRepository := s3.IsAddress(path) || isDirectoryPath(path)
	switch {
	case keep < 0:
		return wrong("--keep must be 1 or more, or 0 to keep all backups")
	case keep > 0 && (list || verify || !isRepository && err == nil):
		return wrong("--keep can be used only when saving a new backup to a directory or to S3; to specify a directory, end its name with a slash")
	case choices.takesOver && keep == 0:
		return wrong("--take-over needs --keep")
	case err != nil:
		return err
	case list || verify:
		inv.warnUnused("with --list or --verify", "api", "user", "start-over")
		return inv.listBackups(location, path, verify, choices.keyFile, progress)
	}
	if err := inv.openAPI(); err != nil {
		return err
	}
	if inv.api.token == "" {
		_, _ = inv.api.password() // ask while Ctrl-C still ends the program; the first request reports an error
	}
	ctx, stop := untilSignal()
	defer stop()
	run := backupRun{inv, choices, inv.api, progress}
	if isRepository {
		return run.toRepository(ctx, location, path, keep)
	}
	return run.toFile(ctx, path)
}

func isDirectoryPath(path string) bool {
	info, err := os.Stat(path)
	return strings.HasSuffix(path, "/") || err == nil && info.IsDir()
}

// backupChoices are the flags that concern the protection of stored backups.
type backupChoices struct {
	takesOver, startsOver bool
	keyFile               string // the operator's copy of the seal key, or ""
}

// backupRun saves one backup from a node.
type backupRun struct {
	*invocation
	backupChoices
	node     *nodeAPI
	progress *byteProgress
}

func (r backupRun) report(p archive.Progress) { r.progress.update(p.Done, p.Total) }

func (r backupRun) toFile(ctx context.Context, path string) (err error) {
	var saved archive.Received
	var d destination
	if path == "-" {
		path = "standard output"
		saved, err = r.toOutput(ctx)
	} else {
		saved, d, err = r.replaceFile(ctx, path)
	}
	r.progress.end()
	if err != nil {
		return fmt.Errorf("no backup was saved to %s: %w", path, err)
	}
	r.reportSavedBackup(saved, path)
	_, err = r.confirm(d, saved.Manifest)
	r.warnOfClockAhead(r.node, saved.Manifest)
	return err
}

func (r backupRun) replaceFile(ctx context.Context, path string) (saved archive.Received, d destination, err error) {
	old := archive.InFile(path)
	d, err = r.examineDestination(filepath.Dir(path), []string{old.Name()})
	if err != nil {
		return saved, d, err
	}
	d.isEmptied = false // files are often moved away, or have a new name each night
	if old.Restored != d.remembered.Restored {
		old.Mark = 0 // the file will be kept, so this cluster need not have its data
	}
	saved, err = archive.SaveFileWithProgress(path, func(have []archive.ID) (io.ReadCloser, error) {
		return r.source(ctx)(old, slices.Values(have))
	}, r.report)
	if err == nil && old.Cluster != "" && old.Restored != saved.Restored {
		r.progress.warn(fmt.Sprintf("The file held a backup of %s, which is now in %s. If both clusters are running, give each "+
			"its own file.", old.Author(), archive.AsidePath(path, old)))
	}
	return saved, d, err
}

// openRepository examines a directory or an S3 prefix, and opens it for the backups of the node's cluster.
func (r backupRun) openRepository(ctx context.Context, location archive.Location, path string) (archive.Repository, destination, error) {
	names, err := archive.Names(ctx, location)
	if err != nil {
		return nil, destination{}, err
	}
	d, err := r.examineDestination(path, names)
	if err != nil {
		return nil, d, err
	}
	author := archive.Author{Restored: d.remembered.Restored, TakesOver: r.takesOver}
	repository, err := archive.WithAuthor(location, author).OpenRepository(ctx)
	return repository, d, err
}

func (r backupRun) toOutput(ctx context.Context) (archive.Received, error) {
	out, terminal := r.fileOutput()
	if terminal {
		return archive.Received{}, errors.New("the output is a terminal: redirect it to a file or a pipe")
	}
	from, err := r.node.fetchBackup(ctx, backup.Request{Progress: true}, nil)
	if err != nil {
		return archive.Received{}, err
	}
	defer from.Close()
	return archive.CopyWithProgress(out, from, r.report)
}

// toRepository adds a backup to a directory or an S3 prefix, downloading only the data that is missing there. If the
// argument keep is positive, it then deletes the oldest backups so that no more than that many remain.
func (r backupRun) toRepository(ctx context.Context, location archive.Location, path string, keep int) error {
	var saved archive.Received
	repository, d, err := r.openRepository(ctx, location, path)
	if err == nil {
		defer repository.Close()
		saved, err = repository.Add(ctx, r.source(ctx))
	}
	r.progress.end()
	if err != nil {
		return fmt.Errorf("no backup was saved to %s: %w", path, err)
	}
	if !s3.IsAddress(path) {
		path = "the directory " + path
	}
	r.reportSavedBackup(saved, path)
	isCounted, failure := r.confirm(d, saved.Manifest)
	isAhead := r.warnOfClockAhead(r.node, saved.Manifest)
	if isAhead || !isCounted && !d.isEmptied { // a backup that the cluster remembers must stay
		keep = 0
	}
	removed, err := repository.Retain(ctx, keep)
	r.progress.end()
	if removed > 0 {
		fmt.Fprintf(r.Err, "Older backups removed: %d.\n", removed)
	}
	if errors.Is(err, archive.ErrDamaged) {
		err = fmt.Errorf("%w; replace that file with an intact copy, or delete it to give up its backup", err)
	}
	if err != nil {
		err = fmt.Errorf("the new backup was saved, but removing older backups failed: %w", err)
	}
	return errors.Join(failure, err)
}

// reportSavedBackup tells the user that a backup has been saved.
func (s System) reportSavedBackup(saved archive.Received, to string) {
	fmt.Fprintf(s.Err, "Saved %s to %s; %s of encrypted data written.\n", describeBackup(saved.Manifest), to, human.Bytes(saved.Bytes))
	if p := saved.Progress; p.Reused > 0 {
		fmt.Fprintf(s.Err, "The nodes read %s of data, and skipped %s that had not changed.\n", human.Bytes(p.Read), human.Bytes(p.Reused))
	}
	needs := "To restore this backup, you need the seal key with the fingerprint %s. The key is not included in the backup.\n"
	if len(saved.Keys) > 1 {
		needs = "To restore this backup, you need all seal keys with the fingerprints %s. The keys are not included in the backup.\n"
	}
	fmt.Fprintf(s.Err, needs, strings.Join(saved.Keys, ", "))
}

func describeBackup(m *archive.Manifest) string {
	devices, bytes := m.Totals()
	return fmt.Sprintf("the backup of %s (devices: %d, data: %s)", m.Time.Format(time.RFC3339), devices, human.Bytes(bytes))
}

// listBackups prints a table of the backups at path and, if verify is true, checks their checksums. It
// continues after a damaged backup, so that the operator can see which backups are intact.
func (s System) listBackups(location archive.Location, path string, verify bool, keyFile string, progress *byteProgress) error {
	ctx, stop := untilSignal()
	defer stop()
	table := columns{out: s.Out}
	faults := []error{table.row("TIME", "DEVICES", "DATA", "SHARDS", "SEAL KEY", "BACKUP")}
	newest := map[string]string{} // by author
	err := location.Inspect(ctx, verify, func(path string, m *archive.Manifest, fault error) {
		if fault != nil {
			faults = append(faults, fmt.Errorf("%s: %w", path, fault))
			return
		}
		progress.end()
		newest[m.Author()] = path
		if keyFile != "" {
			_, fault = s.checkKeyCopy(keyFile, m)
		}
		if fault != nil {
			faults = append(faults, fmt.Errorf("%s: %w", path, fault))
		}
		devices, bytes := m.Totals()
		faults = append(faults, table.row(m.Time.Format(time.RFC3339), fmt.Sprint(devices), human.Bytes(bytes),
			fmt.Sprint(m.DeviceShards()), shown(strings.Join(m.Keys, ",")), path))
	})
	progress.end()
	if err != nil {
		faults = append(faults, fmt.Errorf("%s: %w", path, err))
	}
	err = table.end(errors.Join(faults...))
	if len(newest) > 1 {
		for _, author := range slices.Sorted(maps.Keys(newest)) {
			fmt.Fprintf(s.Err, "The newest backup of %s is %s\n", author, newest[author])
		}
	}
	if err == nil && verify {
		fmt.Fprintln(s.Err, "All checksums are correct.")
	}
	if err == nil && verify && keyFile == "" {
		fmt.Fprintln(s.Err, "A restore also needs the seal key, which was not checked. To check your copy of the key, add --seal-key-file.")
	}
	return err
}

// backupIdleTimeout is how long a backup download may receive no data before it fails. A working node
// sends data at least every 10 s.
const backupIdleTimeout = 3 * time.Minute

// source returns a function that downloads a new backup as the successor of a stored one. The node rejects the download
// if the cluster lacks data that the stored backup contains.
func (r backupRun) source(ctx context.Context) archive.Source {
	return func(stored *archive.Manifest, have iter.Seq[archive.ID]) (io.ReadCloser, error) {
		request := backup.Request{Follows: backup.Stored{Cluster: stored.Cluster, Mark: stored.Mark}, Progress: true}
		from, err := r.node.fetchBackup(ctx, request, have)
		// A server that rejects a long request may close the connection before its response has been read.
		if status := statusOf(err); err == nil || status != 0 && status != http.StatusRequestEntityTooLarge {
			return from, err
		}
		for id := range have {
			if len(request.Have) < backup.MaxHave {
				request.Have = append(request.Have, id)
				continue
			}
			from, err = r.node.fetchBackup(ctx, request, nil)
			if err == nil {
				r.progress.warn("The node or a proxy did not accept the whole list of stored chunks, so some unchanged data is " +
					"downloaded again. Raise the proxy's limit on the size of requests.")
			}
			break
		}
		return from, err
	}
}

// maxBufferedRequest is the size up to which a request for a backup is sent with its length, which some proxies require.
const maxBufferedRequest = 8 << 20

// fetchBackup requests a backup from the node and returns the response body, which the caller must
// close. The argument have lists further stored chunks, and may be nil.
func (a *nodeAPI) fetchBackup(ctx context.Context, request backup.Request, have iter.Seq[archive.ID]) (io.ReadCloser, error) {
	text := request.Body(have)
	defer text.Close()
	beginning, err := io.ReadAll(io.LimitReader(text, maxBufferedRequest))
	if err != nil {
		return nil, err
	}
	d := newBackupDownload(ctx)
	var body io.Reader = bytes.NewReader(beginning)
	if len(beginning) == maxBufferedRequest {
		body = io.TeeReader(io.MultiReader(body, text), postponer{d.silence})
	}
	answer, err := a.withoutTimeout().stream(d.ctx, http.MethodPost, api.BackupPath+"?confirm=true", body)
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	d.body = answer
	return d, nil
}

// postponer restarts the timeout of a backup download for as long as the request is being sent.
type postponer struct{ silence *time.Timer }

func (p postponer) Write(sent []byte) (int, error) {
	p.silence.Reset(backupIdleTimeout)
	return len(sent), nil
}

// backupDownload reads the response body of a backup, without a limit on its length. Reading fails if
// the node stops sending, so that a scheduled backup does not hang.
type backupDownload struct {
	body    io.ReadCloser
	ctx     context.Context
	cancel  context.CancelCauseFunc
	silence *time.Timer
}

func newBackupDownload(ctx context.Context) *backupDownload {
	d := &backupDownload{body: http.NoBody}
	d.ctx, d.cancel = context.WithCancelCause(ctx)
	d.silence = time.AfterFunc(backupIdleTimeout, func() { d.cancel(fmt.Errorf("the node sent no data for %v", backupIdleTimeout)) })
	return d
}

func (d *backupDownload) Read(p []byte) (int, error) {
	d.silence.Reset(backupIdleTimeout)
	n, err := d.body.Read(p)
	d.silence.Stop() // the time that it takes to store the data is not the node's silence
	if errors.Is(err, context.Canceled) {
		err = context.Cause(d.ctx)
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("%w: the connection to the node was lost", archive.ErrIncomplete)
	}
	return n, err
}

func (d *backupDownload) Close() error {
	d.silence.Stop()
	defer d.cancel(nil)
	return d.body.Close()
}
