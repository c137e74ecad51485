package updates

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Limits of the background tasks for firmware jobs.
const (
	maxImageTasks  = 4096 // concurrent tasks, counted separately for resolving and for reading
	resolveTimeout = 30 * time.Minute
	readTimeout    = 5 * time.Minute
)

// Host supplies firmware images to running updates. It implements endpoint.FirmwareHost.
type Host struct {
	door               *owner.Door
	images             firmware.Images
	resolving, reading imageTasks
}

// NewHost returns a Host that gets its images from the given source.
func NewHost(door *owner.Door, images firmware.Images) *Host {
	return &Host{door: door, images: images}
}

// imageTasks is the set of firmware jobs for which a background task is running.
type imageTasks struct {
	mu      sync.Mutex
	running map[ids.Operation]bool
}

// tryStart adds a firmware job to the set and reports whether it succeeded. It fails if the job is
// already in the set or the set is full.
func (w *imageTasks) tryStart(op ids.Operation) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.running[op] || len(w.running) >= maxImageTasks {
		return false
	}
	if w.running == nil {
		w.running = map[ids.Operation]bool{}
	}
	w.running[op] = true
	return true
}

func (w *imageTasks) finish(op ids.Operation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.running, op)
}

// startImageTask runs the function work in the background for the firmware update holder, and posts the resulting
// event to the device's endpoint. It does nothing if the update already has a task running or too many tasks
// are running; the update then repeats its request later.
func (h *Host) startImageTask(holder firmware.Holder, w *imageTasks, timeout time.Duration, work func(context.Context) endpoint.Event) {
	if !w.tryStart(holder.Operation) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		ev := work(ctx)
		w.finish(holder.Operation)
		if at, led := h.door.Led(h.door.Env.Shards.Of(holder.Endpoint)); led {
			_ = at.Post(holder.Endpoint, ev) // if that fails, the job asks again
		}
	}()
}

// ResolveImage implements endpoint.FirmwareHost.
func (h *Host) ResolveImage(r firmware.ImageRequest) {
	h.startImageTask(r.Holder, &h.resolving, resolveTimeout, func(ctx context.Context) endpoint.Event {
		image, err := h.images.Resolve(ctx, r)
		return &endpoint.ImageResolved{Operation: r.Operation, Resolved: firmware.Resolved{Fetch: r.Fetch, Probe: r.Probe, URL: r.URL, Image: image, Err: err}}
	})
}

// ReadImage implements endpoint.FirmwareHost.
func (h *Host) ReadImage(c *endpoint.ImageChunk) {
	h.startImageTask(c.Holder, &h.reading, readTimeout, func(ctx context.Context) endpoint.Event {
		c.Err = h.images.ReadAt(ctx, c.Tenant, c.Image, c.Bytes, c.Offset)
		return c
	})
}

// ReleaseImage implements endpoint.FirmwareHost.
func (h *Host) ReleaseImage(holder firmware.Holder, image firmware.Image) {
	go h.images.Release(holder, image)
}

// DownloadURL implements endpoint.FirmwareHost.
func (h *Host) DownloadURL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string {
	return h.images.URL(scheme, path, serverURI, t)
}

type reportDownloadArgs struct {
	Device ids.Object `json:"device"`
	Token  string     `json:"token"`
	Bytes  int64      `json:"bytes"`
}

func (a reportDownloadArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var reportDownload = owner.NewVoid("reportDownload", owner.Again, (*Service).reportDownload)

// ReportDownload tells a firmware job how many bytes of its image the device has downloaded. It
// returns api.ErrNotFound if the token is no longer valid.
func (s *Service) ReportDownload(ctx context.Context, e ids.Endpoint, t firmware.Token, bytes int64) error {
	return reportDownload.Do(ctx, s, reportDownloadArgs{e.Object(), t.String(), bytes})
}

func (s *Service) reportDownload(ctx context.Context, at owner.Here, a *reportDownloadArgs) error {
	token, _ := firmware.ParseToken(a.Token) // a malformed token matches no job
	done := make(chan error, 1)
	err := at.Post(a.Device.Endpoint(), &endpoint.DownloadProgress{Token: token, Bytes: a.Bytes, Reply: func(err error) { done <- err }})
	return owner.Settled(ctx, done, err)
}
