// Package keyfile reads and writes the small files that hold keys and certificates. A file
// that was written survives a power cut, and a key that other users can read is refused.
package keyfile

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ErrExposed is wrapped where the mode of a key file is too wide.
var ErrExposed = errors.New("may be read by others")

// Read returns the text of a key file, without the byte-order mark that some editors add.
func Read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	owner := os.Geteuid()
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		owner = int(stat.Uid)
	}
	if mode := info.Mode().Perm(); exposed(mode, owner, os.Geteuid()) {
		return nil, fmt.Errorf("%s %w (mode %04o): make it 0600", path, ErrExposed, mode)
	}
	text, err := os.ReadFile(path)
	return bytes.TrimPrefix(text, []byte("\ufeff")), err
}

// exposed allows access for the owner alone. But root may hand a key to an unprivileged
// process through its group: Kubernetes mounts secrets so, and systemd its credentials.
func exposed(mode fs.FileMode, owner, process int) bool {
	if owner == 0 && process != 0 {
		return mode&0o037 != 0
	}
	return mode&0o077 != 0
}

// Write replaces a file at once, and makes its directory if there is none. When it returns,
// the content and the name are on disk.
func Write(path string, text []byte, mode fs.FileMode) error {
	dir := filepath.Dir(path)
	if err := makeDir(dir); err != nil {
		return err
	}
	draft, err := os.CreateTemp(dir, filepath.Base(path)+".*.new") // with the mode 0600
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

// makeDir makes a directory and its parents, and syncs each new name.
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

// syncDir is a variable so that a test can see what is synced, and when.
var syncDir = func(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
