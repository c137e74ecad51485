package endpoint

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/work/firmwarework"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// FirmwareHost gives firmware jobs access to the node's firmware images. Its methods are called concurrently and must
// not block. An implementation may drop a request, because the endpoint repeats it.
type FirmwareHost interface {
	// ResolveImage looks up the requested image, and posts the result to the endpoint as an *ImageResolved.
	ResolveImage(firmware.ImageRequest)
	// ReadImage posts the chunk to the endpoint, with its Bytes filled or with an error.
	ReadImage(*ImageChunk)
	// ReleaseImage says that a job no longer needs its image.
	ReleaseImage(firmware.Holder, firmware.Image)
	// DownloadURL returns the URL from which a device can download its image with the token t. See firmware.Images.URL.
	DownloadURL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string
}

// nodeImages adapts the node's FirmwareHost to firmwarework.Images.
type nodeImages struct{ env *Env }

func (n nodeImages) Resolve(r firmware.ImageRequest)             { n.env.Firmware.ResolveImage(r) }
func (n nodeImages) Read(c *firmwarework.Chunk)                  { n.env.Firmware.ReadImage((*ImageChunk)(c)) }
func (n nodeImages) Release(h firmware.Holder, i firmware.Image) { n.env.Firmware.ReleaseImage(h, i) }

func (h firmwareHost) Images() firmwarework.Images {
	if h.e.shard.Env.Firmware == nil {
		return nil
	}
	return nodeImages{h.e.shard.Env}
}

func (h firmwareHost) DownloadURL(scheme string, t firmware.Token) string {
	if scheme == "coaps" && !h.e.at.Secured {
		return "" // the device has no key
	}
	if h.e.at.Path.IsStream() && (scheme == "coap" || scheme == "coaps") {
		return "" // a device that connects over TCP may be unable to use UDP
	}
	serverURI := ""
	configured, err := h.e.provisioned()
	if err == nil && configured != nil {
		serverURI = configured.Device.ServerURI
	}
	return h.e.shard.Env.Firmware.DownloadURL(scheme, h.e.at.Path, serverURI, t)
}

// ImageResolved is the node's response to FirmwareHost.ResolveImage.
type ImageResolved struct {
	Operation ids.Operation
	firmware.Resolved
}

func (*ImageResolved) refuse(error) {}

func (ev *ImageResolved) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.firmware().ImageResolved(now, ev.Operation, ev.Resolved, fx)
}

// ImageChunk is a part of an image for a push. It is both the request to the node and the node's response.
type ImageChunk struct {
	firmware.Download
	Offset int64
	Bytes  []byte
	Err    error
}

func (*ImageChunk) refuse(error) {}

func (ev *ImageChunk) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.firmware().ChunkRead(now, (*firmwarework.Chunk)(ev), fx)
}

// DownloadProgress reports up to which byte a node has served the image that a download token refers to. Reply gets
// ErrNotFound if the token is no longer valid.
type DownloadProgress struct {
	Token firmware.Token
	Bytes int64
	Reply func(error)
}

func (ev *DownloadProgress) refuse(err error) { ev.Reply(err) }

func (ev *DownloadProgress) handle(e *Endpoint, now time.Time, fx *Effects) {
	err := e.firmware().Downloaded(now, ev.Token, ev.Bytes, fx)
	replyError(ev.Reply, err, fx)
}
