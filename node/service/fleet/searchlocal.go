package fleet

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/devicekeys"
	"dormouse/node/service/geo"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/traffic"
)

// searchRequest asks a node to search the shards that it leads (docs/formats/calls.md).
type searchRequest struct {
	Tenant string             `json:"tenant,omitempty"`
	Words  string             `json:"words,omitempty"`  // the search filter, in the syntax of search.Parse
	Groups search.Groups      `json:"groups,omitempty"` // the IDs of the groups that the filter names
	Shards []ids.Shard        `json:"shards"`
	Limit  int                `json:"limit,omitempty"` // how many devices to return
	After  *searchindex.Place `json:"after,omitempty"` // where the page begins; nil for the first page
	Count  bool               `json:"count,omitempty"` // also count the devices by attribute
	Tree   groupTree          `json:"tree,omitempty"`  // all groups, for a census and for WithGroups
	Wait   time.Duration      `json:"wait,omitempty"`  // how long to wait for tables that are being built

	// MaxAge limits how long before the arrival of the request the statuses may have been read.
	MaxAge *time.Duration `json:"maxAge,omitempty"`

	Summary bool `json:"summary,omitempty"` // also collect an overview; requires Count

	ByGroup bool `json:"byGroup,omitempty"` // also count the devices of each group of Tree
	// Counted, if set, lists the only groups whose counts are needed.
	Counted []ids.Object `json:"counted,omitempty"`

	View *geo.View `json:"view,omitempty"` // restrict to this map area and fill a grid

	Values     []string `json:"values,omitempty"`     // add the last values of these resources to each device
	WithGroups bool     `json:"withGroups,omitempty"` // add the names of each device's groups
	NamesOnly  bool     `json:"namesOnly,omitempty"`  // only the ID and the names of each device are needed

	// Scope restricts the search to the devices that are directly in one of these groups. If it is nil, there
	// is no restriction; if it is empty, no device matches.
	Scope []ids.Object `json:"scope,omitzero"`

	WithAttributes bool `json:"withAttributes,omitempty"` // add each device's attributes

	Loose bool `json:"loose,omitempty"` // see search.Search.Loose

	Evaluation search.Evaluation `json:"evaluation,omitzero"`

	Traffic *traffic.Query    `json:"traffic,omitempty"` // rank the devices by their traffic
	Keys    *devicekeys.Query `json:"keys,omitempty"`    // examine the keys of the devices

	WithIDs bool `json:"withIds,omitempty"` // return the IDs of up to api.MaxSelected matching devices
}

// searchResult is one node's response to a searchRequest, or the merged responses of several nodes.
type searchResult struct {
	Node     string             `json:"node"`
	Devices  []rankedDevice     `json:"devices,omitempty"`
	Upto     *searchindex.Place `json:"upto,omitempty"` // where the search stopped; nil if no more devices match
	Total    int64              `json:"total"`
	Unread   int64              `json:"unread,omitempty"` // see api.Found.Unread
	AsOf     time.Time          `json:"asOf,omitzero"`
	Census   census             `json:"census,omitempty"`
	Counting []ids.Shard        `json:"counting,omitempty"` // shards whose table is not ready
	Away     []ids.Shard        `json:"away,omitempty"`     // shards that this node does not lead
	Summary  *overviewPart      `json:"summary,omitempty"`
	Grid     *geo.Grid          `json:"grid,omitempty"`

	ByGroup groups.Counts `json:"byGroup,omitempty"`

	Traffic []traffic.Candidate `json:"traffic,omitempty"`
	Keys    devicekeys.Result   `json:"keys,omitzero"`
	IDs     []ids.Object        `json:"ids,omitempty"`

	tree groupTree // the groups in which the requesting node has looked up the names of the filter
}

// rankedDevice is a found device with its position in the sort order.
type rankedDevice struct {
	Place  searchindex.Place  `json:"place"`
	Device api.FoundDevice    `json:"device"`
	Shown  *searchindex.Place `json:"shown,omitempty"` // position by the current values in Device; nil means Place
}

// spareCandidates is how many more devices than the page size a search selects from the in-memory tables. The
// tables may be stale, so the extra devices replace those whose stored records turn out not to match.
const spareCandidates = 25

