package fleet

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/binaries"
)

// checkCommandFiles checks the files that a command would write to a device. It returns
// api.ErrUnprocessable if the tenant has no such file, or if a file is larger than command.MaxFile.
func (f *Fleet) checkCommandFiles(n platform.NewOperation) error {
	if !strings.Contains(n.Text, "binary:") {
		return nil
	}
	lines, err := command.Parse(n.Text)
	if err != nil {
		return nil // the endpoint reports the syntax error
	}
	for _, line := range lines {
		if line.File == "" {
			continue
		}
		_, b, err := f.openCommandFile(line.File)
		switch {
		case errors.Is(err, endpoint.ErrNoFile):
			return api.Refuse(api.ErrUnprocessable, "Line %d: there is no file with ID %s.", line.Number, line.File)
		case err != nil:
			return err
		case b.Length > command.MaxFile:
			return api.Refuse(api.ErrUnprocessable, "Line %d: the file %s has %d bytes, but a command can write at most %d.", line.Number, line.File, b.Length, command.MaxFile)
		}
	}
	return nil
}

// openCommandFile returns the tenant's file with this ID, or endpoint.ErrNoFile.
func (f *Fleet) openCommandFile(file string) (ids.Object, *binaries.Bytes, error) {
	o, err := ids.ParseObject(file)
	if err != nil {
		return 0, nil, endpoint.ErrNoFile
	}
	b, found, err := f.Bytes(o)
	if err == nil && !found {
		err = endpoint.ErrNoFile
	}
	return o, b, err
}

// Bring loads a file that a command is to write to a device. It reads the file in the background, and posts
// the content or the error to the device's endpoint. It implements endpoint.Env.Files.
func (f *Fleet) Bring(r endpoint.FileRequest) {
	go func() {
		ev := &endpoint.File{Operation: r.Operation, Name: r.File}
		ev.Bytes, ev.Err = f.In(r.Tenant).readCommandFile(r.File)
		for range postFileTries {
			at, led := f.door.Led(f.env.Shards.Of(r.Endpoint))
			if !led || !errors.Is(at.Post(r.Endpoint, ev), endpoint.ErrBusy) {
				return // delivered, or the new leader will ask for the file itself
			}
			time.Sleep(postFilePause)
		}
	}()
}

// postFileTries and postFilePause are the maximum number of attempts, and the pause between them, with which
// [Fleet.Bring] passes a file to a busy endpoint. If all attempts fail, the endpoint requests the file again.
const (
	postFileTries = 5
	postFilePause = time.Second
)

// readCommandFile returns the whole content of the file with this ID, from the cache if possible.
func (f *Fleet) readCommandFile(name string) ([]byte, error) {
	o, b, err := f.openCommandFile(name)
	switch {
	case err != nil:
		return nil, err
	case b.Length > command.MaxFile: // the file has grown since the command was checked
		return nil, endpoint.ErrNoFile
	}
	return f.files.getOrLoad(fileKey{o, uint64(b.Upload)}, func() ([]byte, error) {
		out := make([]byte, b.Length)
		if n, err := b.ReadAt(out, 0); err != nil && !(errors.Is(err, io.EOF) && n == len(out)) {
			return nil, err
		}
		return out, nil
	})
}

type fileKey struct {
	object ids.Object
	upload uint64
}

// fileCache caches the files that commands have recently written to devices, because many devices often
// receive the same file at once. It loads one file at a time, so that memory does not fill with copies.
type fileCache struct {
	mu      sync.Mutex // guards entries; also held while a file is loaded
	entries []cachedFile
}

type cachedFile struct {
	key   fileKey
	bytes []byte
	used  time.Time
}

// Limits of a fileCache.
const (
	maxCachedFiles = 4
	cachedFileAge  = time.Minute
)

// getOrLoad returns the content of a cached file. On a cache miss it calls load and caches the result,
// evicting the oldest entry if the cache is full.
func (w *fileCache) getOrLoad(key fileKey, load func() ([]byte, error)) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if i := slices.IndexFunc(w.entries, func(f cachedFile) bool { return f.key == key }); i >= 0 {
		w.entries[i].used = now
		return w.entries[i].bytes, nil
	}
	b, err := load()
	if err != nil {
		return nil, err
	}
	if len(w.entries) == maxCachedFiles {
		w.entries = slices.Delete(w.entries, 0, 1)
	}
	w.entries = append(w.entries, cachedFile{key, b, now})
	if len(w.entries) == 1 { // otherwise expire is scheduled already
		time.AfterFunc(cachedFileAge, w.expire)
	}
	return b, nil
}

// expire drops the files that nobody has read for cachedFileAge. It schedules itself again while
// any remain.
func (w *fileCache) expire() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.entries = slices.DeleteFunc(w.entries, func(f cachedFile) bool { return time.Since(f.used) >= cachedFileAge })
	if len(w.entries) > 0 {
		time.AfterFunc(cachedFileAge, w.expire)
	}
}
