package decoding

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// A payload is held if it arrives before its device's model is known, and the filters of some decoders need
// that model. A held payload is stored like a job, in a queue that no decoder reads. It is therefore removed
// and counted together with the other jobs of its device or tenant.

// maxHeld is the maximum number of a tenant's held payloads in the shard, whose size is also limited to MaxBytes. Half
// of it exceeds the number of values in the largest message. Held payloads are counted separately, so that they block no decoder.
const maxHeld = 150_000

// heldMark precedes each decoder's name in the name of a queue of held payloads, as in "/acme/other". The name
// of a decoder cannot contain it.
const heldMark = "/"

// IsHeld reports whether the queue contains held payloads, which must not be sent to a decoder.
func (q Queue) IsHeld() bool { return strings.HasPrefix(q.Decoder, heldMark) }

// Held identifies a held payload.
type Held struct {
	Path  lwm2m.Path
	place Place
}

// Audience names the decoders that were mapped when a payload was held.
type Audience struct {
	Waiting []string // these may want the payload
	Settled []string // these have received the payload, or do not want it; stored from format level 8 on
}

// queueName returns a name such as "/acme/other//settled".
func (a Audience) queueName() string {
	name := heldMark + strings.Join(a.Waiting, heldMark)
	if len(a.Settled) == 0 {
		return name
	}
	return name + heldMark + heldMark + strings.Join(a.Settled, heldMark)
}

// Audience returns the decoders that the payload was held for.
func (h *Held) Audience() (a Audience) {
	waiting, settled, hasSettled := strings.Cut(strings.TrimPrefix(h.place.Decoder, heldMark), heldMark+heldMark)
	a.Waiting = strings.Split(waiting, heldMark)
	if hasSettled {
		a.Settled = strings.Split(settled, heldMark)
	}
	return a
}

// IsLike reports whether two payloads come from the same resource, and wait for the same decoders.
func (h *Held) IsLike(other *Held) bool {
	return h.Path == other.Path && h.place.Decoder == other.place.Decoder
}

// heldIndex lists the held payloads of a shard. It reflects writes before they are committed, because a
// device's model may arrive in the same commit as its payloads.
type heldIndex struct {
	devices map[ids.Object][]heldKind
	tenants map[string]load
	recent  []recentPayload // the newest payloads, which the store may not have yet
}

// heldKind lists payloads of one device that are alike (see Held.IsLike), in the order of their arrival. It is never empty.
type heldKind []Held

func byArrival(a, b Held) int { return cmp.Compare(a.place.ID, b.place.ID) }

type recentPayload struct {
	place  Place
	record []byte
}

// adjust adds the held payload that is stored in a record to the index if n is 1, and removes it if n is -1.
func (x *heldIndex) adjust(p *Place, device ids.Object, record []byte, n int) {
	j, _ := ParseJob(record) // a malformed record is reported when the payload is released
	if n > 0 {
		x.add(device, Held{j.Path, *p}, len(record))
	} else {
		x.remove(device, Held{j.Path, *p}, len(record))
	}
}

// kindOf returns the index of the device's kind to which h belongs, or -1 if there is none.
func (x *heldIndex) kindOf(device ids.Object, h Held) int {
	return slices.IndexFunc(x.devices[device], func(kind heldKind) bool { return kind[0].IsLike(&h) })
}

func (x *heldIndex) add(device ids.Object, h Held, size int) {
	k := x.kindOf(device, h)
	if k < 0 {
		k = len(x.devices[device])
		x.devices[device] = append(x.devices[device], nil)
	}
	kinds := x.devices[device]
	i, found := slices.BinarySearchFunc(kinds[k], h, byArrival)
	if !found {
		kinds[k] = slices.Insert(kinds[k], i, h)
		x.adjustLoad(h.place.Tenant, 1, size)
	}
}

func (x *heldIndex) remove(device ids.Object, h Held, size int) {
	k := x.kindOf(device, h)
	if k < 0 {
		return
	}
	kinds := x.devices[device]
	i, found := slices.BinarySearchFunc(kinds[k], h, byArrival)
	switch {
	case !found:
		return
	case len(kinds[k]) == 1 && len(kinds) == 1:
		delete(x.devices, device)
	case len(kinds[k]) == 1:
		x.devices[device] = slices.Delete(kinds, k, k+1)
	case i == 0: // the usual case, which must not move the other payloads
		kinds[k] = kinds[k][1:]
	default:
		kinds[k] = slices.Delete(kinds[k], i, i+1)
	}
	x.recent = slices.DeleteFunc(x.recent, func(r recentPayload) bool { return r.place.ID == h.place.ID })
	x.adjustLoad(h.place.Tenant, -1, size)
}

