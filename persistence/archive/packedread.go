package archive

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/ids"
)

// findBackups checks that the location is a repository, and returns the backups that the location selects.
func (s *session) findBackups(ctx context.Context) ([]string, error) {
	l, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	if !l.marked && len(l.backups) > 0 {
		return nil, fmt.Errorf("%w: the object %s is missing; it holds no data, so create an empty object with that name", ErrIncomplete, markerName)
	}
	if !l.marked {
		return nil, fmt.Errorf("%w: the prefix has no object %s", ErrNoBackup, markerName)
	}
	if _, err := s.readMarker(ctx); err != nil {
		return nil, err
	}
	v := view{listing: l}
	if len(l.pending) > 0 {
		v, err = s.look(ctx)
		if err != nil {
			return nil, err
		}
	}
	return s.selectBackups(ctx, v)
}

// wholePending returns the pending backups of which all chunks are stored. Release 0.5.0 completed a backup only by
// deleting its flag, which the replication of a bucket does not copy by default.
func (s *session) wholePending(ctx context.Context, v view) (whole []string, err error) {
	if len(v.pending) == 0 {
		return nil, nil
	}
	complete, err := s.newest(ctx, v.backups)
	if err != nil {
		return nil, err
	}
	for _, name := range v.pending {
		m, err := s.readManifest(ctx, name)
		if err == nil {
			_, err = v.packsOf(m)
		}
		if unlessFault(err) != nil {
			return nil, err
		}
		if err == nil && cmp.Or(complete.Cluster, m.Cluster) == m.Cluster {
			whole = append(whole, name)
		}
	}
	return whole, nil
}

func (s *session) selectBackups(ctx context.Context, v view) ([]string, error) {
	whole, err := s.wholePending(ctx, v)
	if err != nil {
		return nil, err
	}
	names := listing{backups: v.backups, pending: whole}.manifests()
	switch {
	case len(names) == 0:
		return nil, fmt.Errorf("%w: no backup has been completed at this location", ErrIncomplete)
	case s.selected == "":
		return names, nil
	case !slices.Contains(names, s.selected):
		return nil, fmt.Errorf("there is no complete backup with this name; the newest is %s", names[len(names)-1])
	}
	return []string{s.selected}, nil
}

func (l packedLocation) Open(ctx context.Context) (b *Backup, err error) {
	s := l.newSession()
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if _, err := s.findBackups(ctx); err != nil {
		return nil, err
	}
	r, names, err := s.newReader(ctx)
	if err != nil {
		return nil, err
	}
	m, err := r.readNewest(ctx, names)
	if err != nil {
		return nil, err
	}
	packs, err := r.catalog.packsOf(m)
	if err == nil && s.lease != nil {
		err = s.lease.narrow(ctx, packs)
	}
	if err != nil {
		return nil, err
	}
	return &Backup{Manifest: m, packs: r, chunk: func(id ID) ([]byte, error) { return r.chunk(context.WithoutCancel(ctx), id) }}, nil
}

// readNewest returns the last of the named backups. It verifies a pending backup first.
func (r *packReader) readNewest(ctx context.Context, names []string) (*Manifest, error) {
	last := len(names) - 1
	m, err := r.readManifest(ctx, names[last])
	if err != nil {
		return nil, err
	}
	if slices.Contains(r.pending, names[last]) {
		r.observer.notice("The backup %s is not marked as complete, so all of its data is verified first.", names[last])
		c := &checker{session: r.session, intact: map[*pack]bool{}}
		err := c.verify(ctx, r, r.catalog, m)
		if err != nil {
			return nil, err
		}
	}
	return m, checkUnambiguous(m, names[:last], r.manifestReader(ctx))
}

// packReader reads chunks from packs.
type packReader struct {
	*session
	pending []string
	mu      sync.Mutex
	catalog *catalog
}

// newReader takes a lease if it can, and returns a reader and the backups that the location selects.
func (s *session) newReader(ctx context.Context) (r *packReader, backups []string, err error) {
	var denied error
	s.lease, denied = takeLease(ctx, s.store)
	v, err := s.look(ctx)
	if err != nil {
		return nil, nil, err
	}
	if denied != nil {
		s.observer.notice("This command cannot write to the location, so it cannot stop a concurrent backup with --keep " +
			"from deleting a backup that it is reading.")
	}
	backups, err = s.selectBackups(ctx, v)
	return &packReader{session: s, pending: v.pending, catalog: v.catalog}, backups, err
}

