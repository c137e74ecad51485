package endpoint

import (
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/firmware/firmwarework"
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
	serverURI := ""
	configured, err := h.e.provisioned()
	if err == nil && configured != nil {
		serverURI = configured.Device.ServerURI
	}
	return h.e.shard.Env.downloadURL(&h.e.at, scheme, serverURI, t)
}

// downloadURL is firmware.Device.URL for the device with the contact record c.
func (e *Env) downloadURL(c *Contact, scheme, serverURI string, t firmware.Token) string {
	if scheme == "coaps" && !c.Secured {
		return "" // the device has no key
	}
	if c.Path.IsStream() && (scheme == "coap" || scheme == "coaps") {
		return "" // a device that connects over TCP may be unable to use UDP
	}
	return e.Firmware.DownloadURL(scheme, c.Path, serverURI, t)
}

// ImageResolved is the event that delivers the result of looking up a firmware image with FirmwareHost.ResolveImage.
type ImageResolved struct {
	Operation ids.Operation
	firmware.Resolved
}

func (*ImageResolved) refuse(error) {}

func (ev *ImageResolved) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.firmware().ImageResolved(now, ev.Operation, ev.Resolved, fx)
}

// ImageChunk is a piece of a firmware image that the server writes to a device. The endpoint passes it to
// FirmwareHost.ReadImage, and gets it back as an event with Bytes or Err filled in.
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

// DownloadProgress is the event that reports how many bytes of a firmware image have been served to a device. Token
// identifies the download. Reply receives ErrNotFound if the token is no longer valid.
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
