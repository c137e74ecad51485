package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/roster"
)

// lookArgs is what a node is asked of the shards that it leads (docs/formats/calls.md).
type lookArgs struct {
	Tenant string        `json:"tenant,omitempty"`
	Words  string        `json:"words,omitempty"`
	Groups words.Groups  `json:"groups,omitempty"` // what the words for groups stand for
	Shards []ids.Shard   `json:"shards"`
	Limit  int           `json:"limit,omitempty"` // of devices that are shown
	After  *roster.Place `json:"after,omitempty"` // where the page begins, nil for the beginning
	Count  bool          `json:"count,omitempty"` // by what they are
	Tree   tree          `json:"tree,omitempty"`  // groups, to count those in which a device is
	Wait   time.Duration `json:"wait,omitempty"`  // for what is counted

	Summary bool `json:"summary,omitempty"` // for an overview; it needs Count
}

// lookPart is what it answers.
type lookPart struct {
	Node     string        `json:"node"`
	Devices  []placed      `json:"devices,omitempty"`
	Upto     *roster.Place `json:"upto,omitempty"` // where it stopped; nil: there are no more
	Total    int64         `json:"total"`
	AsOf     time.Time     `json:"asOf,omitzero"`
	Census   census        `json:"census,omitempty"`
	Counting []ids.Shard   `json:"counting,omitempty"`
	Away     []ids.Shard   `json:"away,omitempty"` // that others lead
	Summary  *summary      `json:"summary,omitempty"`
}

// placed is a device with its place.
type placed struct {
	Place  roster.Place        `json:"place"`
	Device backend.FoundDevice `json:"device"`
}

// spare are devices that are read beyond a page, for those that do not fit any more.
const spare = 25

// lookHere answers for the shards that this node leads.
func (f *Fleet) lookHere(ctx context.Context, a *lookArgs) (p lookPart, err error) {
	s, err := words.Parse(a.Words)
	if err != nil {
		return p, err
	}
	v := f.In(a.Tenant).view
	v.state = f.env.State
	l := &lookout{view: v, args: a, search: s, needs: s.Needs(), now: time.Now(), part: &p, tables: map[ids.Shard]*roster.Table{}}
	p.Node = f.nodeName(0)
	l.device.Node = p.Node
	columns := roster.ColumnsOf(l.needs)
	if a.Count {
		p.Census = census{}
		if a.Summary {
			p.Summary = newSummary()
		}
		if len(a.Tree) > 0 {
			columns |= roster.Groups
		}
	}
	wait, cancel := context.WithTimeout(ctx, a.Wait)
	defer cancel()
	seen := func(ctx context.Context, shard ids.Shard) (*roster.Table, error) {
		return f.roster.Seen(ctx, shard, columns)
	}
	f.roster.Ahead(context.WithoutCancel(ctx), true, seen)
	for i, ready := range f.barriers(ctx, a.Shards) {
		shard := a.Shards[i]
		if !ready {
			p.Away = append(p.Away, shard)
			continue
		}
		t, err := seen(wait, shard)
		switch {
		case errors.Is(err, roster.ErrCounting):
			p.Counting = append(p.Counting, shard)
			continue
		case err != nil:
			return p, err
		case f.door.Leads(shard) != nil:
			p.Away = append(p.Away, shard)
			continue
		}
		l.tables[shard] = t
	}
	for _, shard := range a.Shards {
		if t := l.tables[shard]; t != nil {
			l.through(t)
			l.countClasses()
		}
	}
	if p.Summary != nil {
		return p, l.finishSummary()
	}
	return p, l.show()
}

// barriers waits until this node has all that was committed of the shards; false for those
// that it does not lead.
func (f *Fleet) barriers(ctx context.Context, shards []ids.Shard) []bool {
	ready := make([]bool, len(shards))
	answers := make(chan int, len(shards))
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

// lookout goes through tables.
type lookout struct {
	view
	args   *lookArgs
	search words.Search
	needs  words.Needs
	now    time.Time
	device words.Device
	tables map[ids.Shard]*roster.Table
	cursor roster.Cursor
	best   places
	more   bool // there are devices behind the best
	part   *lookPart

	classes roster.Classes // of the table at hand, where devices are counted
}

// through counts what fits in a table, and keeps the places of the first.
func (l *lookout) through(t *roster.Table) {
	if l.part.AsOf.IsZero() || t.AsOf.Before(l.part.AsOf) {
		l.part.AsOf = t.AsOf
	}
	most := 0
	if l.args.Limit > 0 {
		most = l.args.Limit + spare
	}
	for e := range t.All() {
		if !l.whose.has(e.Tenant()) {
			continue
		}
		e.Device(l.needs, &l.device)
		if !l.search.Match(&l.device, l.args.Groups, l.now) {
			continue
		}
		l.part.Total++
		if l.part.Census != nil {
			l.classes.Add(e)
		}
		if l.part.Summary != nil {
			l.part.Summary.addDevice(e, l.now)
		}
		if most == 0 {
			continue
		}
		place := e.Place(l.search.Order)
		if l.args.After != nil && place.Compare(*l.args.After) <= 0 {
			continue
		}
		l.more = l.best.add(place, most) || l.more
	}
}

// countClasses counts what through found in a table.
func (l *lookout) countClasses() {
	for i := range l.classes.List {
		class := &l.classes.List[i]
		groups := l.args.Tree.namesOf(class.Groups())
		l.part.Census.add(class, groups)
		if l.part.Summary != nil {
			l.part.Summary.addClass(class, groups, l.part.Node)
		}
	}
	l.classes.Reset()
}

// show reads the devices of the first places, and leaves out who does not fit any more.
func (l *lookout) show() error {
	all := l.best
	for i, place := range all {
		if len(l.part.Devices) == l.args.Limit {
			l.part.Upto = &all[i-1]
			return nil
		}
		r, found, err := l.records(place.ID.Endpoint())
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		d, fits, err := l.found(&r)
		if err != nil {
			return err
		}
		if fits {
			l.part.Devices = append(l.part.Devices, placed{place, d})
		}
	}
	if l.more && len(all) > 0 {
		l.part.Upto = &all[len(all)-1]
	}
	return nil
}

// places are the first ones, in order.
type places []roster.Place

// add reports that one had to go, or was not taken.
func (p *places) add(place roster.Place, most int) (full bool) {
	list := *p
	if len(list) == most && place.Compare(list[most-1]) > 0 {
		return true
	}
	at, _ := slices.BinarySearchFunc(list, place, roster.Place.Compare)
	if full = len(list) == most; full {
		list = list[:most-1]
	}
	*p = slices.Insert(list, at, place)
	return full
}
