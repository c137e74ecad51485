package archive

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"dormouse/internal/util/parallel"
)

const damageNotice = "Some data of the previous backup is missing or damaged. This backup fetches it again if the cluster " +
	"still has it. Use --verify afterwards to see whether older backups are affected."

// identity returns what a new backup is compared with. It leaves out the list of chunks, which can be very long.
func (m *Manifest) identity() *Manifest {
	return &Manifest{Time: m.Time, Cluster: m.Cluster, Mark: m.Mark}
}

// write writes the stored form of the manifest.
func (m *Manifest) write(to io.Writer) error {
	_, err := m.WriteTo(to)
	return err
}

// Retain implements Repository.
func (d *Directory) Retain(_ context.Context, keep int) (removed int, err error) {
	return d.Prune(keep)
}

// Add implements Repository.
func (d *Directory) Add(ctx context.Context, source Source) (r Received, err error) {
	changed := map[string]bool{d.path: true} // directories that must be synced
	touch := func(id ID) (path string) {
		path = filepath.Join(d.path, id.path())
		changed[filepath.Dir(path)] = true
		changed[filepath.Join(d.path, chunksName)] = true
		return path
	}
	leftovers, err := d.leftovers()
	if err != nil {
		return r, err
	}
	for _, id := range leftovers {
		touch(id)
	}
	before, err := d.newest()
	if err != nil {
		return r, err
	}
	have, err := d.intact(ctx, before, leftovers)
	if err != nil {
		return r, err
	}
	candidates := &Manifest{Shards: append(before.Shards, Shard{Chunks: leftovers})}
	before = before.identity()
	from, err := source(before, func(yield func(ID) bool) {
		for _, id := range candidates.Chunks() {
			if have.has(id) && !yield(id) {
				return
			}
		}
	})
	if err != nil {
		return r, err
	}
	defer from.Close()
	writes := newWorkers(ctx, largeRequests)
	r, err = Receiver{Has: have.has, Progress: d.observer.saving, Keep: func(id ID, packed []byte) error {
		have.add(id)
		path := touch(id)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		return writes.start(func(context.Context) error { return writeBytes(path, packed) })
	}}.Receive(from)
	writeErr := writes.wait()
	if err = cmp.Or(err, writeErr); err != nil {
		return r, err
	}
	if err := mayFollow(before, r.Manifest); err != nil {
		_, _ = d.Prune(0) // if this fails, the next successful backup deletes the rejected chunks
		return r, err
	}
	return r, d.commit(r.Manifest, changed)
}

// leftovers returns the stored chunks that belong to no readable manifest, such as those of an interrupted backup.
func (d *Directory) leftovers() (chunks []ID, err error) {
	list, err := manifestsIn(d.path)
	if err != nil {
		return nil, err
	}
	var listed IDSet
	for _, path := range list {
		if m, err := readManifest(path); err == nil {
			for _, id := range m.Chunks() {
				listed.Add(id)
			}
		}
	}
	err = fs.WalkDir(os.DirFS(d.path), chunksName, func(name string, _ fs.DirEntry, err error) error {
		if id, ok := chunkAt(name); ok && !listed.Has(id) {
			chunks = append(chunks, id)
		}
		return unlessMissing(err)
	})
	return chunks, err
}

// intact returns those chunks of backup m, and those leftovers, that exist and have a valid checksum. The next backup
// fetches all other chunks again, so it does not inherit any damage.
func (d *Directory) intact(ctx context.Context, m *Manifest, leftovers []ID) (*sharedSet, error) {
	batches := slices.Collect(slices.Chunk(leftovers, 1000))
	total := len(leftovers)
	for _, shard := range m.Shards {
		batches = append(batches, shard.Chunks)
		total += len(shard.Chunks)
	}
	have := new(sharedSet)
	var mu sync.Mutex
	var count, size int64
	err := parallel.UntilError(ctx, largeRequests, batches, func(ctx context.Context, batch []ID) error {
		for i := 0; i < len(batch) && ctx.Err() == nil; i++ {
			packed, err := readChunk(d.path, batch[i])
			if err == nil {
				_, err = checkChunk(batch[i], packed)
			}
			if err == nil {
				have.add(batch[i])
			}
			mu.Lock()
			count++
			size += int64(len(packed))
			d.observer.progress(Checking, size, size+size/count*(int64(total)-count))
			mu.Unlock()
		}
		return nil
	})
	for _, id := range m.Chunks() {
		if err == nil && !have.has(id) {
			d.observer.notice(damageNotice)
			break
		}
	}
	return have, err
}

// sharedSet is an IDSet for concurrent use.
type sharedSet struct {
	mu  sync.Mutex
	set IDSet
}

func (s *sharedSet) add(id ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.set.Add(id)
}

func (s *sharedSet) has(id ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.set.Has(id)
}
