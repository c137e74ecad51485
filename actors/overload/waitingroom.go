package overload

import "time"

// MaxWait is the maximum time that a datagram stays queued. It is shorter than the time after which a
// CoAP client gives up, which is at least 62 s (RFC 7252 section 4.8).
const MaxWait = 60 * time.Second

// Limits on the datagrams that one device may have in the overload queue. When a device reaches an eighth of
// either limit, it moves to a separate line for nearly full devices (the constant crowded).
const (
	maxDatagrams  = 128
	maxPlaceBytes = 32 << 10
	crowdedShare  = 8
)

// tenantShare limits a tenant's memory in the overload queue to this multiple of the memory that is still
// free (Choudhury and Hahne, "Dynamic queue length thresholds"). A single tenant can therefore fill at most
// 8/9 of the queue, and a tenant with little traffic always finds space. The factor is doubled for urgent
// datagrams, so that they still fit when many of the tenant's devices wake at once.
const tenantShare = 8

// WaitingRoom is the overload queue. It has one queue slot, called a place, for each waiting device. Devices
// are identified by their handles, and times are durations since an arbitrary fixed instant.
type WaitingRoom struct {
	cells     cells
	places    map[uint32]place
	turns     turns[*tenant]
	tenants   map[string]*tenant
	byIndex   []*tenant
	serial    uint32 // the serial number of the newest place
	datagrams int
}

type place struct {
	chain
	since     time.Duration
	serial    uint32
	tenant    uint32 // index in WaitingRoom.byIndex; not a pointer, so that the garbage collector need not scan places
	datagrams uint8
	line      uint8
}

// WaitingEntry is a datagram to be added to the overload queue.
type WaitingEntry struct {
	Handle uint32
	Tenant string // used only if the device has no queue slot yet
	Urgent bool   // moves the device's slot to the tenant's urgent line
	Held   bool   // keeps the device's slot from being served until WaitingRoom.Advance
	// Cold says that the device is about to become cheaper to serve. Its slot lets the tenant's other devices
	// go first until WaitingRoom.Warmed. Like Tenant, it is used only if the device has no queue slot yet.
	Cold    bool
	Arrived time.Duration
	Record  []byte // the datagram's data, which must not be empty; Add copies it
}

// NewWaitingRoom returns an overload queue with the given capacity in bytes. The capacity uses physical memory
// only while it holds datagrams. The caller must close the WaitingRoom.
func NewWaitingRoom(bytes int) (*WaitingRoom, error) {
	c, err := newCells(bytes)
	return &WaitingRoom{cells: c}, err
}

// Close releases the queue's memory.
func (r *WaitingRoom) Close() { r.cells.close() }

// Devices returns the number of devices that have queued datagrams.
func (r *WaitingRoom) Devices() int { return len(r.places) }

// Datagrams returns the total number of queued datagrams.
func (r *WaitingRoom) Datagrams() int { return r.datagrams }

// Bytes returns the amount of memory that the queued datagrams occupy.
func (r *WaitingRoom) Bytes() int { return r.cells.used * cellSize }

// Has reports whether the device with the given handle has queued datagrams.
func (r *WaitingRoom) Has(handle uint32) bool {
	_, found := r.places[handle]
	return found
}

// Add appends the entry's record to its device's queue slot, creating the slot if necessary. It returns
// false, and drops the record, if the slot or the tenant's share of the memory is full.
func (r *WaitingRoom) Add(e WaitingEntry) bool {
	p, found := r.places[e.Handle]
	if !found {
		r.serial++
		p = place{since: e.Arrived, serial: r.serial, tenant: r.tenantIndex(e.Tenant), line: usual}
		if e.Cold {
			p.line = cold
		}
	}
	size := int(p.size) + len(e.Record)
	more := (cellsFor(size) - cellsFor(int(p.size))) * cellSize
	free := len(r.cells.memory) - r.Bytes()
	share := tenantShare
	if e.Urgent {
		share *= 2
	}
	fits := p.datagrams < maxDatagrams && (!found || size <= maxPlaceBytes) &&
		(more == 0 || more <= free && r.byIndex[p.tenant].bytes < share*free)
	if !fits && !found {
		return false
	}
	if fits {
		r.cells.append(&p.chain, e.Record)
		r.byIndex[p.tenant].bytes += more
		p.datagrams++
		r.datagrams++
	}
	line := p.line
	if e.Held {
		line = held
	} else if e.Urgent {
		line = urgent
	} else if p.datagrams >= maxDatagrams/crowdedShare || size >= maxPlaceBytes/crowdedShare {
		line = max(line, crowded)
	}
	if found && line == p.line {
		r.places[e.Handle] = p
	} else {
		r.putInLine(e.Handle, p, line)
	}
	return fits
}