// current returns the reader's catalog. If that is the outdated catalog given, it first loads a new one.
func (r *packReader) current(ctx context.Context, outdated *catalog) (*catalog, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.catalog == outdated {
		v, err := r.look(ctx)
		if err != nil {
			return nil, err
		}
		r.catalog = v.catalog
	}
	return r.catalog, nil
}

// chunk returns any intact copy of a chunk. If a pack has disappeared, it looks for the pack into which pruning has
// moved the chunk.
func (r *packReader) chunk(ctx context.Context, id ID) ([]byte, error) {
	var outdated *catalog
	fault := missingPack(id)
	for range 3 {
		c, err := r.current(ctx, outdated)
		if err != nil {
			return nil, err
		}
		for at := range c.copies(id) {
			from, to := at.extent()
			data, err := r.readReplaceable(ctx, at.pack.name, from, to-from)
			if errors.Is(err, fs.ErrNotExist) {
				outdated = c
				continue
			}
			if isUnavailable(err) {
				fault = err
				continue
			}
			if packed := at.pack.cut(at.entry, data, from); err != nil || packed != nil {
				return packed, err
			}
			fault = damagedObject(at.pack.name)
		}
		if outdated != c {
			break
		}
	}
	return nil, fault
}

// Chunks are read ahead in windows. The chunks of a window that are close together in a pack share a request.
const (
	windowSize   = 2 << 20
	windowChunks = 512
	windowsAhead = 10
	maxSkipped   = 256 << 10 // the unwanted bytes that one request may include
)

type window struct {
	chunks  []*wantedChunk
	size    int64
	loading sync.WaitGroup
}

type wantedChunk struct {
	shard  ids.Shard
	id     ID
	at     place
	packed []byte // nil if reading ahead has not produced an intact copy
}

// each calls f with the verified stored form of each chunk of the shards, in order.
func (r *packReader) each(ctx context.Context, shards []Shard, f func(ids.Shard, ID, []byte) error) error {
	requests := newWorkers(ctx, 2*smallRequests)
	windows := make(chan *window, windowsAhead)
	go func() {
		defer close(windows)
		if err := r.readAhead(requests, shards, windows); err != nil {
			requests.cancel(err)
		}
	}()
	for w := range windows { // after a failure, this loop only drains the channel
		w.loading.Wait()
		for _, c := range w.chunks {
			err := context.Cause(requests.ctx)
			if err == nil && c.packed == nil {
				c.packed, err = r.chunk(requests.ctx, c.id)
			}
			if err == nil {
				err = f(c.shard, c.id, c.packed)
			}
			if err != nil {
				requests.cancel(err)
			}
		}
	}
	return requests.wait()
}

func (r *packReader) readAhead(requests *workers, shards []Shard, windows chan<- *window) error {
	w := new(window)
	send := func() error {
		err := r.load(requests, w)
		windows <- w
		w = new(window)
		return err
	}
	for shard, id := range (&Manifest{Shards: shards}).Chunks() {
		c, err := r.current(requests.ctx, nil)
		if err != nil {
			return err
		}
		at, found := c.find(id)
		if !found {
			return missingPack(id)
		}
		w.chunks = append(w.chunks, &wantedChunk{shard: shard, id: id, at: at})
		w.size += at.size()
		if w.size >= windowSize || len(w.chunks) == windowChunks {
			if err := send(); err != nil {
				return err
			}
		}
	}
	return send()
}

// load starts the requests for the chunks of a window.
func (r *packReader) load(requests *workers, w *window) error {
	rest := slices.SortedFunc(slices.Values(w.chunks), func(a, b *wantedChunk) int {
		return cmp.Or(strings.Compare(a.at.pack.name, b.at.pack.name), a.at.entry-b.at.entry)
	})
	for len(rest) > 0 {
		p := rest[0].at.pack
		n := 1
		skipped := int64(0)
		from, to := rest[0].at.extent()
		for ; n < len(rest) && rest[n].at.pack == p; n++ {
			begin, end := rest[n].at.extent()
			skipped += max(begin-to, 0)
			if skipped > maxSkipped {
				break
			}
			to = end
		}
		chunks := rest[:n]
		rest = rest[n:]
		w.loading.Add(1)
		err := requests.start(func(ctx context.Context) error {
			defer w.loading.Done()
			data, err := r.store.Get(ctx, p.name, from, to-from)
			for _, c := range chunks {
				c.packed = p.cut(c.at.entry, data, from)
				if skipped > 0 {
					c.packed = bytes.Clone(c.packed) // do not keep the unwanted bytes in memory
				}
			}
			return unlessFault(err) // another pack may have the chunks
		})
		if err != nil {
			w.loading.Done()
			return err
		}
	}
	return nil
}
