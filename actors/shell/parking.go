package shell

import (
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
)

// While reads are slow, a loop does not wait for the records of a device. It parks the message, and another goroutine
// reads the records and discards them, which leaves them in the store's cache. The loop then handles the message as
// usual, so nothing that it reads can be stale. Later messages for the same device or routing entry are parked behind
// the first.
const (
	// maxReaders is the number of devices and routing entries that a node reads at once.
	maxReaders = 32
	// enoughParked messages keep the readers busy, so further cold devices stay in the overload queue.
	enoughParked = 1024
	// maxRecordsAhead limits what a reader reads of one class for one device.
	maxRecordsAhead = 4096
)

// WaitsForDisk reports whether devices keep all readers busy, so that any other use of the disk delays them.
func (s *Shell) WaitsForDisk() bool {
	var parked int64
	for _, l := range s.loops {
		parked += l.publishedParked.Load()
	}
	return parked >= maxReaders
}

// parkingKey is what parked messages wait for: a routing entry, or else the devices with a handle.
type parkingKey struct {
	sign   wire.Sign
	handle uint32
}

// parkForSign parks a datagram whose routing entry is not in memory, and reports whether it has done so.
func (l *loop) parkForSign(s *shard, m *message) bool {
	if len(s.parked) == 0 && !l.options.ReadsAreSlow() {
		return false
	}
	_, isPosted := s.posts[m.to.sign]
	_, isCached := s.hints.find(m.to.sign)
	return l.park(s, parkingKey{sign: m.to.sign}, m, !isPosted && !isCached && !m.isSignRead)
}

// parkForDevice parks a message whose device is not in memory, and reports whether it has done so. A cached template is
// enough to handle a datagram, whereas all other messages need the device's stored records.
func (l *loop) parkForDevice(s *shard, id ids.Endpoint, m *message) bool {
	if len(s.parked) == 0 && !l.options.ReadsAreSlow() {
		return false
	}
	_, hasTemplate := s.RememberedTenant(id)
	isWarm := s.cells.first(id.Handle()) != nil || hasTemplate && m.isDatagram() && m.to.kind == toEndpoint
	return l.park(s, parkingKey{handle: id.Handle()}, m, !isWarm && !m.isDeviceRead)
}

func (l *loop) park(s *shard, key parkingKey, m *message, isCold bool) bool {
	earlier := s.parked[key]
	if earlier == nil && (!isCold || !l.options.ReadsAreSlow()) {
		return false
	}
	if l.parked >= 4*l.options.Inbox { // the disk hangs, or unknown senders flood the node
		l.discard(m, endpoint.ErrBusy)
		return true
	}
	s.parked[key] = append(earlier, *m)
	l.parked++
	if earlier == nil {
		to := m.to
		go func() {
			stage.Enter("read-ahead (parallel)")
			l.shell.readers <- struct{}{}
			readAhead(l.options.Env.State, s.ID, to)
			<-l.shell.readers
			l.inbox.post(func() { l.unparked = append(l.unparked, func() { l.unpark(s, key) }) })
		}()
	}
	return true
}

// readAhead reads the records that a message will need, and discards them. The loop will meet any error again.
func readAhead(state endpoint.State, shard ids.Shard, to Destination) {
	key := wire.EndpointKey(ids.Endpoint(to.value))
	switch to.kind {
	case toSign:
		_, _, _ = state.Get(shard, to.sign.Class, to.sign.Key(), nil)
		return
	case toHandle:
		key = skim(state, shard, wire.ClassContact, key[:4], wire.PrefixEnd(key[:4]), 0)
	}
	record, found, _ := state.Get(shard, wire.ClassContact, key, nil)
	var contact endpoint.Contact
	_ = contact.Parse(record)
	readIf := func(isNeeded bool, class wire.Class) {
		if isNeeded {
			_, _, _ = state.Get(shard, class, key, nil)
		}
	}
	readIf(found, wire.ClassRegistration)
	readIf(contact.SecretApart, wire.ClassSecret)
	readIf(contact.Rules, wire.ClassRuleState)
	readIf(!contact.Registered, wire.ClassProvision)
	readIf(contact.Updating, wire.ClassFirmware)
	readIf(contact.Campaigns, wire.ClassCampaigns)
	if contact.Values > 0 {
		skim(state, shard, wire.ClassValue, key, wire.PrefixEnd(key), maxRecordsAhead)
	}
	if contact.Active > 0 {
		_ = state.Scan(shard, wire.ClassActive, key, wire.PrefixEnd(key), false, func(active, _ []byte) bool {
			_, _, err := state.Get(shard, wire.ClassOperation, active[len(key):], nil)
			return err == nil
		})
	}
}

// skim reads up to n records and discards them. It returns the next key, or nil at the end of the range or after an error.
func skim(state endpoint.State, shard ids.Shard, class wire.Class, from, to []byte, n int) (next []byte) {
	_ = state.Scan(shard, class, from, to, false, func(key, _ []byte) bool {
		if n == 0 {
			next = slices.Clone(key)
			return false
		}
		n--
		return true
	})
	return next
}

// handleUnparked handles some of the messages whose records have been read.
func (l *loop) handleUnparked() {
	n := min(len(l.unparked), maxTurn/l.messageWeight())
	for _, handle := range l.unparked[:n] {
		handle()
	}
	l.unparked = slices.Delete(l.unparked, 0, n)
}

// unpark handles the messages that have waited for a key.
func (l *loop) unpark(s *shard, key parkingKey) {
	messages := s.parked[key]
	delete(s.parked, key)
	l.parked -= len(messages)
	for i := range messages {
		m := &messages[i]
		m.isSignRead = true
		m.isDeviceRead = key.sign == wire.Sign{}
		if !m.isDeviceRead && l.behind() { // it has not been through the overload queue yet
			l.enqueue(m)
		} else {
			l.dispatch(m)
		}
	}
}
