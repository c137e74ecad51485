package fleet

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/service/searchindex"
)

// maxKeptRows limits the devices or groups of a page whose scans are kept.
const maxKeptRows = 256

// keptScans has the results of recent passes over the in-memory device tables. Many pages repeat the same search of all
// devices, for example for the names of attributes, and then scan only the tables that have changed.
type keptScans struct {
	pages   searchindex.TableMemo[scanQuery, *tableScan]
	matches searchindex.TableMemo[scanQuery, [sha256.Size]byte] // see keyCountQuery.matched
	details searchindex.TableMemo[whose, provision.Details]     // see usedDetails

	visitedRows atomic.Int64 // by all searches; tests count work with it
}

// scanQuery has everything besides the table that a kept scan depends on.
type scanQuery struct {
	tenant, words string
	limit         int
	groups        [sha256.Size]byte // see digestOfCountedGroups
}

// tableScan is what one table contributes to the first page of a search.
type tableScan struct {
	counts     searchResult
	candidates topPositions
	more       bool
}

// matchesOnlyTexts reports whether a table's texts alone decide which of its devices match.
func (l *searcher) matchesOnlyTexts() bool {
	return l.search.Needs()&^(1<<search.Free) == 0 && l.scope == nil && l.loose == nil && !l.search.IsStored && l.args.View == nil
}

// keptQuery returns the key under which the scans of the search are kept, or nil if they cannot be kept.
func (l *searcher) keptQuery() *scanQuery {
	a := l.args
	_, sortsByResource := l.sortResource()
	switch {
	case !l.matchesOnlyTexts(), a.Count, a.Traffic != nil, a.Keys != nil, a.WithIDs:
		return nil
	case a.After != nil, a.Limit > maxKeptRows, sortsByResource, l.search.Order.Ascending() == search.ByGroup:
		return nil
	case a.ByGroup && (len(a.Counted) == 0 || len(a.Counted) > maxKeptRows):
		return nil
	}
	q := &scanQuery{tenant: a.Tenant, words: a.Words, limit: a.Limit}
	if a.ByGroup {
		q.groups = a.digestOfCountedGroups()
	}
	return q
}

// digestOfCountedGroups identifies the groups that a request counts, and the structure of the tree below them.
func (a *searchRequest) digestOfCountedGroups() [sha256.Size]byte {
	var encoded []byte
	appendList := func(list []ids.Object) {
		encoded = binary.AppendUvarint(encoded, uint64(len(list)))
		for _, id := range list {
			encoded = id.Append(encoded)
		}
	}
	appendList(a.Counted)
	for _, id := range slices.Sorted(maps.Keys(a.Tree)) {
		encoded = id.Append(encoded)
		appendList(a.Tree[id].Parents)
	}
	return sha256.Sum256(encoded)
}

// scanOnce is like scanTable, but uses the result of an earlier scan of the same table if there is one.
func (l *searcher) scanOnce(shard ids.Shard, t *searchindex.Table, q scanQuery) {
	scan := l.scans.pages.Get(shard, t, q, func() *tableScan {
		scan := new(tableScan)
		part := *l
		part.result = &scan.counts
		part.candidates = nil
		part.more = false
		part.scanTable(t, nil, nil)
		for _, place := range part.candidates {
			place.Name = strings.Clone(place.Name)
			scan.candidates = append(scan.candidates, place)
		}
		scan.more = part.more
		if l.byGroup != nil {
			scan.counts.ByGroup = l.byGroup.Take(l.args.Counted)
		}
		return scan
	})
	l.result.merge(&scan.counts, l.ordering)
	l.addCandidates(scan.candidates, scan.more)
}

// addCandidates adds the candidates of a part of the search. The argument more says that the part has further matches.
func (l *searcher) addCandidates(candidates topPositions, more bool) {
	l.more = l.more || more
	for _, place := range candidates {
		dropped := l.candidates.insert(place, l.args.Limit+spareCandidates, l.ordering)
		l.more = l.more || dropped
	}
}
