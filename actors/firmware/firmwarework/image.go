package firmwarework

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

// Chunk is a part of an image that is being pushed. It is both the request to the node and the node's response.
type Chunk struct {
	firmware.Download
	Offset int64
	Bytes  []byte
	Err    error
}

// chunkSize is the memory that a push uses. It is a multiple of every block size.
const chunkSize = 16 << 10

// ImageResolved takes the result of Images.Resolve for the job of the given operation.
func (w Work) ImageResolved(now time.Time, op ids.Operation, result firmware.Resolved, fx *agenda.Effects) {
	if w.isJobOf(op) {
		w.imagesResponded(now)
		w.Tell(now, result, fx)
	}
}

// ChunkRead takes the result of Images.Read.
func (w Work) ChunkRead(now time.Time, c *Chunk, fx *agenda.Effects) {
	if !w.isJobOf(c.Operation) {
		return
	}
	w.imagesResponded(now)
	if c.Err != nil {
		w.Tell(now, firmware.ImageFailed{Err: c.Err}, fx)
		return
	}
	w.state.run.chunk = c
}

// Downloaded notes that a node has served the image of a token up to the given byte. It returns agenda.ErrNotFound if
// the token is no longer valid.
func (w Work) Downloaded(now time.Time, token firmware.Token, bytes int64, fx *agenda.Effects) error {
	j := w.Job()
	isPulling := j != nil && j.Observes() && j.Grants(j.Token)
	if !isPulling || !j.Grants(token) {
		return agenda.ErrNotFound
	}
	w.Tell(now, firmware.Downloaded{Bytes: bytes}, fx)
	return nil
}

func (w Work) isJobOf(op ids.Operation) bool {
	j := w.Job()
	return j != nil && j.Operation == op
}

// blockBytes returns the bytes of a block of the image. If they are not in memory, it asks the node and returns nil.
func (w Work) blockBytes(now time.Time, b coap.Block, fx *agenda.Effects) []byte {
	j := w.Job()
	within := b.Offset() % chunkSize
	start := int64(b.Offset() - within)
	if c := w.state.run.chunk; c != nil && c.Image == j.Image && c.Offset == start {
		return c.Bytes[within:min(within+b.Size(), len(c.Bytes))]
	}
	of := firmware.Download{Holder: j.Holder, Image: j.Image}
	w.askImages(now, fx, func(images Images) {
		images.Read(&Chunk{Download: of, Offset: start, Bytes: make([]byte, min(chunkSize, of.Image.Size-start))})
	})
	return nil
}

// askImages calls the node after the commit, unless a recent request to the node is still open.
func (w Work) askImages(now time.Time, fx *agenda.Effects, ask func(Images)) {
	if now.Sub(w.state.run.askedImages) >= watchdog {
		w.state.run.askedImages = now
		agenda.CallAfterCommit(ask, w.host.Images(), fx)
	}
}

// imagesResponded closes the open request to the node. The attempt to reach the device that led to this request has
// ended meanwhile, so it begins another.
func (w Work) imagesResponded(now time.Time) {
	w.state.run.askedImages = time.Time{}
	w.host.AskAgain(now)
}

func (w Work) releaseImage(j *firmware.Job, fx *agenda.Effects) {
	w.state.run.chunk = nil
	holder := j.Holder
	image := j.Image
	if !image.IsZero() {
		agenda.CallAfterCommit(func(images Images) { images.Release(holder, image) }, w.host.Images(), fx)
	}
}
