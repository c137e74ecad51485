package cli

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"dormouse/node/api"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/s3"
	"dormouse/persistence/archive"
)

// destination is a place that is about to receive a backup, with what the cluster remembers about it.
type destination struct {
	remembered backup.Destination // its ID is empty for standard output
	directory  string             // empty in S3 and for standard output
	mount      string             // the present mount point; empty in S3
	isEmptied  bool               // it holds none of the backups that the cluster has saved there
}

// recallDestination returns what the cluster remembers about a directory or an S3 prefix. The use is empty for backups,
// and otherwise keeps the memory of the place apart from that of its backups.
func (a *nodeAPI) recallDestination(use, place string) (d destination, err error) {
	identity := strings.TrimRight(place, "/")
	if !s3.IsAddress(place) {
		place, err = filepath.Abs(place)
		if err != nil {
			return d, err
		}
		machine, _ := os.ReadFile("/etc/machine-id") // a container usually has none
		identity = string(machine) + place
		d.directory = place
		d.mount = mountPoint(place)
	}
	body, err := a.do(http.MethodGet, fmt.Sprintf("%s%.16x", backup.DestinationPath, sha256.Sum256([]byte(use+identity))), nil)
	if err == nil {
		err = json.Unmarshal(body, &d.remembered)
	}
	return d, err
}

// noteDestination tells the cluster what a destination has received.
func (a *nodeAPI) noteDestination(d destination, name string) error {
	body, _ := json.Marshal(backup.Saved{Mount: d.mount, Backup: name}) // it consists of strings
	_, err := a.do(http.MethodPost, backup.DestinationPath+d.remembered.ID, body)
	return err
}

// isUnmounted reports whether the destination was last on a file system that is not mounted now.
func (d destination) isUnmounted() bool { return len(d.mount) < len(d.remembered.Mount) }

// examineDestination compares a directory or an S3 prefix, which holds the named backups, with the cluster's memory
// of it. It fails if the file system that received the earlier backups is not mounted.
func (r backupRun) examineDestination(place string, names []string) (destination, error) {
	d, err := r.node.recallDestination("", place)
	if err != nil || r.startsOver || len(d.remembered.Backups) == 0 {
		return d, err
	}
	d.isEmptied = !slices.ContainsFunc(names, func(name string) bool { return slices.Contains(d.remembered.Backups, name) })
	if d.isEmptied && d.isUnmounted() {
		return d, fmt.Errorf("the earlier backups went to the file system at %s, which is not mounted; mount it, or add --start-over "+
			"to use the file system at %s from now on", shown(d.remembered.Mount), shown(d.mount))
	}
	return d, nil
}

// mountPoint returns the highest directory of an absolute path that is on the same file system as the path's existing part.
func mountPoint(path string) (mount string) {
	var last syscall.Stat_t
	for ; ; path = filepath.Dir(path) {
		var info syscall.Stat_t
		err := syscall.Stat(path, &info)
		if err == nil && mount != "" && info.Dev != last.Dev {
			return mount
		}
		if err == nil {
			mount = path
			last = info
		}
		if path == filepath.Dir(path) {
			return mount
		}
	}
}

var errEmptied = errors.New("none of the backups that this cluster has saved to this destination is there any more. A share may not be " +
	"mounted, or the backups were moved or deleted. If this is the right place, run the command again with --start-over")

var errBesideData = errors.New("it is in a node's data directory, so it would be lost with that disk; choose another destination")

// confirm tells the cluster that a backup has been saved, and reports whether the cluster now counts it as its latest.
// It returns an error if the operator must not rely on the backup.
func (r backupRun) confirm(d destination, saved *archive.Manifest) (isCounted bool, err error) {
	const failure = "the backup was saved, but does not count as successful: %w"
	if d.isEmptied {
		return false, fmt.Errorf(failure, errEmptied)
	}
	if d.directory != "" && isInDataDirectory(d.directory) {
		return false, fmt.Errorf(failure, errBesideData)
	}
	copies, keyErr := r.checkKeyCopy(r.keyFile, saved)
	if keyErr != nil && r.keyFile != "" { // a key in the environment may be meant for a node
		return false, fmt.Errorf(failure, keyErr)
	}
	if d.remembered.ID != "" {
		err = r.node.noteDestination(d, saved.Name())
	}
	if err == nil {
		body, _ := json.Marshal(api.BackupReceipt{SealKeyCopies: copies, Mark: saved.Mark}) // it consists of strings and a number
		_, err = r.node.do(http.MethodPost, api.BackupSavedPath, body)
	}
	switch {
	case statusOf(err) == http.StatusConflict:
		return false, fmt.Errorf(failure, err)
	case err != nil:
		fmt.Fprintf(r.Err, "The backup was saved, but the cluster could not be notified, so dormouse doctor will not count it as the "+
			"latest backup: %v\n", err)
		return false, nil
	}
	return true, nil
}
