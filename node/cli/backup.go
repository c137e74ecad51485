package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"dormouse/node/backend"
	"dormouse/node/backup"
	"dormouse/node/internal/front/cmdtree"
	"dormouse/persistence/archive"
)

func init() { registerOffline(declareBackup) }

func declareBackup(inv *invocation) command {
	var keep int
	var list, verify bool
	return command{
		Use: "backup FILE|DIR", Short: "save an encrypted backup of a running cluster", Topic: cmdtree.Cluster,
		Long: `If you specify a FILE, the command writes a full backup to that file, or to standard output if FILE is a dash (-).
If you specify a directory (DIR), the command adds a backup to that directory, and downloads only the data that has changed.
The argument is treated as a directory if it names an existing directory or ends with a slash.
It must be a local path, not a URL. To store a backup elsewhere, pipe standard output to a program that uploads it.

  dormouse backup backups/ --keep 7
  dormouse backup --verify backups/

You can request the backup from any node. It covers the whole cluster, and contains all data that the cluster had acknowledged
before the backup began. You need the permission backup:create.

The backup is encrypted with the cluster's seal key (the key that encrypts stored secrets), and does not contain that key.
You need the seal key to restore the backup, so keep a copy of the key in a separate place.`,
		Run: func() error { return inv.backup(inv.arguments[0], keep, list, verify) },
		Flags: inv.withLoginFlags(func(f *flagSet) {
			f.IntVar(&keep, "keep", 0, "after saving the backup, delete all but the newest `N` backups in the directory")
			f.BoolVar(&list, "list", false, "list the existing backups instead of creating one; this needs neither a running node nor "+
				"the seal key")
			f.BoolVar(&verify, "verify", false, "list the existing backups and verify all their checksums; the exit status is 1 if a "+
				"backup is damaged")
		}),
	}
}

// backup runs `dormouse backup`. Depending on the flags, it lists or verifies the backups at path, or
// saves a new backup to that file or directory.
func (inv *invocation) backup(path string, keep int, list, verify bool) error {
	switch {
	case keep < 0:
		return wrong("--keep must be 1 or more, or 0 to keep all backups")
	case keep > 0 && (list || verify || !isDirectoryPath(path)):
		return wrong("--keep can be used only when saving a new backup to a directory; to specify a directory, end its name with a slash")
	case list || verify:
		inv.warnUnused("with --list or --verify", "api", "user")
		return inv.listBackups(path, verify)
	}
	if err := inv.openAPI(); err != nil {
		return err
	}
	if isDirectoryPath(path) {
		return inv.backupToDirectory(inv.api, path, keep)
	}
	return inv.backupToFile(inv.api, path)
}

func isDirectoryPath(path string) bool {
	info, err := os.Stat(path)
	return strings.HasSuffix(path, "/") || err == nil && info.IsDir()
}

func (s System) backupToFile(node *api, path string) (err error) {
	var saved archive.Received
	if path == "-" {
		path = "standard output"
		saved, err = s.backupToOutput(node)
	} else {
		saved, err = archive.SaveFile(path, node.fetchBackupAfter(archive.InFile(path)))
	}
	if err != nil {
		return fmt.Errorf("no backup was saved to %s: %w", path, err)
	}
	s.reportSavedBackup(node, saved, path)
	s.warnOfClockAhead(node)
	return nil
}

func (s System) backupToOutput(node *api) (archive.Received, error) {
	out, terminal := s.fileOutput()
	if terminal {
		return archive.Received{}, errors.New("the output is a terminal: redirect it to a file or a pipe")
	}
	from, err := node.fetchBackup(backup.Request{})
	if err != nil {
		return archive.Received{}, err
	}
	defer from.Close()
	return archive.Copy(out, from)
}

// backupToDirectory adds a backup to the directory at path, downloading only the data that the directory
// lacks. If the argument keep is positive, it then deletes the oldest backups so that no more than that many
// remain.
func (s System) backupToDirectory(node *api, path string, keep int) error {
	var saved archive.Received
	dir, err := archive.OpenDirectory(path)
	if err == nil {
		defer dir.Close()
		saved, err = dir.Save(node.fetchBackupAfter(dir.Newest()))
	}
	if err != nil {
		return fmt.Errorf("no backup was saved to %s: %w", path, err)
	}
	s.reportSavedBackup(node, saved, "the directory "+path)
	if s.warnOfClockAhead(node) {
		return nil
	}
	removed, err := dir.Prune(keep)
	if err != nil {
		return fmt.Errorf("the new backup was saved, but removing older backups failed: %w", err)
	}
	if removed > 0 {
		fmt.Fprintf(s.Err, "Older backups removed: %d.\n", removed)
	}
	return nil
}

