package fleet

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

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

// firmwareHost holds the state with which the Fleet supplies firmware images to running updates, as
// endpoint.FirmwareHost requires.
type firmwareHost struct {
	images             firmware.Images
	resolving, reading imageTasks
	repositoryReads    singleflight.Group // keyed by repository and tenant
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

// SetFirmwareImages sets the source from which firmware jobs get their images, and installs the fleet
// as the endpoint.FirmwareHost. It must be called before any endpoint runs.
func (f *Fleet) SetFirmwareImages(images firmware.Images) {
	f.updates.images = images
	f.env.Firmware = f
}

// startImageTask runs the function work in the background for the firmware update h, and posts the resulting
// event to the device's endpoint. It does nothing if the update already has a task running or too many tasks
// are running; the update then repeats its request later.
func (f *Fleet) startImageTask(h firmware.Holder, w *imageTasks, timeout time.Duration, work func(context.Context) endpoint.Event) {
	if !w.tryStart(h.Operation) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		ev := work(ctx)
		w.finish(h.Operation)
		if at, led := f.door.Led(f.env.Shards.Of(h.Endpoint)); led {
			_ = at.Post(h.Endpoint, ev) // if that fails, the job asks again
		}
	}()
}

// ResolveImage implements endpoint.FirmwareHost.
func (f *Fleet) ResolveImage(r firmware.ImageRequest) {
	f.startImageTask(r.Holder, &f.updates.resolving, resolveTimeout, func(ctx context.Context) endpoint.Event {
		image, err := f.updates.images.Resolve(ctx, r)
		return &endpoint.ImageResolved{Operation: r.Operation, Resolved: firmware.Resolved{Fetch: r.Fetch, Probe: r.Probe, URL: r.URL, Image: image, Err: err}}
	})
}

// ReadImage implements endpoint.FirmwareHost.
func (f *Fleet) ReadImage(c *endpoint.ImageChunk) {
	f.startImageTask(c.Holder, &f.updates.reading, readTimeout, func(ctx context.Context) endpoint.Event {
		c.Err = f.updates.images.ReadAt(ctx, c.Tenant, c.Image, c.Bytes, c.Offset)
		return c
	})
}

// ReleaseImage implements endpoint.FirmwareHost.
func (f *Fleet) ReleaseImage(h firmware.Holder, image firmware.Image) {
	go f.updates.images.Release(h, image)
}

// DownloadURL implements endpoint.FirmwareHost.
func (f *Fleet) DownloadURL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string {
	return f.updates.images.URL(scheme, path, serverURI, t)
}

type reportDownloadArgs struct {
	Device ids.Object `json:"device"`
	Token  string     `json:"token"`
	Bytes  int64      `json:"bytes"`
}

func (a reportDownloadArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Device) }

var reportDownload = owner.NewVoid("reportDownload", owner.Again, (*Fleet).reportDownload)

// ReportDownload tells a firmware job how many bytes of its image the device has downloaded. It
// returns api.ErrNotFound if the token is no longer valid.
func (f *Fleet) ReportDownload(ctx context.Context, e ids.Endpoint, t firmware.Token, bytes int64) error {
	return reportDownload.Do(ctx, f, reportDownloadArgs{e.Object(), t.String(), bytes})
}

func (f *Fleet) reportDownload(ctx context.Context, at owner.Here, a *reportDownloadArgs) error {
	token, _ := firmware.ParseToken(a.Token) // a malformed token matches no job
	done := make(chan error, 1)
	err := at.Post(a.Device.Endpoint(), &endpoint.DownloadProgress{Token: token, Bytes: a.Bytes, Reply: func(err error) { done <- err }})
	return owner.Settled(ctx, done, err)
}