// oldest returns the oldest payload of each of a device's kinds, in the order of their arrival.
func (x *heldIndex) oldest(device ids.Object) (oldest []Held) {
	for _, kind := range x.devices[device] {
		oldest = append(oldest, kind[0])
	}
	slices.SortFunc(oldest, byArrival)
	return oldest
}

// count returns the number of a device's held payloads.
func (x *heldIndex) count(device ids.Object) (n int) {
	for _, kind := range x.devices[device] {
		n += len(kind)
	}
	return n
}

// adjustLoad adds n payloads of the given size to a tenant's load.
func (x *heldIndex) adjustLoad(tenant string, n, size int) {
	l := x.tenants[tenant]
	l.jobs += n
	l.bytes += n * size
	x.tenants[tenant] = l
	if l.jobs <= 0 {
		delete(x.tenants, tenant)
	}
}

// HeldKinds returns the oldest of each set of a device's held payloads that are alike (see Held.IsLike). Unlike that of
// Room.Held, its cost does not grow with the number of payloads.
func (r *Room) HeldKinds(device ids.Object) ([]Held, error) {
	err := r.count()
	if err != nil {
		return nil, err
	}
	return r.held.oldest(device), nil
}

// Held returns a device's held payloads in the order of their arrival.
func (r *Room) Held(device ids.Object) ([]Held, error) {
	if err := r.count(); err != nil {
		return nil, err
	}
	all := slices.Concat(r.held.devices[device]...)
	slices.SortFunc(all, byArrival)
	return all, nil
}

// MayHoldLonger reports whether n more payloads of a tenant may be held although the server is not trying to
// read their device's model. Such payloads may use only half of the tenant's space, so that devices without a
// model leave room for the devices that are about to be read.
func (r *Room) MayHoldLonger(tenant string, n int) (bool, error) {
	if err := r.count(); err != nil {
		return false, err
	}
	l := r.held.tenants[tenant]
	return l.jobs+n <= maxHeld/2 && l.bytes <= MaxBytes/2, nil
}

// Hold writes the payload j to the batch b as a held payload for the named decoders, and returns how many
// payloads are lost because of a limit. The device's oldest payloads make room for j. If that is not enough,
// j is lost as well.
func (r *Room) Hold(now time.Time, tenant string, decoders Audience, j *Job, b *wire.Batch) (lost int, err error) {
	if len(j.Value) > MaxValue {
		return 1, nil
	}
	if err := r.count(); err != nil {
		return 0, err
	}
	record := j.Append(nil)
	for ; ; lost++ {
		l := r.held.tenants[tenant]
		if l.jobs < maxHeld && l.bytes+len(record) <= MaxBytes {
			break
		}
		own := r.held.oldest(j.Device)
		if len(own) == 0 {
			return lost + 1, nil
		}
		if _, _, err := r.Release(j.Device, own[0], b); err != nil {
			return lost, err
		}
	}
	if err := r.forgetCommitted(); err != nil {
		return lost, err
	}
	p := Place{Queue: Queue{tenant, decoders.queueName()}, Due: now, ID: r.nextID(now)}
	r.put(&p, j.Device, record, b)
	r.held.recent = append(r.held.recent, recentPayload{p, record})
	return lost, nil
}

// forgetCommitted frees the copies of the held payloads that have reached the store.
func (r *Room) forgetCommitted() error {
	for len(r.held.recent) > 0 {
		_, found, err := r.State.Get(r.Shard, wire.ClassDecoding, r.held.recent[0].place.Key(), nil)
		if err != nil || !found {
			return err
		}
		r.held.recent[0] = recentPayload{}
		r.held.recent = r.held.recent[1:]
	}
	return nil
}

// Release writes the deletion of a device's held payload to the batch b, and returns the payload, with its
// arrival in HeldSince. The result found is false if the payload was deleted in the meantime, together with its tenant's data.
func (r *Room) Release(device ids.Object, h Held, b *wire.Batch) (j Job, found bool, err error) {
	var record []byte
	if i := slices.IndexFunc(r.held.recent, func(p recentPayload) bool { return p.place.ID == h.place.ID }); i >= 0 {
		record = r.held.recent[i].record
		found = true
	} else if record, found, err = r.State.Get(r.Shard, wire.ClassDecoding, h.place.Key(), nil); err != nil {
		return j, false, err
	}
	if found {
		j, err = ParseJob(record)
		j.HeldSince = h.place.ArrivalOf(&j)
	}
	b.Delete(wire.ClassDecoding, h.place.Key())
	r.held.remove(device, h, len(record))
	return j, found && err == nil, err
}
