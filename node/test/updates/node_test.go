package updates

import (
	"crypto/sha256"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// stored returns a committed record of the only shard, or nil.
func (w *world) stored(class wire.Class, key []byte) []byte {
	value, _, err := w.disk.Get(0, class, key, nil)
	w.must(err)
	return value
}

// post gives an event to the endpoint and carries out its effects, as actors/shell does.
// An endpoint that is not busy often leaves the memory, so the stored job is what counts.
func (w *world) post(ev endpoint.Event) {
	if w.now.Before(w.downUntil) {
		return
	}
	if w.endpoint == nil {
		shard, err := endpoint.NewShard(w.env, 0)
		w.must(err)
		w.endpoint, err = endpoint.LoadFrom(shard, w.id)
		w.must(err)
	}
	var fx endpoint.Effects
	w.endpoint.Handle(w.now, ev, &fx)
	w.commits += min(fx.Batch.Len(), 1)
	w.disk.Apply(0, &fx.Batch)
	if w.wake = fx.Wake; !w.endpoint.Busy() && (w.random.IntN(2) == 0 || w.forgets) {
		w.endpoint = nil
	}
	for _, s := range fx.Sends {
		w.toDevice(s)
	}
	for _, reply := range fx.Replies {
		reply(nil)
	}
}

// kill ends the node. After a while it is back, or another one has the shard: either
// knows only what was committed.
func (w *world) kill(outage time.Duration) {
	w.endpoint, w.wake, w.downUntil = nil, time.Time{}, w.now.Add(outage)
	w.after(outage, func() { w.post(endpoint.Sweep{}) })
}

// nextTimer is the earliest durable timer.
func (w *world) nextTimer() (at time.Time, fire func()) {
	timers := w.disk.Records(wire.ClassTimer)
	if len(timers) == 0 || w.now.Before(w.downUntil) {
		return time.Time{}, nil
	}
	key := []byte(timers[0].Key)
	at, _, _ = wire.ParseTimerKey(key)
	return at, func() {
		w.disk.Delete(0, wire.ClassTimer, key)
		w.post(endpoint.Deadline{At: at.UnixMilli()})
	}
}

const repository = "/inventory/binaries/"

func (w *world) ResolveImage(r firmware.ImageRequest) {
	ev := &endpoint.ImageResolved{Operation: r.Operation, Resolved: firmware.Resolved{Fetch: r.Fetch, Probe: r.Probe, URL: r.URL}}
	url, _, _ := platform.CutPin(r.URL)
	if file := w.files[url]; r.Probe && file == nil {
		ev.Err = &firmware.ImageError{Reason: "The host answers 404."}
	} else if r.Fetch || strings.HasPrefix(url, repository) {
		ev.Image, ev.Err = firmware.Image{Size: int64(len(file)), SHA256: sha256.Sum256(file), Ref: url}, w.imageError
	}
	w.after(time.Millisecond, func() { w.post(ev) })
}

func (w *world) ReadImage(c *endpoint.ImageChunk) {
	copy(c.Bytes, w.files[c.Image.Ref][c.Offset:])
	c.Err = w.imageError
	w.after(time.Millisecond, func() { w.post(c) })
}

func (w *world) ReleaseImage(firmware.Holder, firmware.Image) {}

func (w *world) DownloadURL(scheme string, _ wire.ReturnPath, _ string, t firmware.Token) string {
	return scheme + "://node.example:5683/f/" + t.String()
}

// serveBlock stands for the pull server of any node, and for a foreign host.
func (w *world) serveBlock(url string, m *coap.Message) *coap.Message {
	b, _, _ := m.Block(coap.OptBlock2)
	end := b.Offset() + b.Size()
	file, found := w.files[url]
	if token, ours := firmware.ParseToken(strings.TrimPrefix(m.Path(), "f/")); ours {
		d, granted, err := firmware.FindDownload(w.disk, w.env.Shards, token)
		w.must(err)
		file, found = w.files[d.Image.Ref], granted
		if end >= len(file) || w.now.Sub(w.reported) >= 5*time.Second {
			w.reported = w.now
			w.post(&endpoint.DownloadProgress{Token: token, Bytes: int64(end), Reply: func(error) {}})
		}
	}
	if !found {
		return exchange.Reply(m, exchange.Answer{Code: coap.NotFound}, nil)
	}
	b.More = end < len(file)
	answer := exchange.Reply(m, exchange.Answer{Code: coap.Content, Format: lwm2m.FormatOpaque, Payload: file[b.Offset():min(end, len(file))]}, nil)
	answer.AddBlock(coap.OptBlock2, b)
	return answer
}
