package telemetry

import (
	"context"
	"slices"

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

// gatherReports returns the first a.Limit events or alarms of all shards in list order, and their total if a.Count is
// set. If sources is not empty, it has the requested sources by shard.
//
// Each shard is first asked for a little more than its share of the page. Only a shard whose items end before the page
// does is asked again, for more items up to the end of the page so far. A page
// therefore reads about as many records as it returns.
func (s *Service) gatherReports(ctx context.Context, a reportArgs, sources map[ids.Shard][]ids.Object) (all []report, total int64, err error) {
	var candidates map[ids.Shard][]ids.Object
	if a.Alarms && len(sources) == 0 {
		candidates, err = s.CandidatesOf(ctx, a.Groups)
	}
	if err != nil {
		return nil, 0, err
	}
	next := map[ids.Shard]reportArgs{}
	for shard := range ids.Shard(s.Env.Shards) {
		if len(sources)+len(candidates) == 0 || sources[shard] != nil || candidates[shard] != nil {
			a.In = shard
			a.Devices = sources[shard]
			a.Candidates = candidates[shard]
			next[shard] = a
		}
	}
	page := make([]placedReport, 0, 2*a.Limit)
	seen := make(map[string]bool, a.Limit)
	order := func(x, y *placedReport) int { return compare(x.at, y.at, a.Revert) }
	for limit := a.Limit/len(next) + spareReports; len(next) > 0; limit *= 2 {
		limit = min(limit, a.Limit)
		parts, err := owner.AskLeaders(s.Options.Door, func(shard ids.Shard) (reports, error) {
			args, isAsked := next[shard]
			if !isAsked {
				return reports{}, nil
			}
			args.Limit = limit
			return findReports.Call(ctx, s, args)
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
		for shard, args := range next {
			items := parts[shard].Items
			if len(items) < limit || len(page) == a.Limit && compare(items[limit-1].position(), page[a.Limit-1].at, a.Revert) >= 0 {
				delete(next, shard)
				continue
			}
			args.Count = false
			args.After = items[limit-1].At
			args.Tie = items[limit-1].position().tie
			if len(page) == a.Limit {
				args.endAt(page[a.Limit-1].at.Time)
			}
			next[shard] = args
		}
	}
	all = slices.Grow(all, len(page))
	for i := range page {
		all = append(all, page[i].report)
	}
	return all, total, nil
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
