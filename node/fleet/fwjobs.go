package fleet

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

// Bounds of the work for firmware jobs. A job whose request is dropped asks again.
const (
	maxImageWork   = 4096 // resolutions under way, and as many reads
	resolveTimeout = 30 * time.Minute
	readTimeout    = 5 * time.Minute
)

// firmwareHost is the fleet's state as an endpoint.FirmwareHost.
type firmwareHost struct {
	images             firmware.Images
	resolving, reading imageWork
	repositoryReads    singleflight.Group // by tenant
}

// imageWork are the jobs for which a goroutine runs.
type imageWork struct {
	mu      sync.Mutex
	running map[ids.Operation]bool
}

func (w *imageWork) begin(op ids.Operation) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.running[op] || len(w.running) >= maxImageWork {
		return false
	}
	if w.running == nil {
		w.running = map[ids.Operation]bool{}
	}
	w.running[op] = true
	return true
}

func (w *imageWork) end(op ids.Operation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.running, op)
}

// SetFirmwareImages makes the fleet the host of firmware jobs, which get their images
// there. It is called before endpoints run.
func (f *Fleet) SetFirmwareImages(images firmware.Images) {
	f.updates.images, f.env.Firmware = images, f
}

// workFor runs work in the background, and posts its event to the job's endpoint.
func (f *Fleet) workFor(h firmware.Holder, w *imageWork, timeout time.Duration, work func(context.Context) endpoint.Event) {
	if !w.begin(h.Operation) {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		ev := work(ctx)
		w.end(h.Operation)
		if at, led := f.door.Led(f.env.Shards.Of(h.Endpoint)); led {
			_ = at.Post(h.Endpoint, ev) // else the job asks again
		}
	}()
}

// ResolveImage implements endpoint.FirmwareHost.
func (f *Fleet) ResolveImage(r firmware.ImageRequest) {
	f.workFor(r.Holder, &f.updates.resolving, resolveTimeout, func(ctx context.Context) endpoint.Event {
		image, err := f.updates.images.Resolve(ctx, r)
		return &endpoint.ImageResolved{Operation: r.Operation, Resolved: firmware.Resolved{Fetch: r.Fetch, Image: image, Err: err}}
	})
}

// ReadImage implements endpoint.FirmwareHost.
func (f *Fleet) ReadImage(c *endpoint.ImageChunk) {
	f.workFor(c.Holder, &f.updates.reading, readTimeout, func(ctx context.Context) endpoint.Event {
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

func (a reportDownloadArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Device) }

var reportDownload = owner.NewVoid("reportDownload", owner.Again, (*Fleet).reportDownload)

// ReportDownload tells a job up to which byte its image was served. The error is
// backend.ErrNotFound where the token has ended.
func (f *Fleet) ReportDownload(ctx context.Context, e ids.Endpoint, t firmware.Token, bytes int64) error {
	return reportDownload.Do(ctx, f, reportDownloadArgs{e.Object(), t.String(), bytes})
}

func (f *Fleet) reportDownload(ctx context.Context, at owner.Here, a *reportDownloadArgs) error {
	token, _ := firmware.ParseToken(a.Token) // a malformed one is no job's
	done := make(chan error, 1)
	err := at.Post(a.Device.Endpoint(), &endpoint.DownloadProgress{Token: token, Bytes: a.Bytes, Reply: func(err error) { done <- err }})
	return owner.Settled(ctx, done, err)
}
