// Package durable writes files and directory entries so that they survive a power failure.
package durable

import (
	"errors"
	"os"
)

// SyncDir flushes the entries of a directory to the disk.
func SyncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// CreatePrivate creates and flushes a file that only its owner can read. It fails if the file exists.
func CreatePrivate(path string, content []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}
