package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/seal"
)

// Backup is a single backup that is open for reading, from a tar file, a backup directory or a Store.
type Backup struct {
	*Manifest
	file  *os.File // the tar file, or the locked marker of the directory
	chunk func(ID) ([]byte, error)
	packs *packReader // replaces file if the chunks are in packs
}

// List returns the paths of the backups at path, oldest first. For a backup directory these are its
// manifest files, and for a regular file the result is path itself. Without an error, the list is never
// empty.
func List(path string) ([]string, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.Mode().IsRegular():
		return []string{path}, nil
	case !info.IsDir():
		return nil, errors.New("a backup must be a file or a directory, not a pipe or a device")
	}
	if _, err := os.Stat(filepath.Join(path, markerName)); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: the directory has no file %s", ErrNoBackup, markerName)
	}
	list, err := manifestsIn(path)
	if err == nil && len(list) == 0 {
		err = fmt.Errorf("%w: no backup to this directory has finished yet", ErrIncomplete)
	}
	return list, err
}

// Open opens a tar file, a manifest in a directory, or the newest backup of a directory.
func Open(path string) (*Backup, error) {
	list, err := List(path)
	if err != nil {
		return nil, err
	}
	b := new(Backup)
	path = list[len(list)-1]
	if isManifest(filepath.Base(path)) {
		err = b.openManifest(path)
	} else {
		err = b.openTar(path)
	}
	if err == nil {
		err = checkUnambiguous(b.Manifest, list[:len(list)-1], readManifest)
	}
	if err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

func (b *Backup) openManifest(path string) (err error) {
	dir := filepath.Dir(path)
	if b.file, err = lockMarker(dir, false); err != nil {
		return err
	}
	b.chunk = func(id ID) ([]byte, error) { return readChunk(dir, id) }
	b.Manifest, err = readManifest(path)
	return err
}

func (b *Backup) openTar(path string) (err error) {
	if b.file, err = os.Open(path); err != nil {
		return err
	}
	return b.indexTar()
}

// indexTar reads the manifest of the open tar file, and records the offset of each chunk so that chunks
// can be read in any order.
func (b *Backup) indexTar() error {
	s, err := openStream(b.file)
	if err != nil {
		return err
	}
	type extent struct{ offset, size int64 }
	index := map[ID]extent{}
	b.chunk = func(id ID) ([]byte, error) {
		at, found := index[id]
		if !found {
			return nil, missing(id)
		}
		packed := make([]byte, at.size)
		_, err := b.file.ReadAt(packed, at.offset)
		return packed, explain(err)
	}
	b.Manifest, err = s.walk(func(id ID, size int64) error {
		offset, err := b.file.Seek(0, io.SeekCurrent) // a tar.Reader does not read ahead
		index[id] = extent{offset, size}
		return err
	})
	return err
}

// Close closes the backup's file and releases its lock.
func (b *Backup) Close() {
	if b.packs != nil {
		b.packs.Close()
		return
	}
	unlock(b.file)
}

func (b *Backup) sealed(id ID) ([]byte, error) {
	packed, err := b.chunk(id)
	if err != nil {
		return nil, err
	}
	return checkChunk(id, packed)
}

// Verify reads every chunk of the backup and checks its checksum. The argument good is the set of chunks that
// are already verified. Verify skips those and adds the ones that it checks, so that chunks shared by several
// backups are read only once.
func (b *Backup) Verify(good map[ID]bool) error {
	for _, id := range b.Chunks() {
		if good[id] {
			continue
		}
		if _, err := b.sealed(id); err != nil {
			return err
		}
		good[id] = true
	}
	return nil
}

// Records reads and decrypts a chunk, and returns its records. Errors about the chunk wrap
// ErrIncomplete, ErrDamaged or ErrKey.
func (b *Backup) Records(ring *seal.Ring, id ID) (*wire.Batch, error) {
	sealed, err := b.sealed(id)
	if err != nil {
		return nil, err
	}
	return unpack(ring, id, sealed)
}

// Each calls f with the records of each chunk of the given shards, in order. The shards can be any selection from
// b.Shards. Unlike Records, it reads ahead from a Store, with few and concurrent requests. f may retain the batch.
func (b *Backup) Each(ctx context.Context, ring *seal.Ring, shards []Shard, f func(ids.Shard, *wire.Batch) error) error {
	if b.packs != nil {
		return b.packs.each(ctx, shards, func(shard ids.Shard, id ID, packed []byte) error {
			records, err := unpack(ring, id, packed[:len(packed)-crc32.Size])
			if err != nil {
				return err
			}
			return f(shard, records)
		})
	}
	for shard, id := range (&Manifest{Shards: shards}).Chunks() {
		records, err := b.Records(ring, id)
		err = cmp.Or(err, context.Cause(ctx))
		if err == nil {
			err = f(shard, records)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
