package endpoint

import (
	"hash/crc32"
	"reflect"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// A request can itself be the reason why a device restarts or loses its connection, for example because the response is
// too long. It would then be sent again whenever the device returns, and no request behind it would get its turn. The
// shard therefore counts how often each request has been interrupted since the device has last answered it. At a limit,
// the next attempt ends with agenda.ErrInterrupted without being sent, whatever kind of work it belongs to.
//
// The counts outlive an endpoint's time in memory, but are not stored. A new leader counts from the beginning.

const (
	// maxQuickInterruptions is how often a request may be interrupted in quick succession before it fails. Quick means
	// at most quickInterruptionGap apart.
	maxQuickInterruptions = 4
	quickInterruptionGap  = 10 * time.Minute
	// maxInterruptions limits the interruptions of a request regardless of the time between them. It is higher than
	// maxQuickInterruptions, because a healthy device may accept requests at only some of its check-ins.
	maxInterruptions = 25
	// maxInterruptedRequests is the maximum number of requests for which a shard keeps a count. At the limit, a new
	// entry evicts an arbitrary one.
	maxInterruptedRequests = 1024
)

// requestKey identifies a request to a device by its content, so that all attempts to send the request have the same
// key.
type requestKey struct {
	device    ids.Endpoint
	kind      reflect.Type  // of the task, because several kinds of work may send the same Read
	operation ids.Operation // 0 for the server's own work
	method    coap.Code
	path      string
	observe   int
	payload   uint32 // a checksum
}

func requestKeyOf(device ids.Endpoint, t task) requestKey {
	r := &t.out().request
	key := requestKey{
		device: device, kind: reflect.TypeOf(t),
		method: r.Method, path: r.Path, observe: r.Observe, payload: crc32.ChecksumIEEE(r.Payload),
	}
	if op := t.operation(); op != nil {
		key.operation = op.ID
	}
	return key
}

type interruptionCount struct {
	all, quick int
	last       time.Time
	isGivenUp  bool // an attempt has been given up since the last interruption
}

// interruptions counts how often each request in a shard was interrupted because its device registered again,
// de-registered or disconnected. The zero value is ready for use.
type interruptions struct {
	counts map[requestKey]interruptionCount
}

// noteEnd updates the count of how often t's request was interrupted, after an attempt has ended. A sent request counts
// as interrupted if the device registered, de-registered or disconnected instead of responding. A response resets the
// count.
func (in *interruptions) noteEnd(now time.Time, device ids.Endpoint, t task, end agenda.End) {
	isByDevice := end.Stop == agenda.Registered || end.Stop == agenda.SignedOff || end.Stop == agenda.Disconnected
	switch {
	case isByDevice && t.out().unwritten < t.out().transmissions:
		in.add(now, requestKeyOf(device, t))
	case end.Answered() && len(in.counts) > 0:
		delete(in.counts, requestKeyOf(device, t))
	}
}

func (in *interruptions) add(now time.Time, key requestKey) {
	if in.counts == nil {
		in.counts = map[requestKey]interruptionCount{}
	}
	count, isKnown := in.counts[key]
	if !isKnown && len(in.counts) == maxInterruptedRequests {
		for other := range in.counts {
			delete(in.counts, other)
			break
		}
	}
	if now.Sub(count.last) > quickInterruptionGap {
		count.quick = 0
	}
	in.counts[key] = interruptionCount{all: count.all + 1, quick: count.quick + 1, last: now}
}

// giveUp reports whether t's request has been interrupted so often that it must fail without being sent. It returns
// true only once until the next interruption, so a later attempt is sent again, in case the cause has gone away.
func (in *interruptions) giveUp(device ids.Endpoint, t task) bool {
	if len(in.counts) == 0 {
		return false
	}
	key := requestKeyOf(device, t)
	count := in.counts[key]
	if count.isGivenUp || count.quick < maxQuickInterruptions && count.all < maxInterruptions {
		return false
	}
	count.isGivenUp = true
	in.counts[key] = count
	return true
}

// disconnect ends the request in progress because the device has lost or replaced its connection or session.
func (e *Endpoint) disconnect(now time.Time, fx *Effects) {
	e.stop(now, agenda.Disconnected)
	e.shelve(now, fx)
}
