package fleet

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/owner"
	"dormouse/node/roster"
)

const (
	// lookFor is how long a list waits for devices that are counted for the first time.
	lookFor = 150 * time.Millisecond
	// askLook is what another node is given for its part.
	askLook = 3 * time.Second
)

// Find implements backend.Search.
func (f *Fleet) Find(ctx context.Context, s words.Search, p backend.Page) (backend.Found, error) {
	found := backend.Found{Devices: []backend.FoundDevice{}, Unknown: s.Unknown}
	after, err := placeCursor(p.Cursor, s.Order)
	if err != nil {
		return found, err
	}
	part, gaps, err := f.lookAll(ctx, s, lookArgs{Limit: p.Size, After: after})
	if err != nil {
		return found, err
	}
	found.Gaps, found.AsOf = gaps, shown(part.AsOf)
	found.Count = backend.FoundCount{Total: part.Total, Exact: gaps.None()}
	for _, d := range part.Devices {
		found.Devices = append(found.Devices, d.Device)
	}
	if part.Upto != nil {
		found.Cursor = cursorOf(*part.Upto, s.Order)
	}
	return found, nil
}

// Census implements backend.Search.
func (f *Fleet) Census(ctx context.Context, s words.Search) (backend.Census, error) {
	key := f.whose.tenant + " " + s.String()
	if kept, found := f.censuses.Get(key); found {
		kept.Unknown = s.Unknown
		return kept, nil
	}
	all := backend.Census{By: map[string]map[string]int64{}, Unknown: s.Unknown}
	part, gaps, err := f.lookAll(ctx, s, lookArgs{Count: true})
	if err != nil {
		return all, err
	}
	all.Gaps, all.AsOf, all.Total = gaps, shown(part.AsOf), part.Total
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

// lookAll asks all nodes, each for the shards that it leads. Those that moved meanwhile are
// asked for once more.
func (f *Fleet) lookAll(ctx context.Context, s words.Search, a lookArgs) (all lookPart, gaps backend.Gaps, err error) {
	if f.roster == nil {
		return all, gaps, errors.New("fleet: there is no table of devices")
	}
	a.Tenant, a.Words, a.Wait = f.whose.tenant, s.String(), lookFor
	if a.Summary {
		a.Tree = f.treeIfReadable(ctx)
	} else if a.Groups, a.Tree, err = f.groupsOf(ctx, &s, a.Count); err != nil {
		return all, gaps, err
	}
	all.Census = census{}
	if a.Summary {
		all.Summary = newSummary()
	}
	left := make([]ids.Shard, f.env.Shards)
	for i := range left {
		left[i] = ids.Shard(i)
	}
	for try := range 2 {
		last := try == 1
		parts, silent := f.ask(ctx, a, left)
		left = nil
		for _, p := range parts {
			if p.err != nil {
				return all, gaps, p.err
			}
			all.join(&p.lookPart)
			gaps.Counting += len(p.Counting)
			left = append(left, p.Away...)
		}
		for _, m := range silent {
			if last {
				gaps.Missing = append(gaps.Missing, m.MissingShards)
			} else {
				left = append(left, m.shards...)
			}
		}
		if len(left) == 0 {
			break
		}
		if last {
			gaps.Missing = append(gaps.Missing, nobodyFor(left, "", "The shards are moving to another node.").MissingShards)
		}
	}
	all.cut(a.Limit)
	return all, gaps, nil
}

// answered is the part of a node, or why there is none at all.
type answered struct {
	lookPart
	err error
}

// unanswered is shards for which nobody answered.
type unanswered struct {
	backend.MissingShards
	shards []ids.Shard
}

func nobodyFor(shards []ids.Shard, node, reason string) unanswered {
	m := unanswered{backend.MissingShards{Node: node, Reason: reason}, shards}
	slices.Sort(shards)
	for _, s := range shards {
		m.Shards = append(m.Shards, int(s))
	}
	return m
}

// ask asks those who lead the shards, all at once.
func (f *Fleet) ask(ctx context.Context, a lookArgs, shards []ids.Shard) (parts []answered, none []unanswered) {
	by := map[ids.Node][]ids.Shard{}
	var mine, nobodys []ids.Shard
	for _, shard := range shards {
		switch node, self, known := f.door.Cluster.Owner(shard); {
		case self:
			mine = append(mine, shard)
		case known:
			by[node] = append(by[node], shard)
		default:
			nobodys = append(nobodys, shard)
		}
	}
	if len(nobodys) > 0 {
		none = append(none, nobodyFor(nobodys, "", "No node is known to lead the shards."))
	}
	type told struct {
		node ids.Node
		part lookPart
		err  error
	}
	answers := make(chan told, len(by))
	for node, shards := range by {
		a.Shards = shards
		go func(a lookArgs) {
			part, err := f.askNode(ctx, node, &a)
			answers <- told{node, part, err}
		}(a)
	}
	if len(mine) > 0 {
		a.Shards = mine
		part, err := f.lookHere(ctx, &a)
		parts = append(parts, answered{part, err})
	}
	for range by {
		t := <-answers
		if t.err != nil {
			f.logger.Debug("a node does not look for devices", "node", t.node, "error", t.err)
			none = append(none, nobodyFor(by[t.node], f.nodeName(t.node), whyNot(t.err)))
			continue
		}
		parts = append(parts, answered{lookPart: t.part})
	}
	return parts, none
}

func whyNot(err error) string {
	var refused interface{ Code() uint16 }
	if errors.As(err, &refused) {
		return "The program of the node is older, and does not look for devices."
	}
	return "The node does not answer."
}

func (f *Fleet) askNode(ctx context.Context, node ids.Node, a *lookArgs) (part lookPart, err error) {
	ctx, cancel := context.WithTimeout(ctx, askLook)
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

// serveLook answers another node.
func (f *Fleet) serveLook(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	var a lookArgs
	if err := json.Unmarshal(request, &a); err != nil || slices.ContainsFunc(a.Shards, func(s ids.Shard) bool { return !f.door.Exists(s) }) {
		return 0, nil, owner.RequestError("a malformed look for devices")
	}
	part, err := f.lookHere(ctx, &a)
	if err != nil {
		return 0, nil, err
	}
	answer, err := owner.Encode(dst, part)
	return 0, answer, err
}

// join adds the part of another node.
func (p *lookPart) join(other *lookPart) {
	if p.AsOf.IsZero() || !other.AsOf.IsZero() && other.AsOf.Before(p.AsOf) {
		p.AsOf = other.AsOf
	}
	if other.Upto != nil && (p.Upto == nil || other.Upto.Compare(*p.Upto) < 0) {
		p.Upto = other.Upto
	}
	if other.Summary != nil {
		p.Summary.merge(other.Summary)
	}
	p.Total += other.Total
	p.Census.sum(other.Census)
	p.Devices = append(p.Devices, other.Devices...)
}

// cut leaves the devices of one page: those before the place up to which all have looked.
func (p *lookPart) cut(limit int) {
	slices.SortFunc(p.Devices, func(a, b placed) int { return a.Place.Compare(b.Place) })
	if p.Upto != nil {
		at, found := slices.BinarySearchFunc(p.Devices, *p.Upto, func(d placed, upto roster.Place) int { return cmp.Compare(d.Place.Compare(upto), 0) })
		if found {
			at++
		}
		p.Devices = p.Devices[:at]
	}
	if len(p.Devices) > limit {
		p.Devices = p.Devices[:limit]
		p.Upto = &p.Devices[limit-1].Place
	}
}

// cursorOf is the order and a place in it.
func cursorOf(p roster.Place, o words.Order) string {
	raw, err := json.Marshal(p)
	if err != nil {
		panic("fleet: " + err.Error()) // numbers and a text
	}
	return base64.RawURLEncoding.EncodeToString(append([]byte{byte(o)}, raw...))
}

func placeCursor(cursor string, o words.Order) (*roster.Place, error) {
	if cursor == "" {
		return nil, nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(cursor)
	var p roster.Place
	if err != nil || len(cursor) > filter.MaxCursor || len(raw) == 0 || raw[0] != byte(o) || json.Unmarshal(raw[1:], &p) != nil {
		return nil, backend.Refuse(backend.ErrBadRequest, "The cursor %q is none of this list.", cursor)
	}
	return &p, nil
}
