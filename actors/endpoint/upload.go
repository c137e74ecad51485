package endpoint

import (
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

const (
	// maxUploads bounds the incomplete bodies of a shard, in bytes: strangers could begin one for each name that they
	// invent.
	maxUploads = 4 << 20
	// maxUploadsOfEndpoint bounds the incomplete bodies of one endpoint.
	maxUploadsOfEndpoint = 4
)

// uploads holds an endpoint's incomplete request bodies, oldest first. Each TCP connection has its own. All datagrams
// share one, because a NAT can change a device's address between two blocks.
type uploads struct{ list []upload }

type upload struct {
	exchange.Upload
	stream uint32 // wire.ReturnPath.Stream
}

// indexOf returns the position of the path's body, or -1. u may be nil.
func (u *uploads) indexOf(path wire.ReturnPath) int {
	if u == nil {
		return -1
	}
	return slices.IndexFunc(u.list, func(one upload) bool { return one.stream == path.Stream })
}

func (u *uploads) bytes() (n int) {
	for i := range u.list {
		n += u.list[i].Len()
	}
	return n
}

// deadline returns when the next body expires.
func (u *uploads) deadline() time.Time {
	next := slices.MinFunc(u.list, func(a, b upload) int { return a.Deadline().Compare(b.Deadline()) })
	return next.Deadline()
}

func isBlock(m *coap.Message) bool {
	_, found := m.Option(coap.OptBlock1)
	return found
}

// uploaded returns the body of a request once it is complete. Until then, it answers the blocks itself.
func (e *Endpoint) uploaded(now time.Time, d *Datagram, fx *Effects) (body []byte, done bool) {
	if !isBlock(&d.Message) && len(d.Message.Payload) <= maxBody {
		return d.Message.Payload, true
	}
	if e.shard.uploads+len(d.Message.Payload) > maxUploads {
		e.reply(now, d, e.unavailable(now), fx)
		return nil, false
	}
	u := e.unfinishedUpload(d.Path)
	body, done, a := u.Handle(now, &d.Message, maxBody)
	e.setUpload(d.Path, u)
	if a != nil {
		e.reply(now, d, *a, fx)
	}
	return body, done
}

// unfinishedUpload returns a copy of the blocks that have arrived over a path so far.
func (e *Endpoint) unfinishedUpload(path wire.ReturnPath) exchange.Upload {
	if i := e.uploads.indexOf(path); i >= 0 {
		return e.uploads.list[i].Upload
	}
	return exchange.Upload{}
}

// setUpload replaces the blocks of a path. If there is no room, it drops the oldest body that is not from the device's
// current path.
func (e *Endpoint) setUpload(path wire.ReturnPath, blocks exchange.Upload) {
	e.changeUploads(func(u *uploads) {
		if i := u.indexOf(path); i >= 0 {
			u.list[i].Upload = blocks
			return
		}
		if len(u.list) == maxUploadsOfEndpoint && blocks.Len() > 0 {
			oldest := slices.IndexFunc(u.list, func(one upload) bool { return one.stream != e.at.Path.Stream })
			u.list = slices.Delete(u.list, oldest, oldest+1)
		}
		u.list = append(u.list, upload{blocks, path.Stream})
	})
}

// changeUploads calls change, forgets the bodies that have ended, and updates the shard's count of bytes.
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

// expireUploads drops the bodies that have waited too long for their next block.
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

func (e *Endpoint) dropUploads() {
	if e.uploads != nil {
		e.changeUploads(func(u *uploads) { u.list = nil })
	}
}
