package shell

import (
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
)

// While disk reads are slow, an event loop does not block to read a device's records. It sets the message aside
// ("parks" it) while another goroutine prefetches the records into the store's cache. The loop then handles the message
// as usual and reads the records itself, so it never sees stale data. Later messages for the same device or routing
// entry are parked behind the first, which preserves their order.
const (
	// maxReaders is the maximum number of devices and routing entries that a node prefetches concurrently.
	maxReaders = 32
	// enoughParked is the number of parked messages at which an event loop leaves further uncached devices in the
	// overload queue. That many messages are enough to keep all prefetching goroutines busy.
	enoughParked = 1024
	// maxRecordsAhead is the maximum number of records of one class that are prefetched for one device, or as the
	// second class of a warm-up step.
	maxRecordsAhead = 4096
)

// WaitsForDisk reports whether so many messages are waiting for disk reads that any other use of the disk would delay
// devices. The threshold is maxReaders messages.
func (s *Shell) WaitsForDisk() bool {
	var parked int64
	for _, l := range s.loops {
		parked += l.publishedParked.Load()
	}
	return parked >= maxReaders
}

// parkingKey identifies what a message is waiting to have read from disk: either a routing entry or a device's records.
// Only one of its fields is set.
type parkingKey struct {
	// sign is the key of the routing entry.
	sign wire.Sign
	// handle is the first 32 bits of the device's endpoint ID.
	handle uint32
}

// parkForSign sets the datagram m aside while its routing entry is prefetched from a slow disk, so that the event loop
// does not block. It returns true if it has taken over m, and false if the caller should handle m now.
func (l *loop) parkForSign(s *shard, m *message) bool {
	if len(s.parked) == 0 && !l.options.ReadsAreSlow() {
		return false
	}
	_, isPosted := s.posts[m.to.sign]
	_, isCached := s.hints.find(m.to.sign)
	return l.park(s, parkingKey{sign: m.to.sign}, m, !isPosted && !isCached && !m.isSignRead)
}

// parkForDevice sets m aside while a device's records are prefetched from a slow disk, so that the event loop does not
// block. It returns true if it has taken over m, and false if the caller should handle m now.
func (l *loop) parkForDevice(s *shard, id ids.Endpoint, m *message) bool {
	if len(s.parked) == 0 && !l.options.ReadsAreSlow() {
		return false
	}
	// No prefetch is needed for a device in memory, or for a datagram addressed to a device whose template is cached.
	_, hasTemplate := s.RememberedTenant(id)
	isWarm := s.cells.first(id.Handle()) != nil || hasTemplate && m.isDatagram() && m.to.kind == toEndpoint
	return l.park(s, parkingKey{handle: id.Handle()}, m, !isWarm && !m.isDeviceRead)
}

// park sets m aside while the records that it needs are read from disk in the background. Messages with the same key
// stay in order. If too many messages are waiting, m is discarded with ErrBusy.
//
// It returns false if m need not wait, in which case the caller must handle it.
func (l *loop) park(s *shard, key parkingKey, m *message, isCold bool) bool {
	// m waits behind earlier messages for the same key, or if its records are not cached (isCold) and the disk is slow.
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

// readAhead loads into the store's cache the records that are needed to handle a message for the given destination. It
// ignores errors, because the event loop reads the records again and handles any error then.
func readAhead(state wire.Reader, shard ids.Shard, to Destination) {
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

// skim loads up to n records of the key range [from, to) into the store's cache, by reading and discarding them. It
// returns the key at which to continue, or nil at the end of the range or after an error.
func skim(state wire.Reader, shard ids.Shard, class wire.Class, from, to []byte, n int) (next []byte) {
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

// handleUnparked resumes the messages whose records have been prefetched from disk. It limits its work to one pass of
// the event loop, and leaves the remaining messages for the next call.
func (l *loop) handleUnparked() {
	n := min(len(l.unparked), maxTurn/l.messageWeight())
	for _, handle := range l.unparked[:n] {
		handle()
	}
	l.unparked = slices.Delete(l.unparked, 0, n)
}

// unpark resumes the messages that were waiting for the disk read identified by key. They keep their original order.
// Under overload, they may be queued instead of being handled immediately.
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