// putInLine stores a device's queue slot p, and appends it to one of its tenant's waiting lines. It also adds
// that line and the tenant to the round-robin schedule, as far as the line takes part in it.
func (r *WaitingRoom) putInLine(handle uint32, p place, line uint8) {
	p.line = line
	r.places[handle] = p
	t := r.byIndex[p.tenant]
	l := &t.lines[line]
	l.tickets = append(l.tickets, ticket{handle, p.serial})
	if line != held && line != cold {
		t.enlist(l)
	}
	if line != held {
		r.turns.enlist(t)
	}
}

// tenantIndex returns the index of the named tenant in r.byIndex, adding the tenant if necessary.
func (r *WaitingRoom) tenantIndex(name string) uint32 {
	if r.places == nil {
		r.places = map[uint32]place{}
		r.tenants = map[string]*tenant{}
	}
	t := r.tenants[name]
	if t == nil {
		t = &tenant{index: uint32(len(r.byIndex))}
		r.tenants[name] = t
		r.byIndex = append(r.byIndex, t)
	}
	return t.index
}

// Advance gives priority to the waiting devices that the predicate selects, by moving their queued datagrams
// to the urgent line. This also releases datagrams that were being held back.
func (r *WaitingRoom) Advance(which func(handle uint32) bool) {
	for handle, p := range r.places {
		if p.line != urgent && which(handle) {
			r.putInLine(handle, p, urgent)
		}
	}
}

// Handles returns, in random order, the handles of the devices that have queued datagrams and that the
// predicate selects.
func (r *WaitingRoom) Handles(which func(handle uint32) bool) (handles []uint32) {
	for handle := range r.places {
		if which(handle) {
			handles = append(handles, handle)
		}
	}
	return handles
}

// HasTurns reports whether Next may find a device to serve. If it returns false, Next is certain to
// find none.
func (r *WaitingRoom) HasTurns() bool { return len(r.turns.order) > 0 }

// Next dequeues all datagrams of the next device in round-robin order, and appends their records to dst. It
// returns dst unchanged if no device can be served.
func (r *WaitingRoom) Next(dst []byte) []byte {
	for {
		t, found := r.turns.next()
		if !found {
			return dst
		}
		l := t.nextLine()
		head := l.pop()
		// A slot that is held may still have a ticket in the line in which it waited before. Advance gives it
		// a new ticket.
		if p, valid := r.placeOf(head); valid && p.line != held {
			t.owed = int(p.datagrams) - 1
			l.owed = int(p.datagrams) - 1
			return r.Take(dst, head.handle)
		}
	}
}

// Take dequeues all datagrams of the given device, ignoring the round-robin order, and appends their records
// to dst. It returns dst unchanged if the device has no queued datagrams.
func (r *WaitingRoom) Take(dst []byte, handle uint32) []byte {
	p, found := r.places[handle]
	if found {
		dst = r.cells.read(dst, p.chain)
		r.remove(handle, p)
	}
	return dst
}

// Expire drops the queue slots that have waited longer than MaxWait. It returns the number of dropped
// datagrams, and the longest waiting time among the slots that remain at the heads of the lines.
func (r *WaitingRoom) Expire(now time.Duration) (dropped int, longest time.Duration) {
	for _, t := range r.byIndex {
		for i := range t.lines {
			for l := &t.lines[i]; !l.empty(); l.pop() {
				p, valid := r.placeOf(l.tickets[0])
				if valid && now-p.since <= MaxWait {
					longest = max(longest, now-p.since)
					break
				}
				if valid {
					dropped += int(p.datagrams)
					r.remove(l.tickets[0].handle, p)
				}
			}
		}
	}
	return dropped, longest
}

func (r *WaitingRoom) placeOf(t ticket) (p place, valid bool) {
	p, found := r.places[t.handle]
	return p, found && p.serial == t.serial
}

// remove deletes a device's queue slot and frees its cells. After the last slot is removed, it discards
// the maps as well, because Go maps never shrink.
func (r *WaitingRoom) remove(handle uint32, p place) {
	delete(r.places, handle)
	r.cells.free(p.chain)
	r.byIndex[p.tenant].bytes -= cellsFor(int(p.size)) * cellSize
	r.datagrams -= int(p.datagrams)
	if len(r.places) == 0 {
		r.cells.reset()
		*r = WaitingRoom{cells: r.cells}
	}
}
