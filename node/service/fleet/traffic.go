package fleet

import (
	"context"
	"errors"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/traffic"
)

// RankTraffic implements traffic.Source. It fails rather than leave out a shard, which could hold the worst devices.
func (f *Fleet) RankTraffic(ctx context.Context, s search.Search, q traffic.Query) (traffic.Ranking, error) {
	q.Month = f.env.TrafficMonth(time.Now())
	if q.IsLastMonth {
		q.Month--
	}
	all, err := f.searchAllShards(ctx, s.Unsorted(), searchRequest{Traffic: &q})
	ranking := traffic.Ranking{Month: q.Month.String(), Count: all.Total, Devices: []traffic.Device{}}
	for _, c := range q.Best(all.Traffic) {
		ranking.Devices = append(ranking.Devices, traffic.Device{
			ID: c.ID.String(), Name: c.Name, Endpoint: c.Endpoint, Traffic: traffic.Describe(c.Counts, q.Month),
		})
	}
	return ranking, err
}

// searchAllShards is searchCluster, but waits for the tables that are being built, and fails if a shard is missing.
func (f *Fleet) searchAllShards(ctx context.Context, s search.Search, request searchRequest) (searchResult, error) {
	for {
		all, gaps, err := f.searchCluster(ctx, s, request)
		switch {
		case err != nil || gaps.None():
			return all, err
		case len(gaps.Missing) > 0:
			return all, api.Refuse(api.ErrBusy, "The result would be incomplete. %s", gaps.Missing[0].Reason)
		}
		hasWaited := timing.Sleep(ctx, tableWait)
		if !hasWaited {
			return all, ctx.Err()
		}
	}
}

// rankTraffic reads the contact records of the devices that scanTable has matched in a shard, and keeps the best.
func (l *searcher) rankTraffic(shard ids.Shard) error {
	q := l.args.Traffic
	matched := l.matched
	best := l.result.Traffic
	if len(matched) == 0 {
		return nil
	}
	if q.By == traffic.ByID && len(best) == q.Limit && best[q.Limit-1].ID < matched[0] {
		return nil // the page is full
	}
	scoreOf := q.Scorer()
	added := 0
	var contact endpoint.Contact
	var malformed error
	err := l.state.Scan(shard, wire.ClassContact, wire.EndpointKey(matched[0].Endpoint()), nil, false, func(key, record []byte) bool {
		id, _ := ids.ParseEndpoint(key) // every key of this class is an ID
		for len(matched) > 0 && matched[0] < id.Object() {
			matched = matched[1:]
		}
		if len(matched) == 0 || matched[0] != id.Object() {
			return len(matched) > 0
		}
		malformed = contact.Parse(record)
		counts := contact.Traffic.In(q.Month)
		best = q.Add(best, traffic.Candidate{ID: id.Object(), Score: scoreOf(counts), Counts: counts})
		added++
		return malformed == nil && (q.By != traffic.ByID || added < q.Limit)
	})
	l.result.Traffic = best
	return errors.Join(err, malformed)
}

// nameRankedDevices adds the names to the result of rankTraffic.
func (l *searcher) nameRankedDevices() error {
	for i := range l.result.Traffic {
		c := &l.result.Traffic[i]
		l.cursor = searchindex.Cursor{Table: l.tables[l.env.Shards.OfObject(c.ID)]}
		entry := l.cursor.Find(c.ID)
		c.Name = strings.Clone(entry.Name())
		c.Endpoint = strings.Clone(entry.Endpoint())
		if entry.Knows("name") {
			continue
		}
		r, found, err := l.records(c.ID.Endpoint()) // the table has truncated its texts
		if err != nil {
			return err
		}
		if found {
			c.Endpoint = r.Record.Name
		}
	}
	return nil
}
