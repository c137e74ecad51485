package cli

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/backup"
	"dormouse/persistence/archive"
)

const backupUsage = `Usage:
  dormouse backup FILE               save a full backup; - is standard output
  dormouse backup DIR/ [--keep N]    add a backup to a directory, fetching what changed
  dormouse backup --list FILE|DIR    list the backups
  dormouse backup --verify FILE|DIR  list them, and compare all checksums

Any node makes a backup of the whole cluster while it serves. The backup has everything
that was acknowledged before it began. It is encrypted under the cluster's seal key and
does not contain that key: keep a copy in another place. A name is a directory if it
exists as one or ends with a slash. The permission backup:create is needed.

  --keep N    afterwards remove all but the newest N backups of the directory
  --list      needs no node and no key
  --verify    needs no node and no key; ends with status 1 if a backup is damaged
` + apiUsage

// Backup runs `dormouse backup` with the arguments behind it.
func Backup(args []string, system System) int {
	return system.status("backup", backupUsage, system.backup(args))
}

func (s System) backup(args []string) error {
	flags := flag.NewFlagSet("backup", flag.ContinueOnError)
	keep, list, verify := flags.Int("keep", 0, ""), flags.Bool("list", false, ""), flags.Bool("verify", false, "")
	open := s.apiFlags(flags)
	path, err := backupArgument(flags, args)
	switch {
	case err != nil:
		return err
	case *keep < 0:
		return wrong("--keep takes a number from 1, or 0 to keep all")
	case *keep > 0 && (*list || *verify || !namesDirectory(path)):
		return wrong("--keep is for a new backup in a directory; end its name with a slash")
	case *list || *verify:
		return s.listBackups(path, *verify)
	}
	node, err := open()
	if err != nil {
		return err
	}
	if namesDirectory(path) {
		return s.backupToDirectory(node, path, *keep)
	}
	return s.backupToFile(node, path)
}

// backupArgument parses the flags, and returns the one file or directory.
func backupArgument(flags *flag.FlagSet, args []string) (string, error) {
	arguments, err := parse(flags, args)
	if err != nil {
		return "", err
	}
	if len(arguments) != 1 || arguments[0] == "" {
		return "", wrong("name one file or directory")
	}
	return arguments[0], nil
}

func namesDirectory(path string) bool {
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
	s.tellSaved(node, saved, path)
	return nil
}

func (s System) backupToOutput(node *api) (archive.Received, error) {
	out, terminal := s.fileOutput()
	if terminal {
		return archive.Received{}, errors.New("it is a terminal: redirect it to a file or a pipe")
	}
	from, err := node.fetchBackup(backup.Request{})
	if err != nil {
		return archive.Received{}, err
	}
	defer from.Close()
	return archive.Copy(out, from)
}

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
	s.tellSaved(node, saved, "the directory "+path)
	removed, err := dir.Prune(keep)
	if err != nil {
		return fmt.Errorf("the new backup is good, but tidying up the older ones failed: %w", err)
	}
	if removed > 0 {
		fmt.Fprintf(s.Err, "Older backups removed: %d.\n", removed)
	}
	return nil
}

// tellSaved tells the person, and the cluster, which only now counts the backup as its last.
func (s System) tellSaved(node *api, saved archive.Received, to string) {
	fmt.Fprintf(s.Err, "Saved %s to %s; %s written.\n", describeBackup(saved.Manifest), to, backupSize(saved.Bytes))
	fmt.Fprintf(s.Err, "A restore needs the seal key (fingerprint %s), which is not in the backup.\n", strings.Join(saved.Keys, ", "))
	// Earlier releases answer 404, and count the backup by their audit.
	if _, err := node.do(http.MethodPost, backend.BackupSavedPath, nil); err != nil && statusOf(err) != http.StatusNotFound {
		fmt.Fprintf(s.Err, "The backup is good, but dormouse doctor will not know of it: %v\n", err)
	}
}

func describeBackup(m *archive.Manifest) string {
	devices, bytes := m.Totals()
	return fmt.Sprintf("the backup of %s (devices: %d, data: %s)", m.Time.Format(time.RFC3339), devices, backupSize(bytes))
}

func backupSize(bytes int64) string {
	size, unit := float64(bytes)/1000, 0
	for ; size >= 1000; unit++ {
		size /= 1000
	}
	return fmt.Sprintf("%.1f %cB", size, "kMGTPE"[unit])
}

// listBackups goes on behind a damaged backup, so that the operator sees which ones are good.
func (s System) listBackups(path string, verify bool) error {
	paths, err := archive.List(path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	table := columns{out: s.Out}
	faults := []error{table.row("TIME", "DEVICES", "DATA", "SHARDS", "SEAL KEY", "BACKUP")}
	good := map[archive.ID]bool{}
	for _, path := range paths {
		b, err := archive.Open(path)
		if err == nil {
			if verify {
				err = b.Verify(good)
			}
			b.Close()
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", path, err))
			continue
		}
		devices, bytes := b.Totals()
		faults = append(faults, table.row(b.Time.Format(time.RFC3339), fmt.Sprint(devices), backupSize(bytes),
			fmt.Sprint(b.DeviceShards()), shown(strings.Join(b.Keys, ",")), path))
	}
	if err = table.end(errors.Join(faults...)); err == nil && verify {
		fmt.Fprintln(s.Err, "All checksums are right.")
	}
	return err
}

// backupSilence is how long a node may send nothing. One that works sends every 10 s.
const backupSilence = 3 * time.Minute

// fetchBackupAfter has the node refuse if its data does not include the stored backup.
func (a *api) fetchBackupAfter(stored *archive.Manifest) archive.Fetch {
	return func(have []archive.ID) (io.ReadCloser, error) {
		return a.fetchBackup(backup.Request{Have: have[:min(len(have), backup.MaxHave)], Follows: backup.Stored{Cluster: stored.Cluster, Mark: stored.Mark}})
	}
}

func (a *api) fetchBackup(request backup.Request) (io.ReadCloser, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	d := newBackupDownload()
	long := *a
	long.http.Timeout = 0
	response, err := long.sendWithin(d.ctx, http.MethodPost, backend.BackupPath+"?confirm=true", body)
	if err != nil {
		return nil, errors.Join(err, d.Close())
	}
	d.body = response.Body
	d.endOnSignal()
	switch {
	case response.StatusCode == http.StatusNotFound:
		err = errors.New("the node runs a release without backups")
	case response.StatusCode >= http.StatusMultipleChoices:
		text, _ := io.ReadAll(io.LimitReader(d, platform.MaxBody)) // the status says enough
		err = a.refused(response, text)
	default:
		return d, nil
	}
	return nil, errors.Join(err, d.Close())
}

// backupDownload is a body of any length. It fails when the node falls silent, so that a
// scheduled backup does not hang, and at a signal, so that no partial file is left.
type backupDownload struct {
	body    io.ReadCloser
	ctx     context.Context
	cancel  context.CancelCauseFunc
	silence *time.Timer
}

func newBackupDownload() *backupDownload {
	d := &backupDownload{body: http.NoBody}
	d.ctx, d.cancel = context.WithCancelCause(context.Background())
	d.silence = time.AfterFunc(backupSilence, func() { d.cancel(fmt.Errorf("the node sent nothing for %v", backupSilence)) })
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
	d.silence.Reset(backupSilence)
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
