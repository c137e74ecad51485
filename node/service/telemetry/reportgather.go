package telemetry

import (
	"context"
	"maps"
	"slices"
	"sort"

	"dormouse/codec/ids"
	"dormouse/node/core/owner"
)

// spareReports is the number of items that a shard is asked for beyond its share of a page, so that one round
// suffices for most shards.
const spareReports = 8

// placedReport is an event or alarm with its list position.
type placedReport struct {
	at position
	report
}

// reportShard is a shard that may have further items for a page.
type reportShard struct {
	args        reportArgs // of the next call; with the Limit 0, the shard is not asked in this round
	first, last position   // of the items in its latest response
}

// gatherReports returns the first a.Limit events or alarms of all shards in list order, and their total if a.Count is
// set. If sources is not empty, it has the requested sources by shard.
//
// Each shard is first asked for a little more than its share of the page. Only a shard whose items end before the page
// does is asked again, for more items up to the end of the page so far; see planRound. A page
// therefore reads about as many records as it returns.
func (s *Service) gatherReports(ctx context.Context, a reportArgs, sources map[ids.Shard][]ids.Object) (all []report, total int64, err error) {
	var candidates map[ids.Shard][]ids.Object
	if a.Alarms && len(sources) == 0 {
		candidates, err = s.CandidatesOf(ctx, a.Groups)
	}
	if err != nil {
		return nil, 0, err
	}
	next := map[ids.Shard]*reportShard{}
	for shard := range ids.Shard(s.Env.Shards) {
		if len(sources)+len(candidates) == 0 || sources[shard] != nil || candidates[shard] != nil {
			a.In = shard
			a.Devices = sources[shard]
			a.Candidates = candidates[shard]
			next[shard] = &reportShard{args: a}
		}
	}
	shareReports(slices.Collect(maps.Values(next)), a.Limit)
	page := make([]placedReport, 0, 2*a.Limit)
	seen := make(map[string]bool, a.Limit)
	order := func(x, y *placedReport) int { return compare(x.at, y.at, a.Revert) }
	for len(next) > 0 {
		parts, err := owner.AskLeaders(s.Options.Door, func(shard ids.Shard) (reports, error) {
			if next[shard] == nil || next[shard].args.Limit == 0 {
				return reports{}, nil
			}
			return findReports.Call(ctx, s, next[shard].args)
		})
		if err != nil {
			return nil, 0, err
		}
		for _, part := range parts {
			page = merge(page, part.placedOnce(seen), order)
			page = page[:min(len(page), a.Limit)]
			if a.Count {
				total += part.Total
			}
		}
		a.Count = false
		for shard, open := range next {
			hasMore := open.advance(parts[shard].Items)
			if hasMore && len(page) == a.Limit {
				end := page[a.Limit-1].at
				hasMore = compare(open.last, end, a.Revert) < 0
				open.args.endAt(end.Time)
			}
			if !hasMore {
				delete(next, shard)
			}
		}
		if len(next) > 0 {
			planRound(slices.Collect(maps.Values(next)), page, &a)
		}
	}
	all = slices.Grow(all, len(page))
	for i := range page {
		all = append(all, page[i].report)
	}
	return all, total, nil
}

// advance takes note of the shard's response in a round, and reports whether the shard may have further items.
func (s *reportShard) advance(items []report) bool {
	if s.args.Limit == 0 {
		return true
	}
	if len(items) < s.args.Limit {
		return false
	}
	last := &items[len(items)-1]
	s.first = items[0].position()
	s.last = last.position()
	s.args.After = last.At
	s.args.Tie = s.last.tie
	s.args.Count = false
	s.args.Limit = 0
	return true
}

// planRound decides which shards are asked next, and for how many items. The page is final up to the earliest position
// at which a shard has stopped. A shard whose latest items all come after that position waits, because the others may
// fill the page. That is the rule when many items have the same time, since these are ordered by shard.
func planRound(open []*reportShard, page []placedReport, a *reportArgs) {
	finalUpTo := slices.MinFunc(open, func(x, y *reportShard) int { return compare(x.last, y.last, a.Revert) }).last
	final := sort.Search(len(page), func(i int) bool { return compare(page[i].at, finalUpTo, a.Revert) > 0 })
	asked := slices.DeleteFunc(open, func(s *reportShard) bool { return compare(s.first, finalUpTo, a.Revert) > 0 })
	shareReports(asked, a.Limit-final)
}

// shareReports asks each shard for a little more than its share of the missing items.
func shareReports(shards []*reportShard, missing int) {
	for _, s := range shards {
		s.args.Limit = min(missing/len(shards)+spareReports, missing)
	}
}

// endAt excludes the times that come after ms in the list's order.
func (a *reportArgs) endAt(ms int64) {
	if a.Revert {
		a.From = max(a.From, ms)
	} else {
		a.To = min(a.To, ms+1)
	}
}

// placedOnce returns the items whose IDs are not in the set seen, and adds them to it. An alarm can come twice if it is
// raised again between two rounds.
func (r *reports) placedOnce(seen map[string]bool) []placedReport {
	all := make([]placedReport, 0, len(r.Items))
	for _, item := range r.Items {
		if !seen[item.ID] {
			all = append(all, placedReport{item.position(), item})
		}
		seen[item.ID] = true
	}
	return all
}
