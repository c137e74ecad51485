package seal

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"dormouse/codec/textfile"
	"dormouse/internal/util/durable"
)

// ErrExposed is wrapped by the error that ReadKeyFile returns when a key file's permissions give other users
// access.
var ErrExposed = errors.New("is accessible to other users")

// ReadKeyFile returns the text of a key file, without the byte-order mark that some editors add.
func ReadKeyFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	owner := os.Geteuid()
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		owner = int(stat.Uid)
	}
	if mode := info.Mode().Perm(); exposed(mode, owner, os.Geteuid()) {
		return nil, fmt.Errorf("%s %w (mode %04o); change its mode to 0600", path, ErrExposed, mode)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	text, err = textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	}
	return text, nil
}

// exposed reports whether a key file's permissions are too open. Normally only the owner may have
// access. As an exception, a file owned by root may be readable by its group when the process is
// unprivileged, because Kubernetes secrets and systemd credentials are provided that way.
func exposed(mode fs.FileMode, owner, process int) bool {
	if owner == 0 && process != 0 {
		return mode&0o037 != 0
	}
	return mode&0o077 != 0
}

// WriteKeyFile atomically replaces the file at path, and creates its directory if necessary. When WriteKeyFile
// returns, both the content and the directory entry are on disk.
func WriteKeyFile(path string, text []byte, mode fs.FileMode) error {
	dir := filepath.Dir(path)
	if err := makeDir(dir); err != nil {
		return err
	}
	draft, err := os.CreateTemp(dir, filepath.Base(path)+".*.new") // created with mode 0600
	if err != nil {
		return err
	}
	defer os.Remove(draft.Name())
	_, err = draft.Write(text)
	if err := errors.Join(err, draft.Chmod(mode), draft.Sync(), draft.Close()); err != nil {
		return err
	}
	if err := os.Rename(draft.Name(), path); err != nil {
		return err
	}
	return syncDir(dir)
}

// makeDir creates a directory and any missing parents, and syncs the parent of each new directory.
func makeDir(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return syncDir(parent)
}

// syncDir flushes a directory's entries to disk. It is a variable so that tests can observe which
// directories are synced, and in what order.
var syncDir = durable.SyncDir
