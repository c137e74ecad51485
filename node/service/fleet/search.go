package fleet

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/errortext"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/geo"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

const (
	// tableWait is how long a device search waits for a shard's in-memory device table that is still being
	// built. After that, the search returns a partial result.
	tableWait = 150 * time.Millisecond
	// sortedWait is a longer time than [tableWait] for which some device searches wait for in-memory tables
	// that are still being built. It applies where a partial result would mislead: to pages after the first,
	// to loose searches, to filters on resource values, and to sort orders for which [isBasicOrder] is false.
	sortedWait = 600 * time.Millisecond
	// remoteSearchTimeout is the time allowed for another node to complete its part of a search.
	remoteSearchTimeout = 3 * time.Second
)

// Find implements api.Search. It returns one page of the matching devices of all nodes.
func (f *Fleet) Find(ctx context.Context, s search.Search, p api.Page) (api.Found, error) {
	return f.find(ctx, nil, s, p)
}

// FindInShard is like Find, but searches only the devices of one shard, whichever node leads it.
func (f *Fleet) FindInShard(ctx context.Context, shard ids.Shard, s search.Search, p api.Page) (api.Found, error) {
	return f.find(ctx, []ids.Shard{shard}, s, p)
}

// find returns one page of the devices in the given shards that match the search. If shards is nil, it
// searches all shards.
func (f *Fleet) find(ctx context.Context, shards []ids.Shard, s search.Search, p api.Page) (api.Found, error) {
	found := api.Found{Devices: []api.FoundDevice{}, Unknown: s.Unknown}
	if err := f.checkSearch(&s); err != nil {
		return found, err
	}
	if s.OnDoubt == search.OnlyUnknown && f.env.FormatLevel() < format.Ninth { // no action spares a device yet
		found.Count.Exact = true
		return found, nil
	}
	after, err := parseSearchCursor(p.Cursor, &s)
	if err != nil {
		return found, err
	}
	request := searchRequest{Shards: shards, Limit: p.Size, After: after, WithGroups: s.WithGroups, NamesOnly: s.NamesOnly}
	request.WithAttributes = s.WithAttributes
	request.Loose = s.Loose
	for _, path := range shownResources(&s) {
		request.Values = append(request.Values, path.String())
		found.Resources = append(found.Resources, describeResource(f.env.ModelOf(f.whose.tenant), path))
	}
	part, gaps, err := f.searchCluster(ctx, s, request)
	if err != nil {
		return found, err
	}
	if s.Mode == search.Act {
		found.NamedGroups = part.tree.namedBy(&s)
	}
	found.Unknown = slices.Concat(f.unknownTerms(ctx, &s), groups.Tree(part.tree).Ambiguities(&s))
	found.Gaps = gaps
	found.AsOf = apiTime(part.AsOf)
	found.Count = api.FoundCount{Total: part.Total, Exact: gaps.None()}
	found.Unread = part.Unread
	if part.Upto != nil {
		found.Cursor = encodeSearchCursor(*part.Upto, &s)
	}
	sortAsShown(part.Devices, searchindex.NewOrdering(&s))
	for _, d := range part.Devices {
		found.Devices = append(found.Devices, d.Device)
	}
	if after == nil && s.MaySpare() {
		err = f.addSpared(ctx, shards, s, &found)
	}
	return found, err
}

// namedSpared is the number of spared devices that the result of a search names.
const namedSpared = 20

// addSpared adds the devices that the search of an action has left out to the first page of its result.
func (f *Fleet) addSpared(ctx context.Context, shards []ids.Shard, s search.Search, found *api.Found) error {
	only := search.Search{Words: s.Words, Order: search.Name, Mode: s.Mode, Bound: s.Bound, Evaluation: s.Evaluation, NamesOnly: true}
	only.OnDoubt = search.OnlyUnknown
	spared, err := f.find(ctx, shards, only, api.Page{Size: namedSpared})
	found.Spared = spared.Count.Total
	for _, d := range spared.Devices {
		found.SparedEndpoints = append(found.SparedEndpoints, d.Endpoint)
	}
	return err
}

