package feed

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/core/owner"
	"dormouse/node/service/groups"
)

var pastMethod = owner.New("readFormerFacts", owner.Again, (*Log).readPasts)

// pastArgs asks for the facts of some of a shard's objects in a range of row numbers.
type pastArgs struct {
	owner.InShard
	Objects   []ids.Object `json:"objects"`
	AreGroups bool         `json:"areGroups,omitempty"`
	From      uint64       `json:"from,string"`
	To        uint64       `json:"to,string"`
}

// version has the facts of an object up to and including a row number.
type version struct {
	Until uint64 `json:"until,string"`
	Facts []byte `json:"facts"`

	parsed facts
}

// past has the versions of an object, oldest first. The last one holds for the rest of the requested range.
type past []version

func (p past) at(number uint64) *facts {
	i, _ := slices.BinarySearchFunc(p, number, func(v version, number uint64) int { return cmp.Compare(v.Until, number) })
	return &p[min(i, len(p)-1)].parsed
}

// readPasts runs at a shard's leader.
func (l *Log) readPasts(ctx context.Context, at owner.Here, a *pastArgs) (all []past, err error) {
	if err := l.Options.Door.Barrier(ctx, at.Shard()); err != nil {
		return nil, err
	}
	class := wire.ClassRegistration
	if a.AreGroups {
		class = wire.ClassObject
	}
	all = make([]past, len(a.Objects))
	for i, id := range a.Objects {
		all[i], err = l.readPast(at.Shard(), id, class, a.From, a.To)
		if err != nil {
			return nil, err
		}
	}
	return all, l.Options.Door.Leads(at.Shard())
}

// readPast returns the undecoded past of an object whose record is likely to have the given class. It reads the present facts
// before the former ones, so that it misses no concurrent change.
func (l *Log) readPast(shard ids.Shard, id ids.Object, likely wire.Class, from, to uint64) (p past, err error) {
	present, err := l.readFacts(shard, id, likely)
	if err != nil {
		return nil, err
	}
	if present.tenant != l.tenant {
		present = facts{}
	}
	isComplete := false
	err = l.local(l.tenant, shard).EachFormer(id, from, func(until uint64, facts []byte) bool {
		p = append(p, version{Until: until, Facts: bytes.Clone(facts)})
		isComplete = until >= to
		return !isComplete
	})
	if !isComplete {
		p = append(p, version{Until: math.MaxUint64, Facts: present.encode()})
	}
	return p, err
}

// parse decodes the facts of all versions.
func (p past) parse(id ids.Object) (err error) {
	for i := range p {
		p[i].parsed, err = parseFacts(id, p[i].Facts)
		if err != nil {
			return err
		}
	}
	return nil
}

// fetchPasts asks the leader of a shard for the facts of some objects, and decodes them.
func (l *Log) fetchPasts(ctx context.Context, tenant string, a pastArgs) ([]past, error) {
	all, err := pastMethod.Call(ctx, l.In(tenant), a)
	if err != nil {
		return nil, err
	}
	for i, p := range all {
		if err := p.parse(a.Objects[i]); err != nil {
			return nil, err
		}
	}
	return all, nil
}

const (
	// groupCacheLife is how long a node keeps what it has read about a group.
	groupCacheLife = 10 * time.Second
	// maxCachedGroups limits the groups in that cache.
	maxCachedGroups = 20_000
	// groupLead is how much more of a group's past is read than one page needs, in microseconds, for the pages of other shards.
	groupLead = 60_000_000
)

// groupCache shares the pasts of groups among the readers of a node. A past does not change, so an entry is exact for every
// change that was logged before it was read, and is never used for a later one.
type groupCache struct {
	mu      sync.Mutex
	entries map[groupKey]cachedGroup
	since   time.Time // when the cache was last emptied
}

type groupKey struct {
	tenant string
	id     ids.Object
}

type cachedGroup struct {
	past     past
	from, to uint64
}

func (c *groupCache) get(key groupKey, from, to uint64) past {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.since) > groupCacheLife {
		c.entries = nil
	}
	if e := c.entries[key]; e.from <= from && to < e.to {
		return e.past
	}
	return nil
}

func (c *groupCache) put(key groupKey, e cachedGroup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil || len(c.entries) >= maxCachedGroups {
		c.entries = map[groupKey]cachedGroup{}
		c.since = time.Now()
	}
	c.entries[key] = e
}

// pasts holds the pasts of some objects of a tenant, for a range of row numbers.
type pasts struct {
	tenant   string
	from, to uint64
	of       map[ids.Object]past
}

