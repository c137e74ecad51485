package archive

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// OpenStream opens a backup that arrives as a tar stream, for example through a pipe. Because the
// manifest is at the end, the stream is first copied to a temporary file in dir. That file is unlinked
// immediately, so it disappears on Close or when the process exits.
func OpenStream(r io.Reader, dir string) (*Backup, error) {
	file, err := os.CreateTemp(dir, ".backup")
	if err == nil {
		err = os.Remove(file.Name())
		if err == nil {
			_, err = io.Copy(file, r)
		}
		if err == nil {
			_, err = file.Seek(0, io.SeekStart)
		}
		if err != nil {
			err = errors.Join(err, file.Close())
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot copy the backup into %s: %w", dir, err)
	}
	b := &Backup{file: file}
	if err := b.indexTar(); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}