// Census implements api.Search. It counts the matching devices by the value of each attribute, such
// as state or firmware. The result is cached only if it covers all shards.
func (f *Fleet) Census(ctx context.Context, s search.Search) (api.Census, error) {
	s = s.Unsorted()
	key := f.whose.tenant + " " + f.scope.CacheKey() + " " + s.String()
	unknown := f.unknownTerms(ctx, &s)
	if cached, found := f.censuses.Get(key); found {
		cached.Unknown = unknown
		return cached, nil
	}
	all := api.Census{By: map[string]map[string]int64{}, Unknown: unknown}
	part, gaps, err := f.searchCluster(ctx, s, searchRequest{Count: true})
	if err != nil {
		return all, err
	}
	all.Gaps = gaps
	all.AsOf = apiTime(part.AsOf)
	all.Total = part.Total
	for word, values := range part.Census {
		if n := values[""]; n > 0 {
			if all.Others == nil {
				all.Others = map[string]int64{}
			}
			all.Others[word] = n
		}
		delete(values, "")
		all.By[word] = values
	}
	if gaps.None() {
		f.censuses.Put(key, all, all.Total)
	}
	return all, nil
}

// unknownTerms returns the invalid terms of a search, and those of its doubtful terms whose text no device has.
func (f *Fleet) unknownTerms(ctx context.Context, s *search.Search) []search.Unknown {
	return slices.Concat(s.Unknown, slices.DeleteFunc(slices.Clone(s.Doubtful), func(u search.Unknown) bool {
		alone, _ := search.Parse(strings.TrimPrefix(u.Word, "-")) // it is part of a valid filter
		alone.Loose = s.Loose
		found, gaps, err := f.searchOnce(ctx, alone, searchRequest{Loose: s.Loose})
		return err != nil || !gaps.None() || found.Total > 0
	}))
}

// searchCluster is searchOnce, except that it repeats the first page of a search that needs current statuses until each
// responding node has read them. The later pages then use statuses that are at least as new.
func (f *Fleet) searchCluster(ctx context.Context, s search.Search, request searchRequest) (searchResult, api.Gaps, error) {
	if !s.Current || !s.Needs().HasStatus() || request.After != nil {
		return f.searchOnce(ctx, s, request)
	}
	began := time.Now()
	for {
		request.MaxAge = new(time.Since(began)) // a duration does not depend on the other nodes' clocks
		all, gaps, err := f.searchOnce(ctx, s, request)
		if err != nil || gaps.Counting == 0 {
			return all, gaps, err
		}
		hasWaited := timing.Sleep(ctx, tableWait)
		if !hasWaited {
			return all, gaps, ctx.Err()
		}
	}
}