// searchLocal runs a device search on this node, using the in-memory device tables of the requested shards.
// It skips the shards that this node does not lead, and lists them in result.Away. It also skips the shards
// whose table is not ready within a.Wait, and lists them in result.Counting.
func (f *Fleet) searchLocal(ctx context.Context, a *searchRequest) (result searchResult, err error) {
	s, err := search.Parse(a.Words)
	if err != nil {
		return result, err
	}
	s.Evaluation = a.Evaluation
	v := f.In(a.Tenant).view
	v.state, v.scope = f.env.State, scopeOfRequest(a.Scope)
	l := &searcher{view: v, args: a, search: s, needs: s.Needs(), now: time.Now(), result: &result, tables: map[ids.Shard]*searchindex.Table{}}
	s.Loose = a.Loose
	if s.Loose {
		l.loose, l.search = searchindex.SplitLoose(s)
	}
	for _, text := range a.Values {
		path, err := lwm2m.ParsePath(text)
		if err != nil {
			return result, err
		}
		l.resources = append(l.resources, path)
	}
	if l.filteredBy, err = v.resourcesOfWords(&s); err != nil {
		return result, err
	}
	cursors := map[ids.Shard][]searchindex.ValueCursor{}
	l.ordering = searchindex.NewOrdering(&s)
	l.values = map[ids.Shard]*searchindex.ValueColumn{}
	result.Node = f.nodeName(0)
	l.device.Node = result.Node
	if a.ByGroup {
		l.byGroup = groups.NewCounter(a.Tree.arranged())
		result.ByGroup = groups.Counts{}
		l.needs = l.needs | 1<<search.Group
	}
	columns := searchindex.ColumnsOf(l.needs)
	if v.scope != nil {
		columns |= searchindex.Groups
	}
	if a.View != nil {
		result.Grid = geo.NewGrid()
	}
	if a.Count {
		result.Census = census{}
		if a.Summary {
			result.Summary = newOverviewPart()
		}
		if len(a.Tree) > 0 {
			columns |= searchindex.Groups
		}
	}
	if s.Order.Ascending() == search.ByGroup && len(a.Tree) > 0 {
		columns |= searchindex.Groups
	}
	resource, byResource := l.sortResource()
	l.sortedBy = resource
	waitCtx, cancel := context.WithTimeout(ctx, a.Wait)
	defer cancel()
	onlyTexts := l.needsOnlyTexts() && a.Traffic == nil && a.Keys == nil
	needsNoStatus := onlyTexts || l.countsKeys() && !l.keyScan(0).NeedsInventory() && !l.needs.HasStatus() && columns == 0
	needsNoTable := a.Keys != nil && l.keyScan(0).ReadsAllKeys()
	loadTable := func(ctx context.Context, shard ids.Shard) (*searchindex.Table, error) {
		if needsNoTable {
			return &searchindex.Table{}, nil
		}
		if needsNoStatus {
			return f.roster.Texts(ctx, shard, columns&searchindex.Groups != 0)
		}
		if a.MaxAge != nil {
			return f.roster.SeenSince(ctx, shard, columns, l.needs, l.now.Add(-*a.MaxAge))
		}
		return f.roster.Seen(ctx, shard, columns)
	}
	f.roster.Ahead(context.WithoutCancel(ctx), !needsNoStatus, loadTable)
	ready := f.awaitBarriers(ctx, a.Shards)
	for i, shard := range a.Shards {
		if !ready[i] {
			continue
		}
		for _, r := range l.filteredBy {
			f.roster.StartValues(shard, r)
		}
		if byResource {
			f.roster.StartValues(shard, resource)
		}
	}
	for i, shard := range a.Shards {
		if !ready[i] {
			result.Away = append(result.Away, shard)
			continue
		}
		t, err := loadTable(waitCtx, shard)
		if err == nil && byResource {
			l.values[shard], err = f.roster.Values(waitCtx, shard, resource)
		}
		if err == nil {
			cursors[shard], err = l.filteredBy.openCursors(waitCtx, f.roster, shard)
		}
		switch {
		case errors.Is(err, searchindex.ErrCounting):
			result.Counting = append(result.Counting, shard)
			continue
		case err != nil:
			return result, err
		case f.door.Leads(shard) != nil:
			result.Away = append(result.Away, shard)
			continue
		}
		l.tables[shard] = t
	}
	if l.countsKeys() {
		err = l.countKeys(ctx, cursors)
		return result, err
	}
	if onlyTexts {
		l.scanInParallel()
		err = l.fillPage()
		return result, err
	}
	kept := l.keptQuery()
	for _, shard := range a.Shards {
		if t := l.tables[shard]; t != nil && kept != nil {
			l.scanOnce(shard, t, *kept)
		} else if t != nil {
			l.scanTable(t, l.values[shard], cursors[shard])
			l.countClasses()
			if err := l.readMatched(shard); err != nil {
				return result, err
			}
		}
	}
	if err := l.nameRankedDevices(); err != nil {
		return result, err
	}
	if l.byGroup != nil {
		result.ByGroup.Merge(l.byGroup.Take(a.Counted))
	}
	if result.Summary != nil {
		return result, l.finishSummary()
	}
	return result, l.fillPage()
}

