package endpoint

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// ImageResolved is the node's answer to FirmwareHost.ResolveImage.
type ImageResolved struct {
	Operation ids.Operation
	firmware.Resolved
}

func (*ImageResolved) refuse(error) {}

func (ev *ImageResolved) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.firmware().hostAnswered(now, ev.Operation) {
		e.firmware().tellJob(now, ev.Resolved, fx)
	}
}

// ImageChunk is a part of an image for a push: the request to the node, and its answer.
type ImageChunk struct {
	firmware.Download
	Offset int64
	Bytes  []byte
	Err    error
}

// chunkSize is the memory that a push takes. It is a multiple of every block size.
const chunkSize = 16 << 10

func (*ImageChunk) refuse(error) {}

func (ev *ImageChunk) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.firmware().takeChunk(now, ev, fx)
}

func (e firmwareWork) takeChunk(now time.Time, c *ImageChunk, fx *Effects) {
	switch {
	case !e.hostAnswered(now, c.Operation):
	case c.Err != nil:
		e.tellJob(now, firmware.ImageFailed{Err: c.Err}, fx)
	default:
		e.own.firmware.chunk = c
	}
}

// blockBytes are those of a block, nil where the node has to bring them first.
func (e firmwareWork) blockBytes(now time.Time, b coap.Block, fx *Effects) []byte {
	j, within := e.job(), b.Offset()%chunkSize
	start := int64(b.Offset() - within)
	if c := e.own.firmware.chunk; c != nil && c.Image == j.Image && c.Offset == start {
		return c.Bytes[within:min(within+b.Size(), len(c.Bytes))]
	}
	of := firmware.Download{Holder: j.Holder, Image: j.Image}
	e.askHost(now, fx, func(h FirmwareHost) {
		h.ReadImage(&ImageChunk{Download: of, Offset: start, Bytes: make([]byte, min(chunkSize, of.Image.Size-start))})
	})
	return nil
}

// askHost calls the node after the commit, unless it was asked a moment ago.
func (e firmwareWork) askHost(now time.Time, fx *Effects, ask func(FirmwareHost)) {
	if now.Sub(e.own.firmware.asked) >= firmwareWatchdog {
		e.own.firmware.asked = now
		effects.CallAfterCommit(ask, e.shard.Env.Firmware, fx)
	}
}

// hostAnswered reports that an answer of the node is for the present job.
func (e firmwareWork) hostAnswered(now time.Time, op ids.Operation) bool {
	if j := e.job(); j == nil || j.Operation != op {
		return false
	}
	e.own.firmware.asked = time.Time{}
	if e.at.Asleep {
		e.knock(now) // the knock that asked for the bytes is over
	}
	return true
}

func (e firmwareWork) releaseImage(j *firmware.Job, fx *Effects) {
	e.own.firmware.chunk = nil
	if holder, image := j.Holder, j.Image; !image.IsZero() {
		effects.CallAfterCommit(func(h FirmwareHost) { h.ReleaseImage(holder, image) }, e.shard.Env.Firmware, fx)
	}
}

// DownloadProgress says up to which byte a node has served the image of a token. Reply
// gets ErrNotFound where the token has ended.
type DownloadProgress struct {
	Token firmware.Token
	Bytes int64
	Reply func(error)
}

func (ev *DownloadProgress) refuse(err error) { ev.Reply(err) }

func (ev *DownloadProgress) handle(e *Endpoint, now time.Time, fx *Effects) {
	if !e.firmware().pulling() || !e.firmware().job().Grants(ev.Token) {
		replyError(ev.Reply, ErrNotFound, fx)
		return
	}
	e.firmware().tellJob(now, firmware.Downloaded{Bytes: ev.Bytes}, fx)
	replyError(ev.Reply, nil, fx)
}

// pulling reports that the device has a token to download with.
func (e firmwareWork) pulling() bool {
	j := e.job()
	return j != nil && j.Observes() && j.Grants(j.Token)
}
