package endpoint

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/reading"
	"dormouse/internal/util/timing"
)

// maxValues bounds the resources of a device whose last value is kept.
const maxValues = 10000

// LastValue is the record of wire.ClassValue.
type LastValue struct {
	Value    lwm2m.Value
	At       time.Time // by the device's clock where Stamped, else of reception
	Stamped  bool
	Received time.Time
	// Outdated says that a command may have changed the value since. It is stored from format level 3 on.
	Outdated bool
	// doubt says why the next reading may have the same stamp. It is stored from format level 4 on.
	doubt reading.Doubt
}

// The bits of the first byte of a stored LastValue.
const (
	valueStamped = 1 << iota
	valueOutdated
	valueDoubt // and the next bit
)

// Time is when the device had the value: its own stamp, unless that is one which a
// clock that was never set gives, before 2001 or more than a day ahead. The time of
// reception stands in its place then, and where there is none: no time means now
// (RFC 8428 section 4.5.3).
func (v *LastValue) Time() time.Time {
	if !v.Stamped || !reading.Trusted(v.At, v.Received) {
		return v.Received
	}
	return v.At
}

// Append appends the stored form (docs/formats/endpoint.md).
func (v *LastValue) Append(dst []byte) []byte {
	flags := byte(v.doubt)*valueDoubt | flagIf(v.Stamped, valueStamped) | flagIf(v.Outdated, valueOutdated)
	dst = append(dst, flags)
	dst = wire.AppendTime(dst, v.Received)
	if v.Stamped {
		dst = binary.AppendVarint(dst, v.At.UnixNano())
	}
	return lwm2m.AppendValue(dst, v.Value)
}

// ParseLastValue reads what Append wrote; it copies what it keeps.
func ParseLastValue(b []byte) (v LastValue, err error) {
	f := wire.NewFields(b)
	flags := f.Byte()
	v.Stamped, v.Outdated, v.doubt = flags&valueStamped != 0, flags&valueOutdated != 0, reading.Doubt(flags/valueDoubt&3)
	v.Received = f.Time()
	v.At = v.Received
	if v.Stamped {
		v.At = time.Unix(0, f.Varint())
	}
	value, n, err := lwm2m.ParseValue(f.Peek())
	if err != nil {
		return v, ErrRecord
	}
	f.Cut(n)
	v.Value = value
	if f.Err() != nil {
		return v, ErrRecord
	}
	return v, nil
}

// store maps the values of a message, and keeps the newest one of each resource: a
// history that comes late never overwrites what is newer. A backlog is stored in later turns.
func (e *Endpoint) store(now time.Time, nodes []lwm2m.Node, from origin, fx *Effects) {
	if e.isGateway() && showValuesToGateway(e, now, nodes, &from, fx) {
		return
	}
	from.storedAt = now
	now = from.via.Arrival(cmp.Or(from.heldSince, now))
	if e.at.Gateway != 0 && len(nodes) > 0 {
		e.noteContact(timing.Max(now, e.at.LastContact))
	}
	timed := e.hasDeviceTimes(nodes)
	nodes = e.applyTimes(now, nodes, timed, &from)
	if len(nodes) > 0 && !e.listingSuffices(nodes, &from) && !e.loadValues(timed) {
		fx.Fail(errValues)
	}
	from.lists = e.readLists(now, nodes, &from)
	noteSoftware(e, now, nodes, &from, fx)
	dropOmittedInstances(e, nodes, &from, fx)
	if len(from.unreadable) > 0 { // they have kept their instances and timestamps in place
		nodes = slices.DeleteFunc(nodes, isUnreadable)
	}
	from.readings = e.gatherReadings(now, nodes)
	if isBacklog(nodes) {
		e.addBacklog(now, nodes, from)
		return
	}
	e.storePart(now, nodes, from, fx)
}

// storePart stores a message, or a part of a backlog.
func (e *Endpoint) storePart(now time.Time, nodes []lwm2m.Node, from origin, fx *Effects) {
	if fx.Failed != nil {
		return
	}
	logged := e.wants(changelog.Values)
	if logged && from.readings != nil {
		from.recognized = recognized{}
	}
	e.report(now, nodes, &from, fx)
	evaluateRules(e, now, nodes, &from, fx)
	if logged {
		e.logValues(now, nodes, &from, fx)
	}
	if from.lists != nil {
		e.dropValues(fx, from.lists.ended)
		e.rules().DropInstances(from.storedAt, from.lists.ended, fx)
	}
	if e.at.Updating && !from.overtaken {
		e.firmware().Tell(from.storedAt, firmware.Reported{Nodes: nodes}, fx)
	}
	if len(nodes) == 0 {
		return
	}
	newest := e.newestValues(now, nodes, &from)
	if e.values == nil {
		e.listed.recent = slices.Grow(e.listed.recent, len(newest))
	}
	for _, n := range newest {
		e.storeOne(now, n, &from, fx)
	}
}

