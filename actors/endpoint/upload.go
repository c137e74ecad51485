package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
)

const (
	// maxUploads limits the total size, in bytes, of a shard's incomplete block-wise request bodies. Without it, an
	// unauthenticated sender could exhaust the memory by starting uploads under invented endpoint names.
	maxUploads = 4 << 20
	// maxUploadsOfEndpoint is the maximum number of distinguishable block-wise requests that the server reassembles for
	// one device at a time.
	maxUploadsOfEndpoint = 4
)

// uploads holds the partly received bodies of a device's block-wise CoAP requests, oldest first.
type uploads struct{ list []upload }

type upload struct {
	exchange.UploadSet
	slot uploadSlot
}

// uploadSlot is the key by which the blocks of a block-wise request are matched to their incomplete body. It consists
// of the TCP connection, the kind of request, and the Request-Tag and ETag options. The source address of a UDP
// datagram is not part of the key, because a NAT can change it between two blocks.
type uploadSlot struct {
	stream uint32 // wire.ReturnPath.Stream
	target intake.Target
	tag    string
	hasTag bool
	etag   string // of a Send; Zephyr puts a hash of the whole body into each block
}

// slotOf returns the key that identifies the block-wise request to which the datagram d belongs. The receiver may be
// nil.
func (u *uploads) slotOf(d *Datagram) uploadSlot {
	target, _ := intake.Sort(&d.Message)
	tag, hasTag := d.Message.Option(coap.OptRequestTag)
	slot := uploadSlot{stream: d.Path.Stream, target: target, tag: string(tag), hasTag: hasTag}
	if etag, found := d.Message.Option(coap.OptETag); found && target == intake.Send {
		slot.etag = string(etag)
		return slot
	}
	if b, _, _ := d.Message.Block(coap.OptBlock1); b.Num == 0 || u == nil {
		return slot
	}
	// Only the first block may have had the ETag. The block then continues that body if there is no other candidate.
	only := slot
	candidates := 0
	for _, one := range u.list {
		other := one.slot
		other.etag = ""
		if other == slot {
			only = one.slot
			candidates++
		}
	}
	if candidates == 1 {
		return only
	}
	return slot
}

// indexOf returns the index in u.list of the upload with the given key, or -1 if there is none.
func (u *uploads) indexOf(slot uploadSlot) int {
	return slices.IndexFunc(u.list, func(one upload) bool { return one.slot == slot })
}

func (u *uploads) bytes() (n int) {
	for i := range u.list {
		n += u.list[i].Len()
	}
	return n
}

// deadline returns the earliest time at which one of the incomplete request bodies expires. u.list must not be empty.
func (u *uploads) deadline() time.Time {
	next := slices.MinFunc(u.list, func(a, b upload) int { return a.Deadline().Compare(b.Deadline()) })
	return next.Deadline()
}

func isBlock(m *coap.Message) bool {
	_, found := m.Option(coap.OptBlock1)
	return found
}

// uploaded reassembles the body of a request that may use block-wise transfer. If d completes the body, it returns the
// body and true. Otherwise it responds to the block itself and returns false.
func (e *Endpoint) uploaded(now time.Time, d *Datagram, fx *Effects) (body []byte, done bool) {
	if !isBlock(&d.Message) && len(d.Message.Payload) <= maxBody {
		return d.Message.Payload, true
	}
	if e.shard.uploads+len(d.Message.Payload) > maxUploads {
		e.reply(now, d, e.unavailable(now), fx)
		return nil, false
	}
	u := e.unfinishedUpload(d)
	if e.uploads.slotOf(d).target != intake.Send { // no client overlaps other requests, so a new body replaces the previous one
		u.Abandon()
	}
	body, done, a := u.Handle(now, &d.Message, maxBody)
	e.setUpload(d, u)
	if a != nil {
		e.reply(now, d, *a, fx)
	}
	return body, done
}

// unfinishedUpload returns a copy of the reassembly state of the block-wise request to which d belongs. The result is
// empty if no earlier block has arrived.
func (e *Endpoint) unfinishedUpload(d *Datagram) exchange.UploadSet {
	if e.uploads == nil {
		return exchange.UploadSet{}
	}
	if i := e.uploads.indexOf(e.uploads.slotOf(d)); i >= 0 {
		return e.uploads.list[i].UploadSet
	}
	return exchange.UploadSet{}
}

// setUpload saves the blocks received so far for the block-wise request to which d belongs. If the device has too many
// incomplete requests, an old one is evicted.
func (e *Endpoint) setUpload(d *Datagram, blocks exchange.UploadSet) {
	slot := e.uploads.slotOf(d)
	e.changeUploads(func(u *uploads) {
		if i := u.indexOf(slot); i >= 0 {
			u.list[i].UploadSet = blocks
			return
		}
		if len(u.list) == maxUploadsOfEndpoint && blocks.Len() > 0 {
			// Evict the oldest upload, preferring those that are not on the device's current connection.
			oldest := slices.IndexFunc(u.list, func(one upload) bool { return one.slot.stream != e.at.Path.Stream })
			oldest = max(oldest, 0)
			u.list = slices.Delete(u.list, oldest, oldest+1)
		}
		u.list = append(u.list, upload{blocks, slot})
	})
}

// changeUploads lets the given function modify the device's incomplete block-wise requests. It then updates the shard's
// count of buffered bytes, and removes the requests that have completed or expired.
func (e *Endpoint) changeUploads(change func(*uploads)) {
	if e.uploads == nil {
		e.uploads = new(uploads)
	}
	before := e.uploads.bytes()
	change(e.uploads)
	e.shard.uploads += e.uploads.bytes() - before
	e.uploads.list = slices.DeleteFunc(e.uploads.list, func(one upload) bool { return one.Deadline().IsZero() })
	if len(e.uploads.list) == 0 {
		e.uploads = nil
	}
}

// expireUploads discards the incomplete block-wise requests that have waited too long for their next block.
func (e *Endpoint) expireUploads(now time.Time) {
	if e.uploads == nil {
		return
	}
	e.changeUploads(func(u *uploads) {
		for i := range u.list {
			u.list[i].Tick(now)
		}
	})
}

// abandonUploads marks all incomplete block-wise request bodies as probably given up by the device. The device can
// still continue them, but a new body now replaces them.
func (e *Endpoint) abandonUploads() {
	for i := 0; e.uploads != nil && i < len(e.uploads.list); i++ {
		e.uploads.list[i].Abandon()
	}
}

func (e *Endpoint) dropUploads() {
	if e.uploads != nil {
		e.changeUploads(func(u *uploads) { u.list = nil })
	}
}
