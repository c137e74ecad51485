package fleet

import (
	"runtime"
	"sync"

	"dormouse/node/service/searchindex"
)

// maxScanners limits the processors that one search uses.
const maxScanners = 4

// matchDevice reports whether l.device matches the search. In a loose search, it also sets l.rank.
func (l *searcher) matchDevice() bool {
	matches := l.search.Match(&l.device, l.args.Groups, l.now)
	if matches && l.loose != nil {
		l.rank, matches = l.loose.Rank(&l.device)
	}
	return matches
}

// needsOnlyTexts reports whether this is a loose search with only plain terms, as people type it into the search field.
func (l *searcher) needsOnlyTexts() bool {
	return l.loose != nil && len(l.search.Words) == 0 && !l.search.Sorted
}

// scanInParallel scans all tables for a search that needs only texts. It uses several processors, because it reads
// every text of every device while a person waits.
func (l *searcher) scanInParallel() {
	tables := make(chan *searchindex.Table, len(l.tables))
	for _, t := range l.tables {
		tables <- t
	}
	close(tables)
	var running sync.WaitGroup
	parts := make([]*searcher, min(runtime.GOMAXPROCS(0), maxScanners))
	for i := range parts {
		running.Go(func() {
			part := *l
			part.result = new(searchResult)
			part.loose = l.loose.Clone()
			for t := range tables {
				part.scanTable(t, nil, nil)
				runtime.Gosched() // the messages of devices go first
			}
			parts[i] = &part
		})
	}
	running.Wait()
	for _, part := range parts {
		l.result.Total += part.result.Total
		l.result.IDs = append(l.result.IDs, part.result.IDs...)
		l.addCandidates(part.candidates, part.more)
	}
}