// readMatched reads the records that the request needs of the devices that scanTable has matched in a shard.
func (l *searcher) readMatched(shard ids.Shard) error {
	defer func() { l.matched = l.matched[:0] }()
	if l.args.Keys != nil {
		return l.collectKeys(shard)
	}
	return l.rankTraffic(shard)
}

// awaitBarriers waits until the local store holds everything that was committed to the shards. It
// returns one flag per shard, which is false if this node does not lead the shard or if the shard was
// not ready when ctx ended.
func (f *Fleet) awaitBarriers(ctx context.Context, shards []ids.Shard) []bool {
	ready := make([]bool, len(shards))
	answers := make(chan int, len(shards)) // the index of a ready shard, or -1 for a failure
	for i, shard := range shards {
		f.door.Cluster.Read(shard, func(err error) {
			if err != nil {
				i = -1
			}
			answers <- i
		})
	}
	for range shards {
		select {
		case i := <-answers:
			if i >= 0 {
				ready[i] = true
			}
		case <-ctx.Done():
			return ready
		}
	}
	return ready
}

// searcher holds the state of one search on one node.
type searcher struct {
	view
	args       *searchRequest
	search     search.Search
	needs      search.Needs
	now        time.Time
	device     search.Device
	tables     map[ids.Shard]*searchindex.Table
	values     map[ids.Shard]*searchindex.ValueColumn // columns of the resource that the search sorts by
	sortedBy   searchindex.Resource
	filteredBy filterResources
	ordering   searchindex.Ordering
	resources  []lwm2m.Path // the parsed paths from args.Values
	cursor     searchindex.Cursor
	candidates topPositions
	more       bool // more devices match than candidates holds
	result     *searchResult

	classes searchindex.Classes // device classes of the current table, for a census

	byGroup *groups.Counter // nil unless args.ByGroup is set
	matched []ids.Object    // the devices of the current table, if args.Traffic or args.Keys is set

	loose *searchindex.LooseMatcher // nil unless args.Loose is set; it has taken the plain terms out of search
	rank  int                       // how well device matches these terms
}

// scanTable runs the search over one shard's in-memory device table. It counts all matching devices, and
// keeps the first matches after the pagination cursor as candidates for the page. The argument column holds
// the values of the resource that the search sorts by, or is nil. The argument cursors supplies the values of
// the resources that the search filters by, in the order of l.filteredBy.
func (l *searcher) scanTable(t *searchindex.Table, column *searchindex.ValueColumn, cursors []searchindex.ValueCursor) {
	if l.result.AsOf.IsZero() || t.AsOf.Before(l.result.AsOf) {
		l.result.AsOf = t.AsOf
	}
	if l.search.RequiresAttributes() && !t.HasAttributes() {
		return
	}
	maxCandidates := 0
	if l.args.Limit > 0 {
		maxCandidates = l.args.Limit + spareCandidates
	}
	values := searchindex.ValueCursor{Column: column}
	members := t.Memberships()
	visited := int64(0)
	for e := range l.possibleMatches(t) {
		visited++
		if !l.whose.has(e.Tenant()) {
			continue
		}
		if l.scope != nil && !members.HasAny(e.ID(), l.scope.HasGroup) {
			continue
		}
		e.Device(l.needs, &l.device)
		if len(cursors) > 0 {
			l.filteredBy.setFromColumns(cursors, e.ID(), &l.device)
		}
		if l.loose == nil && e.IsUnread() && l.search.MatchUnread(&l.device, l.args.Groups, l.now) {
			l.result.Unread++
		}
		if !l.matchDevice() {
			continue
		}
		if l.args.View != nil && !l.result.Grid.Add(l.args.View, e) {
			continue
		}
		l.result.Total++
		if l.args.WithIDs && l.result.Total <= api.MaxSelected {
			l.result.IDs = append(l.result.IDs, e.ID())
		}
		if q := l.args.Traffic; q != nil && e.ID() > q.After || l.args.Keys != nil {
			l.matched = append(l.matched, e.ID())
		}
		if l.result.Census != nil {
			l.classes.Add(e)
		}
		if l.byGroup != nil {
			l.countInGroups(e)
		}
		if l.result.Summary != nil {
			l.result.Summary.addDevice(e, l.now)
		}
		if maxCandidates == 0 {
			continue
		}
		place := l.placeInTable(e, &values)
		if l.args.After != nil && l.ordering.Compare(place, *l.args.After) <= 0 {
			continue
		}
		if dropped := l.candidates.insert(place, maxCandidates, l.ordering); dropped {
			l.more = true
		}
	}
	l.scans.visitedRows.Add(visited)
}

