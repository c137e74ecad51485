package fleet

import (
	"context"
	"crypto/sha256"
	"maps"
	"runtime"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/parallel"
	"dormouse/node/service/credentials"
	"dormouse/node/service/devicekeys"
	"dormouse/node/service/searchindex"
)

// SearchKeys runs a query for the keys of the devices that match a search. It fails rather than leave out a shard.
func (f *Fleet) SearchKeys(ctx context.Context, s search.Search, q *devicekeys.Query) (devicekeys.Result, error) {
	all, err := f.searchAllShards(ctx, s, searchRequest{Keys: q})
	return all.Keys, err
}

// keyScan returns the scan of the devices that scanTable has matched among the given number.
func (l *searcher) keyScan(listed int) *devicekeys.Scan {
	return &devicekeys.Scan{
		Reader: l.reader(), Query: l.args.Keys, Search: &l.search, IsScoped: l.scope != nil, Now: l.now, Matched: l.matched, Listed: listed,
	}
}

// collectKeys runs the query for the devices that scanTable has matched in a shard.
func (l *searcher) collectKeys(shard ids.Shard) error {
	q := l.args.Keys
	result := &l.result.Keys
	if q.Limit > 0 && len(result.Devices) == q.Limit && l.env.Shards.OfObject(result.Devices[q.Limit-1].ID) < shard {
		return nil // the page is full
	}
	found, _, err := l.keyScan(l.tables[shard].Len()).Run(shard, devicekeys.LastBackupBegan(l.env))
	result.Add(found)
	result.KeepFirst(q.Limit)
	return err
}

// keyCountQuery has everything besides the stored records that a shard's count of keys depends on.
type keyCountQuery struct {
	tenant, words, terms string
	isScoped             bool
	backupBegan          int64             // Unix nanoseconds
	matched              [sha256.Size]byte // the digest of searcher.matched
}

// countsKeys reports whether the search has a query for keys that counts devices instead of listing them.
func (l *searcher) countsKeys() bool {
	q := l.args.Keys
	return q != nil && q.Limit == 0 && q.After == 0 && !q.IsForPlain
}

// countKeys runs such a query. It reads only the shards whose keys or matching devices have changed since the same query
// last counted them.
func (l *searcher) countKeys(ctx context.Context, cursors map[ids.Shard][]searchindex.ValueCursor) error {
	backupBegan := devicekeys.LastBackupBegan(l.env)
	shards := slices.Collect(maps.Keys(l.tables))
	var mu sync.Mutex // guards the searcher's changing fields
	return parallel.UntilError(ctx, min(runtime.GOMAXPROCS(0), maxScanners), shards, func(ctx context.Context, shard ids.Shard) error {
		table := l.tables[shard]
		scan := sync.OnceValue(func() *searcher {
			mu.Lock()
			defer mu.Unlock()
			l.matched = make([]ids.Object, 0, table.Len())
			l.scanTable(table, nil, cursors[shard])
			return new(*l)
		})
		digest := func() [sha256.Size]byte { return digestOfIDs(scan().matched) }
		query := keyCountQuery{
			tenant: l.whose.tenant, words: l.args.Words, terms: l.args.Keys.Terms, isScoped: l.scope != nil,
			backupBegan: backupBegan.UnixNano(),
		}
		if l.matchesOnlyTexts() {
			query.matched = l.scans.matches.Get(shard, table, scanQuery{tenant: query.tenant, words: query.words}, digest)
		} else {
			query.matched = digest()
		}
		status, err := l.keyCounts.Get(ctx, shard, query, func() (credentials.RotationStatus, searchindex.Inputs, error) {
			found, inputs, err := scan().keyScan(table.Len()).Run(shard, backupBegan)
			return found.Status, inputs, err
		})
		mu.Lock()
		defer mu.Unlock()
		l.result.Keys.Status.Add(status)
		return err
	})
}

func digestOfIDs(list []ids.Object) [sha256.Size]byte {
	encoded := make([]byte, 0, 8*len(list))
	for _, id := range list {
		encoded = id.Append(encoded)
	}
	return sha256.Sum256(encoded)
}
