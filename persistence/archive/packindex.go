package archive

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
)

// An index is an object with copies of the tables of many packs. It saves one request for each pack. No backup
// depends on an index, so commands replace indexes without any coordination.
const (
	indexSuffix = ".index"
	indexSize   = 2 << 20
)

// tableCache holds the tables that a session has read or written.
type tableCache struct {
	mu      sync.Mutex
	byPack  map[string]table
	indexes map[string][]string // the packs in each index that has been read
	damaged []string            // indexes that were written completely, but have changed since
}

func (c *tableCache) put(pack string, t table) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byPack[pack] = t
}

func appendIndexEntry(index []byte, p *pack) []byte {
	return wire.AppendText(wire.AppendText(index, p.name), string(p.table))
}

func (c *tableCache) addIndex(name string, data []byte) {
	want := strings.TrimSuffix(name, indexSuffix)
	got := contentName(data)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.indexes[name] = nil
	if got != want {
		if _, size, _ := parseContentName(want); int64(len(data)) >= size { // an interrupted write leaves less
			c.damaged = append(c.damaged, name)
		}
		return
	}
	for fields := wire.NewFields(data); ; {
		pack := fields.Text()
		t := table(fields.Bytes())
		if t.len() == 0 || !t.valid() {
			return
		}
		c.byPack[pack] = t
		c.indexes[name] = append(c.indexes[name], pack)
	}
}

// loadTables sets the tables of packs, from the given indexes or else from the packs' headers.
func (s *session) loadTables(ctx context.Context, indexes []string, packs []*pack) error {
	unread := slices.DeleteFunc(slices.Clone(indexes), func(name string) bool {
		_, read := s.tables.indexes[name]
		return read
	})
	err := parallel.UntilError(ctx, smallRequests, unread, func(ctx context.Context, name string) error {
		data, err := s.readReplaceable(ctx, name, 0, 0)
		if err == nil {
			s.tables.addIndex(name, data)
		}
		return unlessFault(err)
	})
	if err != nil {
		return err
	}
	for _, p := range packs {
		if !p.bare {
			p.table = s.tables.byPack[p.name]
		}
	}
	unknown := selectPacks(packs, func(p *pack) bool { return p.table == nil && p.size > 0 })
	return parallel.UntilError(ctx, smallRequests, unknown, func(ctx context.Context, p *pack) error {
		data, err := s.readReplaceable(ctx, p.name, 0, min(p.size, maxHeaderSize))
		p.table = parseHeader(data)
		s.tables.put(p.name, p.table)
		return unlessFault(err)
	})
}

// updateIndexes writes the tables of the packs that no index covers. It also replaces each index that is less than
// half full of current tables, so that the indexes stay few and small.
func (s *session) updateIndexes(ctx context.Context, indexes []string, packs []*pack) error {
	uncovered := map[string]*pack{}
	for _, p := range packs {
		if p.table != nil && !p.bare {
			uncovered[p.name] = p
		}
	}
	replaced := map[string]bool{}
	for _, index := range indexes {
		useful := 0
		for _, name := range s.tables.indexes[index] {
			if p := uncovered[name]; p != nil {
				useful += len(name) + len(p.table)
			}
		}
		if useful < indexSize/2 && !s.appendOnly {
			replaced[index] = true
			continue
		}
		for _, name := range s.tables.indexes[index] {
			delete(uncovered, name)
		}
	}
	for names := slices.Sorted(maps.Keys(uncovered)); len(names) > 0; {
		var data []byte
		for ; len(names) > 0 && len(data) < indexSize; names = names[1:] {
			data = appendIndexEntry(data, uncovered[names[0]])
		}
		index := contentName(data) + indexSuffix
		delete(replaced, index)
		if err := s.store.Put(ctx, index, contentOf(data)); err != nil {
			return err
		}
	}
	return s.deleteAll(ctx, slices.Collect(maps.Keys(replaced)))
}

// countIndexed returns the number of entries in the indexes that have been read.
func (c *tableCache) countIndexed() (n int) {
	for _, packs := range c.indexes {
		n += len(packs)
	}
	return n
}
