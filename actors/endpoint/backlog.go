package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/dropped"
	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
)

const (
	// maxPart is the maximum number of a message's values that the endpoint stores in one turn.
	maxPart = 1024
	// smallBody is the payload size in bytes up to which a message never has to be stored in parts. A value takes at
	// least two bytes, so such a payload has at most maxPart values.
	smallBody = 2 * maxPart
	// maxBacklogs is the number of backlogs in a shard at which further large Sends and notifications must wait.
	maxBacklogs = 4
	// partPause is the interval at which an endpoint checks whether the previous part has been committed.
	partPause = time.Millisecond
)

// backlog is a device message with too many values to store in one commit. Its values are committed in parts, oldest
// first, so that other devices can be served in between.
//
// Each part is stored like a separate message, so a crash between two parts leaves consistent data.
type backlog struct {
	nodes    []lwm2m.Node               // the values that have not been stored yet
	counts   map[lwm2m.Path]int         // the number of values for each path in the whole message
	units    map[lwm2m.Path]lwm2m.Value // units without a timestamp; they apply to all parts, but are in the last one
	message  history.Message
	received time.Time
	from     origin
	tenant   string // the device's tenant when the message arrived

	undecoded  bool // a decoder's queue rejected a value, so later parts must not clear its alarm
	committing bool
	wake       time.Time
	stored     func(now time.Time, fx *Effects) // is called with the last part; may be nil
	next       *backlog
}

func isBacklog(nodes []lwm2m.Node) bool { return len(nodes) > maxPart }

// addBacklog queues the values of a message that is too large to be stored at once. storeNextPart later stores them in
// parts, oldest first.
func (e *Endpoint) addBacklog(arrival time.Time, nodes []lwm2m.Node, from origin) {
	if e.at.Gateway == 0 { // only an end device stores the parts in the event of the datagram
		from.via.Late = false
	}
	b := &backlog{
		nodes: sortByTime(arrival, nodes), counts: map[lwm2m.Path]int{}, units: map[lwm2m.Path]lwm2m.Value{},
		message:  history.Message{Values: len(nodes)},
		received: arrival, from: from, tenant: e.reg().Tenant, wake: timing.Min(arrival, from.storedAt).Add(partPause),
	}
	for i := range nodes {
		b.counts[nodes[i].Path]++
		if n := &nodes[i]; n.At == 0 && n.Path.Resource() == devicetype.SensorUnits {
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
	e.shard.mapped = devicetype.MappingResult{}
}

// takesBacklog reports whether there is capacity for a message that is so large that it must be stored in parts. It
// returns false if this device already has such a message pending, or if the shard has maxBacklogs of them.
func (e *Endpoint) takesBacklog() bool { return e.backlog == nil && e.shard.backlogs < maxBacklogs }

// mustWait reports whether the server must ignore the data upload m (an LwM2M Send) because it is still storing earlier
// large messages. The device then gets no response and retransmits the upload later.
func (e *Endpoint) mustWait(m *coap.Message) bool {
	if e.takesBacklog() {
		return false
	}
	block, blocked, _ := m.Block(coap.OptBlock1)
	// Every block waits while this endpoint has a backlog. Otherwise only the end of a large payload waits.
	return blocked && e.backlog != nil || !block.More && block.Offset()+len(m.Payload) > smallBody
}

// storeNextPart stores the next group of values from the device's oldest pending large message. It stores nothing until
// the previous group has been committed.
func (e *Endpoint) storeNextPart(now time.Time, fx *Effects) {
	b := e.backlog
	b.wake = now.Add(partPause)
	if b.committing {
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
	from.storedAt = now
	if size < len(b.nodes) { // a later part would clear their alarms
		from.unreadable = nil
	}
	e.storeEarlierPart(b.received, b.nodes[:size], from, fx)
	b.nodes = b.nodes[size:]
	if len(b.nodes) > 0 {
		b.committing = true
		fx.Replies = append(fx.Replies, func(error) { b.committing = false })
		return
	}
	e.dropBacklog()
	if b.stored != nil {
		b.stored(now, fx)
	}
	e.rules().TimerFired(now, fx) // the rules ignore their timer while there is a backlog
}

func (e *Endpoint) storeEarlierPart(arrival time.Time, nodes []lwm2m.Node, from origin, fx *Effects) {
	e.shard.beginEarlierData(arrival)
	defer e.shard.endEarlierData()
	e.storePart(arrival, nodes, from, fx)
}

// partSize returns how many of the leading values to store in the next commit, at most maxPart. It avoids splitting
// values with the same timestamp or object instance, because they may form one measurement.
func partSize(nodes []lwm2m.Node) int {
	if len(nodes) <= maxPart {
		return len(nodes)
	}
	size := 0
	for i := maxPart; i > 0; i-- {
		last := &nodes[i-1]
		next := &nodes[i]
		switch {
		case last.At != next.At:
			return i
		case size == 0 && instanceOf(last.Path) != instanceOf(next.Path):
			size = i
		}
	}
	return cmp.Or(size, maxPart)
}

// instanceOf returns a key that sorts paths by object and instance.
func instanceOf(p lwm2m.Path) uint32 {
	if p.Len() < 2 {
		return 0
	}
	return uint32(p.Object())<<16 | uint32(p.Instance())
}

// sortByTime returns a copy of nodes that is sorted by time, then by object instance, then by original order.
func sortByTime(arrival time.Time, nodes []lwm2m.Node) []lwm2m.Node {
	type key struct {
		time            int64
		instance, index uint32
	}
	keys := make([]key, len(nodes))
	for i := range nodes {
		keys[i] = key{nodes[i].At.Order(arrival), instanceOf(nodes[i].Path), uint32(i)}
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

// confirmSendWhenStored delays the response to a large data upload (an LwM2M Send) until all of its values are stored.
func (e *Endpoint) confirmSendWhenStored(d *Datagram) {
	request := &Datagram{Path: d.Path, Message: *d.Message.Clone(), received: d.received.ForLaterResponse()}
	e.lastBacklog().stored = func(now time.Time, fx *Effects) {
		if e.conn().Traits().TracksAddress {
			request.Path = e.at.Path
		}
		e.confirmSend(now, request, fx)
	}
}

// answerLineWhenStored delays the completion of a command until all values in the device's large response are stored.
// The result is discarded if the command's operation has ended or moved on by then.
func (e *Endpoint) answerLineWhenStored(t *lineTask, result command.Result) {
	t.op.Attempt.Token = "" // so that a retransmitted response is not processed again
	result.Nodes = nil
	line := t.op.Line
	e.lastBacklog().stored = func(now time.Time, fx *Effects) {
		if e.active(t.op.ID) == t.op && t.op.Line == line {
			e.answerLine(now, t, result, fx)
		}
	}
}