// newestValues returns the value of each resource that its alarm rule has seen last, in the order of paths.
func (e *Endpoint) newestValues(now time.Time, nodes []lwm2m.Node, from *origin) []lwm2m.Node {
	if areDistinctResources(nodes) {
		return nodes
	}
	newest, places := make([]lwm2m.Node, 0, min(len(nodes), 64)), make(map[lwm2m.Path]int, min(len(nodes), 64))
	isOld := func(n *lwm2m.Node) bool { return e.judge(now, n.Path, n.At, from).Kind == reading.Old }
	for _, n := range nodes {
		switch i, found := places[n.Path]; {
		case n.Path.Len() < 3:
		case !found:
			places[n.Path], newest = len(newest), append(newest, n)
		case !isOld(&n) && (n.At.Order(now) >= newest[i].At.Order(now) || isOld(&newest[i])):
			newest[i] = n
		}
	}
	lwm2m.SortNodes(newest)
	return newest
}

// areDistinctResources reports that nodes are values of resources in the order of their paths, one of each.
func areDistinctResources(nodes []lwm2m.Node) bool {
	for i := range nodes {
		if nodes[i].Path.Len() < 3 || i > 0 && nodes[i-1].Path.Compare(nodes[i].Path) >= 0 {
			return false
		}
	}
	return true
}

func (e *Endpoint) storeOne(now time.Time, n lwm2m.Node, from *origin, fx *Effects) {
	verdict := e.judge(now, n.Path, n.At, from)
	v := LastValue{Value: n.Value, Received: now}
	if r := from.readings[n.Path]; r != nil {
		v.doubt = r.Doubt(verdict, e.delivery(now, from))
	}
	v.At, v.Stamped = n.At.Resolve(now)
	_, known := e.values[n.Path]
	switch {
	case verdict.Kind == reading.Old, from.lists != nil && from.lists.ended(n.Path):
		return
	case !known && len(e.values) >= maxValues:
		e.profile().saw(n.Path, &v, from)
		e.valueNotKept(from.storedAt, now, n.Path, fx)
		return
	}
	e.profile().saw(n.Path, &v, from)
	if n.Path == firmwareVersionPath && strings.Contains(e.reg().Settings.Fragments, platform.FirmwareFragment) {
		e.installed().FollowFirmwareVersion(n.Value)
	}
	e.campaigns().SawValue(now, &n)
	e.observer().NoteValue(n.Path, n.Value)
	if e.values == nil {
		e.listed.put(n.Path, &v)
	} else {
		e.values[n.Path] = newKnownValue(&v)
	}
	e.countValues()
	if e.shard.Env.level() < format.Fourth {
		v.doubt = reading.NoDoubt
	}
	fx.Batch.Put(wire.ClassValue, wire.ValueKey(e.id, n.Path), v.Append(make([]byte, 0, 64)))
}

func (e *Endpoint) dropValue(p lwm2m.Path, fx *Effects) {
	if k := e.profile().kept(); k != nil {
		k.Forget(p)
	}
	e.observer().NoteValue(p, lwm2m.Value{})
	delete(e.values, p)
	e.countValues()
	fx.Batch.Delete(wire.ClassValue, wire.ValueKey(e.id, p))
}

func (e *Endpoint) countValues() {
	e.at.Values = uint32(len(e.values) + len(e.listed.resources))
	e.saveContact = true
}

// readValues makes sure that e.values is read; false: the store failed.
func (e *Endpoint) readValues() bool { return e.loadValues(false) }

// loadValues is readValues for a message. If timed is true, the message has times of the device.
func (e *Endpoint) loadValues(timed bool) bool {
	if e.values != nil {
		return true
	}
	e.values = make(map[lwm2m.Path]knownValue, e.at.Values)
	if e.at.Values > 0 && e.scanValues(timed) != nil {
		e.values = nil
		return false
	}
	for i := range e.listed.recent {
		e.values[e.listed.recent[i].path] = newKnownValue(&e.listed.recent[i].LastValue)
	}
	e.listed = listing{}
	return true
}

func (e *Endpoint) scanValues(timed bool) error {
	prefix := wire.EndpointKey(e.id)
	add := func(key, value []byte) {
		p, _, malformed := lwm2m.ParseStoredPath(key[len(prefix):])
		if v, err := ParseLastValue(value); err == nil && malformed == nil {
			e.values[p] = newKnownValue(&v)
		}
	}
	if e.shard.ScanValues != nil && timed { // as its next message will be
		err := e.shard.ScanValues(e.id, add)
		e.shard.NoteReadError(err)
		return err
	}
	return e.shard.state().Scan(e.shard.ID, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		add(key, value)
		return true
	})
}