// reportSavedBackup tells the user that a backup has been saved, and sends a confirmation to the cluster. The
// cluster does not count a backup as its latest until it receives this confirmation.
func (s System) reportSavedBackup(node *api, saved archive.Received, to string) {
	fmt.Fprintf(s.Err, "Saved %s to %s; %s of encrypted data written.\n", describeBackup(saved.Manifest), to, formatSize(saved.Bytes))
	needs := "To restore this backup, you need the seal key with the fingerprint %s. The key is not included in the backup.\n"
	if len(saved.Keys) > 1 {
		needs = "To restore this backup, you need all seal keys with the fingerprints %s. The keys are not included in the backup.\n"
	}
	fmt.Fprintf(s.Err, needs, strings.Join(saved.Keys, ", "))
	// Earlier releases respond with 404, and find the latest backup in their audit log instead.
	if _, err := node.do(http.MethodPost, backend.BackupSavedPath, nil); err != nil && statusOf(err) != http.StatusNotFound {
		fmt.Fprintf(s.Err, "The backup was saved, but the cluster could not be notified, so dormouse doctor will not count it as the "+
			"latest backup: %v\n", err)
	}
}

func describeBackup(m *archive.Manifest) string {
	devices, bytes := m.Totals()
	return fmt.Sprintf("the backup of %s (devices: %d, data: %s)", m.Time.Format(time.RFC3339), devices, formatSize(bytes))
}

func formatSize(bytes int64) string {
	size, unit := float64(bytes)/1000, 0
	for ; size >= 1000; unit++ {
		size /= 1000
	}
	return fmt.Sprintf("%.1f %cB", size, "kMGTPE"[unit])
}

// listBackups prints a table of the backups at path and, if verify is true, checks their checksums. It
// continues after a damaged backup, so that the operator can see which backups are intact.
func (s System) listBackups(path string, verify bool) error {
	paths, err := archive.List(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	table := columns{out: s.Out}
	faults := []error{table.row("TIME", "DEVICES", "DATA", "SHARDS", "SEAL KEY", "BACKUP")}
	verified := map[archive.ID]bool{}
	for _, path := range paths {
		b, err := archive.Open(path)
		if err == nil {
			if verify {
				err = b.Verify(verified)
			}
			b.Close()
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", path, err))
			continue
		}
		devices, bytes := b.Totals()
		faults = append(faults, table.row(b.Time.Format(time.RFC3339), fmt.Sprint(devices), formatSize(bytes),
			fmt.Sprint(b.DeviceShards()), shown(strings.Join(b.Keys, ",")), path))
	}
	if err = table.end(errors.Join(faults...)); err == nil && verify {
		fmt.Fprintln(s.Err, "All checksums are correct.")
	}
	return err
}

// backupIdleTimeout is how long a backup download may receive no data before it fails. A working node
// sends data at least every 10 s.
const backupIdleTimeout = 3 * time.Minute

// fetchBackupAfter returns a function that downloads a new backup as the successor of an existing one, whose
// manifest is the argument. The node rejects the download if the cluster lacks data that the existing backup
// contains.
func (a *api) fetchBackupAfter(stored *archive.Manifest) archive.Fetch {
	return func(have []archive.ID) (io.ReadCloser, error) {
		have = have[:min(len(have), backup.MaxHave)]
		return a.fetchBackup(backup.Request{Have: have, Follows: backup.Stored{Cluster: stored.Cluster, Mark: stored.Mark}})
	}
}

// fetchBackup requests a backup from the node and returns the response body, which the caller must
// close.
func (a *api) fetchBackup(request backup.Request) (io.ReadCloser, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	d := newBackupDownload()
	answer, err := a.withoutTimeout().stream(d.ctx, http.MethodPost, backend.BackupPath+"?confirm=true", bytes.NewReader(body))
	if statusOf(err) == http.StatusNotFound {
		err = errors.New("the node runs an older release of dormouse that does not support backups")
	}
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	d.body = answer
	d.endOnSignal()
	return d, nil
}

// backupDownload reads the response body of a backup, without a limit on its length. Reading fails if
// the node stops sending, so that a scheduled backup does not hang. It also fails when the process
// receives a signal, so that no partial file is left behind.
type backupDownload struct {
	body    io.ReadCloser
	ctx     context.Context
	cancel  context.CancelCauseFunc
	silence *time.Timer
}

func newBackupDownload() *backupDownload {
	d := &backupDownload{body: http.NoBody}
	d.ctx, d.cancel = context.WithCancelCause(context.Background())
	d.silence = time.AfterFunc(backupIdleTimeout, func() { d.cancel(fmt.Errorf("the node sent no data for %v", backupIdleTimeout)) })
	return d
}

func (d *backupDownload) endOnSignal() {
	signalled, stop := signal.NotifyContext(d.ctx, os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(signalled, func() {
		d.cancel(context.Cause(signalled))
		stop()
	})
}

func (d *backupDownload) Read(p []byte) (int, error) {
	d.silence.Reset(backupIdleTimeout)
	n, err := d.body.Read(p)
	if errors.Is(err, context.Canceled) {
		err = context.Cause(d.ctx)
	}
	return n, err
}

func (d *backupDownload) Close() error {
	d.silence.Stop()
	defer d.cancel(nil)
	return d.body.Close()
}