// searchOnce runs a device search on the leaders of request.Shards, or of all shards if that is nil, and
// merges the results. It retries once for shards whose leader has changed or did not respond. The result gaps
// lists the shards that are still missing after that, and counts the shards whose in-memory device tables are
// not ready.
func (f *Fleet) searchOnce(ctx context.Context, s search.Search, request searchRequest) (all searchResult, gaps api.Gaps, err error) {
	if f.roster == nil {
		return all, gaps, errors.New("the device search index is not available")
	}
	if err := search.CheckLevel(s.String(), f.env.FormatLevel()); err != nil {
		return all, gaps, err
	}
	if err := f.checkValueWords(&s); err != nil {
		return all, gaps, err
	}
	if f.scope != nil && slices.ContainsFunc(s.Words, func(w search.Word) bool { return w.Key == search.Line }) {
		return all, gaps, api.Refuse(api.ErrForbidden, "A user who is limited to device groups cannot use the filter key line, "+
			"because it can name devices outside those groups. Use endpoint instead.")
	}
	request.Tenant, request.Words, request.Wait = f.whose.tenant, s.String(), tableWait
	request.Scope = f.scope.Groups()
	if f.env.FormatLevel() >= format.Ninth {
		request.Evaluation = s.Evaluation
	}
	if !isBasicOrder(s.Order) || request.After != nil || request.Traffic != nil || request.Keys != nil || s.Loose ||
		s.Needs().Has(search.LastValue) || s.Needs().Has(search.Signal) {
		request.Wait = sortedWait
	}
	request.WithGroups = request.WithGroups || s.Order.Ascending() == search.ByGroup
	if request.Summary {
		request.Tree = f.tryLoadGroupTree(ctx)
	} else if request.ByGroup { // the caller has set the tree
		all.ByGroup = groups.Counts{}
	} else if request.Groups == nil {
		needsTree := request.Count || request.WithGroups
		request.Groups, all.tree, err = f.resolveGroups(ctx, &s, needsTree)
		if needsTree {
			request.Tree = all.tree
		}
	}
	if err != nil {
		return all, gaps, err
	}
	all.Census = census{}
	all.Grid = geo.NewGrid()
	ordering := searchindex.NewOrdering(&s)
	if request.Summary {
		all.Summary = newOverviewPart()
	}
	remaining := request.Shards
	if remaining == nil {
		for shard := range ids.Shard(f.env.Shards) {
			remaining = append(remaining, shard)
		}
	}
	for try := range 2 {
		lastTry := try == 1
		parts, unanswered := f.searchLeaders(ctx, request, remaining)
		remaining = nil
		for _, p := range parts {
			if p.err != nil {
				return all, gaps, p.err
			}
			all.merge(&p.searchResult, ordering)
			gaps.Counting += len(p.Counting)
			remaining = append(remaining, p.Away...)
		}
		for _, m := range unanswered {
			if lastTry {
				gaps.Missing = append(gaps.Missing, m.MissingShards)
			} else {
				remaining = append(remaining, m.shards...)
			}
		}
		if len(remaining) == 0 {
			break
		}
		if lastTry {
			gaps.Missing = append(gaps.Missing, newUnansweredShards(remaining, "", "The shards are changing their leader, or cannot elect one.").MissingShards)
		}
	}
	all.trimToPage(request.Limit, ordering)
	return all, gaps, nil
}

// nodeResult holds one node's search result, or an error that fails the whole search.
type nodeResult struct {
	searchResult
	err error
}

// unansweredShards lists shards for which no node returned a search result, together with the reason.
type unansweredShards struct {
	api.MissingShards
	shards []ids.Shard
}

func newUnansweredShards(shards []ids.Shard, node, reason string) unansweredShards {
	m := unansweredShards{api.MissingShards{Node: node, Reason: reason}, shards}
	slices.Sort(shards)
	for _, s := range shards {
		m.Shards = append(m.Shards, int(s))
	}
	return m
}

// searchLeaders sends the search to the leaders of the shards in parallel. It returns their
// results, and the shards that have no known leader or whose leader did not answer.
func (f *Fleet) searchLeaders(ctx context.Context, a searchRequest, shards []ids.Shard) (parts []nodeResult, missing []unansweredShards) {
	byNode := map[ids.Node][]ids.Shard{}
	var local, leaderless []ids.Shard
	for _, shard := range shards {
		switch node, self, known := f.door.Cluster.Owner(shard); {
		case self:
			local = append(local, shard)
		case known:
			byNode[node] = append(byNode[node], shard)
		default:
			leaderless = append(leaderless, shard)
		}
	}
	if len(leaderless) > 0 {
		missing = append(missing, newUnansweredShards(leaderless, "", "The shards currently have no known leader."))
	}
	type reply struct {
		node ids.Node
		part searchResult
		err  error
	}
	answers := make(chan reply, len(byNode))
	for node, shards := range byNode {
		a.Shards = shards
		go func(a searchRequest) {
			part, err := f.searchRemote(ctx, node, &a)
			answers <- reply{node, part, err}
		}(a)
	}
	if len(local) > 0 {
		a.Shards = local
		part, err := f.searchLocal(ctx, &a)
		parts = append(parts, nodeResult{part, err})
	}
	for range byNode {
		answer := <-answers
		if answer.err != nil {
			f.logger.Debug("the device search failed on another node", "node", answer.node, "error", answer.err)
			missing = append(missing, newUnansweredShards(byNode[answer.node], f.nodeName(answer.node), explainNoAnswer(answer.err)))
			continue
		}
		parts = append(parts, nodeResult{searchResult: answer.part})
	}
	return parts, missing
}