// addGroups adds the pasts of groups to p.
func (l *Log) addGroups(ctx context.Context, p *pasts, wanted []ids.Object) error {
	missing := map[ids.Shard][]ids.Object{}
	for _, id := range wanted {
		p.of[id] = l.groups.get(groupKey{p.tenant, id}, p.from, p.to)
		if p.of[id] == nil {
			shard := l.env.Shards.OfObject(id)
			missing[shard] = append(missing[shard], id)
		}
	}
	from := p.from - min(p.from, groupLead)
	for shard, list := range missing {
		began := changelog.NumberAt(time.Now())
		all, err := l.fetchPasts(ctx, p.tenant, pastArgs{owner.In(shard), list, true, from, math.MaxUint64})
		if err != nil {
			return err
		}
		for i, id := range list {
			p.of[id] = all[i]
			l.groups.put(groupKey{p.tenant, id}, cachedGroup{all[i], from, began})
		}
	}
	return nil
}

// addAncestors adds every group that has been above one of the objects of p.
func (l *Log) addAncestors(ctx context.Context, p *pasts) error {
	for level := slices.Collect(maps.Keys(p.of)); len(level) > 0; {
		var above []ids.Object
		for _, id := range level {
			for i := range p.of[id] {
				above = append(above, p.of[id][i].parsed.Groups...)
			}
		}
		slices.Sort(above)
		level = slices.DeleteFunc(slices.Compact(above), func(id ids.Object) bool { return p.of[id] != nil })
		if err := l.addGroups(ctx, p, level); err != nil {
			return err
		}
	}
	return nil
}

// Origin describes the device of a message as it was when the change was logged, or at the message's ItemTime.
type Origin struct {
	device *search.Device // nil unless the message is about an LwM2M device whose facts are known
	// Groups has the groups that contained the device, directly or through subgroups.
	Groups      groups.Tree
	lacksGroups bool // the past of one of those groups is no longer known

	atChange *Origin // the device as it was when the change was logged; nil unless the Origin is earlier
}

func (p *pasts) originAt(id ids.Object, number uint64, withGroups bool) (o Origin) {
	f := p.of[id].at(number)
	if f.form != ofDevice {
		return o
	}
	o.device = &f.Device
	if !withGroups {
		return o
	}
	o.Groups = groups.Tree{}
	for queue := slices.Clone(f.Groups); len(queue) > 0; queue = queue[1:] {
		g := p.of[queue[0]].at(number)
		o.lacksGroups = o.lacksGroups || g.form == forgotten
		if g.form == ofGroup && !o.Groups.Has(queue[0]) {
			o.Groups[queue[0]] = groups.Group{Name: g.Name, Parents: g.Groups, Created: g.created}
			queue = append(queue, g.Groups...)
		}
	}
	return o
}

// FindOrigins returns an Origin for each message of one page. It looks up each device once.
func (l *Log) FindOrigins(ctx context.Context, tenant string, messages []Message, withGroups bool) ([]Origin, error) {
	origins := make([]Origin, len(messages))
	var devices []ids.Object
	from := uint64(math.MaxUint64)
	for i := range messages {
		if messages[i].hasOrigin() {
			devices = append(devices, messages[i].Device)
			from = min(from, messages[i].originNumber())
		}
	}
	if len(devices) == 0 {
		return origins, nil
	}
	slices.Sort(devices)
	devices = slices.Compact(devices)
	p := pasts{tenant, from, messages[len(messages)-1].Cursor.Number, map[ids.Object]past{}}
	all, err := l.fetchPasts(ctx, tenant, pastArgs{owner.In(messages[0].Shard), devices, false, p.from, p.to})
	if err != nil {
		return nil, err
	}
	for i, id := range devices {
		p.of[id] = all[i]
	}
	if withGroups {
		if err := l.addAncestors(ctx, &p); err != nil {
			return nil, err
		}
	}
	for i := range messages {
		m := &messages[i]
		if !m.hasOrigin() {
			continue
		}
		origins[i] = p.originAt(m.Device, m.originNumber(), withGroups)
		if m.originNumber() < m.Cursor.Number {
			origins[i].atChange = new(p.originAt(m.Device, m.Cursor.Number, withGroups))
		}
	}
	return origins, nil
}

func (m *Message) hasOrigin() bool { return m.Endpoint != "" && !m.IsUndated }

// originNumber returns the row number at which the facts of the message's device count. An event or an operation stays with those
// who were told of its creation, and an alarm with those who were told of its last occurrence. Data that has waited belongs to
// those who selected the device when it arrived. These times are known only to the millisecond.
func (m *Message) originNumber() uint64 {
	if m.ItemTime.IsZero() {
		return m.Cursor.Number
	}
	return min(m.Cursor.Number, changelog.NumberAt(m.ItemTime.Add(time.Millisecond)))
}

// FindRemoval returns the row number at which a group was removed, or 0 if that was longer ago than any log reaches.
func (l *Log) FindRemoval(ctx context.Context, tenant string, ref search.GroupRef) (number uint64, err error) {
	p := pasts{tenant, 0, math.MaxUint64, map[ids.Object]past{}}
	err = l.addGroups(ctx, &p, []ids.Object{ref.ID})
	for _, v := range p.of[ref.ID] {
		if v.parsed.form == ofGroup && v.parsed.created == ref.Created {
			number = v.Until
		}
	}
	return number, err
}