// possibleMatches returns the devices of a table that may match. If the search, the count or the user is limited to
// groups, it skips the devices outside them.
func (l *searcher) possibleMatches(t *searchindex.Table) iter.Seq[*searchindex.Entry] {
	required, isRequired := groups.Required(&l.search, l.args.Groups)
	switch {
	case isRequired:
		return t.InGroups(required)
	case l.args.ByGroup:
		return t.InGroups(slices.Collect(maps.Keys(l.args.Tree)))
	case l.scope != nil:
		return t.InGroups(l.args.Scope)
	}
	return t.All()
}

// countClasses adds the devices that [searcher.scanTable] matched in one shard to the counts by attribute and
// to the fleet overview. The devices were collected in classes, which are sets with identical attributes. It
// then clears the classes for the next shard.
func (l *searcher) countClasses() {
	for i := range l.classes.List {
		class := &l.classes.List[i]
		groups := l.args.Tree.withAncestors(class.Groups())
		names := l.args.Tree.distinctNames(groups)
		l.result.Census.addClass(class, names)
		if l.result.Summary != nil {
			l.result.Summary.addClass(class, names, l.result.Node)
			continue
		}
		for _, id := range groups {
			l.result.Census.addCount(search.GroupIDKey, id.String(), class.Count)
		}
	}
	l.classes.Reset()
}

// fillPage fills the search's result page by reading the stored records of the candidate devices, and skips
// the devices that no longer match. If more devices may follow, it sets l.result.Upto to the sort position at
// which the next page continues.
func (l *searcher) fillPage() error {
	all := l.candidates
	for i, place := range all {
		if len(l.result.Devices) == l.args.Limit {
			l.result.Upto = &all[i-1]
			return nil
		}
		if d, enough := l.nameFromTable(place.ID); enough {
			l.result.Devices = append(l.result.Devices, rankedDevice{Place: place, Device: d})
			continue
		}
		r, found, err := l.records(place.ID.Endpoint())
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		d, fits, err := l.buildResult(&r)
		if err != nil {
			return err
		}
		if !fits {
			continue
		}
		sortedBy, err := l.addValues(r.ID, &d)
		if err == nil && l.args.WithGroups && len(l.args.Tree) > 0 {
			d.Groups, err = l.groupNames(r.ID)
		}
		if err != nil {
			return err
		}
		l.result.Devices = append(l.result.Devices, rankedDevice{place, d, l.placeAsShown(place.ID, &d, sortedBy)})
	}
	if l.more && len(all) > 0 {
		l.result.Upto = &all[len(all)-1]
	}
	return nil
}

// nameFromTable builds a device's search result, with only the ID and the names, from the in-memory device
// table. This avoids a read of the store. The result enough is false if the caller must read the device's
// records after all:
//
//   - The request asks for more than names.
//   - The table holds only truncated texts for the device.
//   - The search depends on the device's status, which may be stale in the table.
func (l *searcher) nameFromTable(id ids.Object) (d api.FoundDevice, enough bool) {
	if !l.args.NamesOnly || l.needs.HasStatus() {
		return d, false
	}
	l.cursor = searchindex.Cursor{Table: l.tables[l.env.Shards.OfObject(id)]}
	entry := l.cursor.Find(id)
	d = api.FoundDevice{ID: id.String(), Name: strings.Clone(entry.Name()), Attributes: l.foundAttributes(entry)}
	d.Endpoint = strings.Clone(entry.Endpoint())
	return d, entry.Knows("name")
}

// topPositions holds the sort positions of the first N devices that a search has found so far, in ascending
// order.
type topPositions []searchindex.Place

// insert adds a device's sort position to the sorted list. If the list then has more than limit entries,
// insert removes the last entry, which may be the new one, and returns true.
func (p *topPositions) insert(place searchindex.Place, limit int, o searchindex.Ordering) (dropped bool) {
	list := *p
	if len(list) == limit && o.Compare(place, list[limit-1]) > 0 {
		return true
	}
	at, _ := slices.BinarySearchFunc(list, place, o.Compare)
	dropped = len(list) == limit
	if dropped {
		list = list[:limit-1]
	}
	*p = slices.Insert(list, at, place)
	return dropped
}