// explainNoAnswer returns a sentence for users that explains why a node's part of a search is missing.
func explainNoAnswer(err error) string {
	return cmp.Or(errortext.PublicSentence(err), "The node does not respond.")
}

// searchRemote sends a search request to another node and returns that node's result. It waits for at
// most remoteSearchTimeout.
func (f *Fleet) searchRemote(ctx context.Context, node ids.Node, a *searchRequest) (part searchResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, remoteSearchTimeout)
	defer cancel()
	request, err := owner.Encode([]byte{owner.Version}, a)
	if err != nil {
		return part, err
	}
	answer, err := f.door.Ask(ctx, node, owner.KindLook, request)
	if err == nil {
		err = json.Unmarshal(answer, &part)
	}
	return part, err
}

// serveSearch handles a search request that another node sent with searchRemote, and appends the
// encoded result to dst.
func (f *Fleet) serveSearch(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var a searchRequest
	if err := json.Unmarshal(request, &a); err != nil || slices.ContainsFunc(a.Shards, func(s ids.Shard) bool { return !f.door.Exists(s) }) {
		return 0, nil, owner.RequestError("the device search request from another node is malformed")
	}
	part, err := f.searchLocal(ctx, &a)
	if err != nil {
		return 0, nil, err
	}
	answer, err := owner.Encode(dst, part)
	return 0, answer, err
}

// merge adds another node's search result to p. For the fields AsOf (the time of the data) and Upto (the sort
// position at which the node stopped), it keeps the earlier of the two values.
func (p *searchResult) merge(other *searchResult, o searchindex.Ordering) {
	otherIsOlder := !other.AsOf.IsZero() && other.AsOf.Before(p.AsOf)
	if p.AsOf.IsZero() || otherIsOlder {
		p.AsOf = other.AsOf
	}
	if other.Upto != nil && (p.Upto == nil || o.Compare(*other.Upto, *p.Upto) < 0) {
		p.Upto = other.Upto
	}
	if other.Summary != nil {
		p.Summary.merge(other.Summary)
	}
	if other.Grid != nil {
		p.Grid.Merge(other.Grid)
	}
	p.ByGroup.Merge(other.ByGroup)
	p.Traffic = append(p.Traffic, other.Traffic...)
	p.Keys.Add(other.Keys)
	p.IDs = append(p.IDs, other.IDs...)
	p.Total += other.Total
	p.Unread += other.Unread
	p.Census.merge(other.Census)
	p.Devices = append(p.Devices, other.Devices...)
}

// trimToPage sorts the devices that all nodes have found, and keeps the first of them, up to the given limit.
// It also drops the devices that sort after p.Upto, the earliest position at which a node stopped searching.
// Beyond that position, the list could be missing devices of that node.
func (p *searchResult) trimToPage(limit int, o searchindex.Ordering) {
	slices.SortFunc(p.Devices, func(a, b rankedDevice) int { return o.Compare(a.Place, b.Place) })
	if p.Upto != nil {
		end, found := slices.BinarySearchFunc(p.Devices, *p.Upto, func(d rankedDevice, upto searchindex.Place) int { return o.Compare(d.Place, upto) })
		if found {
			end++ // the device at Upto stays
		}
		p.Devices = p.Devices[:end]
	}
	if len(p.Devices) > limit {
		p.Devices = p.Devices[:limit]
		p.Upto = new(p.Devices[limit-1].Place)
	}
}
