package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/internal/domain/dropped"
)

const (
	// maxPart is how many values of a message one turn stores.
	maxPart = 1024
	// smallBody is the size up to which a body is no backlog: a value takes two bytes or more.
	smallBody = 2 * maxPart
	// maxBacklogs is how many backlogs of a shard make further Sends and notifications wait.
	maxBacklogs = 4
	// partPause is how often an endpoint looks whether the last part is committed.
	partPause = time.Millisecond
)

// backlog is a message with more than maxPart values. The endpoint stores it in parts, oldest
// first, each when the one before is committed. Other devices are served in between.
//
// Each part is stored as a message of its own would be, with its last values and alarms. So a
// device that sends the backlog again after a crash finds a consistent beginning of it.
type backlog struct {
	nodes    []lwm2m.Node               // that are left
	counts   map[lwm2m.Path]int         // of the values in the whole message
	units    map[lwm2m.Path]lwm2m.Value // without a time: they hold for all parts, and come with the last
	message  history.Message
	received time.Time
	from     origin
	tenant   string // of the device when the message came

	undecoded  bool // a decoder had no room for a value: later parts do not clear its alarm
	committing bool
	wake       time.Time
	stored     func(now time.Time, fx *Effects) // is called with the last part; may be nil
	next       *backlog
}

func isBacklog(nodes []lwm2m.Node) bool { return len(nodes) > maxPart }

// addBacklog queues the values of a message for the next ticks.
func (e *Endpoint) addBacklog(now time.Time, nodes []lwm2m.Node, from origin) {
	b := &backlog{
		nodes: sortByTime(now, nodes), counts: map[lwm2m.Path]int{}, units: map[lwm2m.Path]lwm2m.Value{}, message: history.Message{Values: len(nodes)},
		received: now, from: from, tenant: e.reg().Tenant, wake: now.Add(partPause),
	}
	for i := range nodes {
		b.counts[nodes[i].Path]++
		if n := &nodes[i]; n.At == 0 && n.Path.Resource() == protocol.SensorUnits {
			b.units[n.Path] = n.Value
		}
	}
	if e.backlog == nil {
		e.backlog = b
	} else {
		e.lastBacklog().next = b
	}
	e.shard.backlogs++
}

func (e *Endpoint) lastBacklog() *backlog {
	b := e.backlog
	for b.next != nil {
		b = b.next
	}
	return b
}

func (e *Endpoint) dropBacklog() {
	e.backlog = e.backlog.next
	e.shard.backlogs--
	e.shard.mapped = mapping.Result{}
}

// takesBacklog reports whether there is room for a backlog that the device sends unasked.
func (e *Endpoint) takesBacklog() bool { return e.backlog == nil && e.shard.backlogs < maxBacklogs }

// mustWait reports whether a Send stays unanswered until the device repeats it. That holds for
// the repeated last block of the backlog that is being stored, and for a body without room.
func (e *Endpoint) mustWait(m *coap.Message) bool {
	if e.takesBacklog() {
		return false
	}
	block, blocked, _ := m.Block(coap.OptBlock1)
	return blocked && e.backlog != nil || !block.More && block.Offset()+len(m.Payload) > smallBody
}

// storeNextPart stores a part of the oldest backlog, unless the last part is still on its way.
func (e *Endpoint) storeNextPart(now time.Time, fx *Effects) {
	b := e.backlog
	if b.wake = now.Add(partPause); b.committing {
		return
	}
	if !e.known || e.reg().Released || e.reg().Tenant != b.tenant {
		cause := dropped.Moved
		if e.known && e.reg().Released {
			cause = dropped.Released
		}
		noteDropped(e, now, b.tenant, cause, dropped.Work{Values: len(b.nodes)}, &fx.Batch)
		e.dropBacklog()
		return
	}
	size := partSize(b.nodes)
	e.shard.storing = b
	defer func() { e.shard.storing = nil }()
	from := b.from
	if size < len(b.nodes) { // a later part would clear their alarms
		from.unreadable = nil
	}
	e.storePart(b.received, b.nodes[:size], from, fx)
	if b.nodes = b.nodes[size:]; len(b.nodes) > 0 {
		b.committing = true
		fx.Replies = append(fx.Replies, func(error) { b.committing = false })
		return
	}
	if e.dropBacklog(); b.stored != nil {
		b.stored(now, fx)
	}
	e.rules().TimerFired(e.shard.handling.now, fx) // one that fired meanwhile did nothing
}

// partSize is how many nodes the next part has. It keeps the values of one time together, or
// failing that those of one object instance, because they form one measurement or position.
func partSize(nodes []lwm2m.Node) int {
	if len(nodes) <= maxPart {
		return len(nodes)
	}
	size := 0
	for i := maxPart; i > 0; i-- {
		switch last, next := &nodes[i-1], &nodes[i]; {
		case last.At != next.At:
			return i
		case size == 0 && instanceOf(last.Path) != instanceOf(next.Path):
			size = i
		}
	}
	return cmp.Or(size, maxPart)
}

// instanceOf orders paths by object and instance.
func instanceOf(p lwm2m.Path) uint32 {
	if p.Len() < 2 {
		return 0
	}
	return uint32(p.Object())<<16 | uint32(p.Instance())
}

// sortByTime returns a copy of nodes in order of time, then of object instance, then as they came.
func sortByTime(now time.Time, nodes []lwm2m.Node) []lwm2m.Node {
	type key struct {
		time            int64
		instance, index uint32
	}
	keys := make([]key, len(nodes))
	for i := range nodes {
		keys[i] = key{nodes[i].At.Order(now), instanceOf(nodes[i].Path), uint32(i)}
	}
	slices.SortFunc(keys, func(a, b key) int {
		if a.time != b.time {
			return cmp.Compare(a.time, b.time)
		}
		return cmp.Or(cmp.Compare(a.instance, b.instance), cmp.Compare(a.index, b.index))
	})
	sorted := make([]lwm2m.Node, len(nodes))
	for i, k := range keys {
		sorted[i] = nodes[k.index]
	}
	return sorted
}

// confirmSendWhenStored answers a Send with the last part of its backlog.
func (e *Endpoint) confirmSendWhenStored(d *Datagram) {
	request := &Datagram{Path: d.Path, Message: *d.Message.Clone(), received: d.received.ForLaterResponse()}
	e.lastBacklog().stored = func(now time.Time, fx *Effects) {
		if e.conn().Traits().TracksAddress {
			request.Path = e.at.Path
		}
		e.confirmSend(now, request, fx)
	}
}

// answerLineWhenStored ends a line with the last part of its answer, if the operation is still there.
func (e *Endpoint) answerLineWhenStored(t *lineTask, result command.Result) {
	t.op.Attempt.Token = "" // a repeat of the answer is not taken again
	result.Nodes = nil
	line := t.op.Line
	e.lastBacklog().stored = func(now time.Time, fx *Effects) {
		if e.active(t.op.ID) == t.op && t.op.Line == line {
			e.answerLine(now, t, result, fx)
		}
	}
}
