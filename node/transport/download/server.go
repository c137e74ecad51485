package download

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
)

// Images provides the content of firmware images, and is implemented by node/service/images. Both methods return a
// chunk that starts at the given offset. The chunk ends at an offset that is a multiple of 1024, or at the
// end of the image.
type Images interface {
	// Peek returns the bytes if they are in memory, and nil otherwise. It does not block.
	Peek(image firmware.Image, offset int64) []byte
	// Load returns the bytes, and blocks while they are read. A *firmware.ImageError means that the
	// image is permanently unavailable.
	Load(ctx context.Context, image firmware.Image, offset int64) ([]byte, error)
}

// Options configures a Server. The function fields are called concurrently.
type Options struct {
	Images Images
	// Find looks up a download token at the node that owns the token's firmware job. It may block for
	// several seconds.
	Find func(firmware.Token) (d firmware.Download, found bool, err error)
	// Report tells the firmware job how many bytes have been downloaded. It returns api.ErrNotFound
	// if the token is no longer valid.
	Report func(ctx context.Context, e ids.Endpoint, t firmware.Token, bytes int64) error
	// Send sends CoAP responses to devices. It must not retain the responses after it returns.
	Send func([]endpoint.DownloadAnswer)
	// BlockRate limits the CoAP responses per second, and ByteRate limits the bytes per second over
	// HTTP. 0 means no limit.
	BlockRate, ByteRate int64
	Logger              *slog.Logger
}

// Server serves firmware downloads over CoAP and HTTP. It is safe for concurrent use.
type Server struct {
	o         Options
	transfers transfers
	guesses   guesses
	blocks    pacer
	bytes     pacer
	queue     chan block

	// known and unknown are semaphores for the CoAP requests that wait for a token lookup or for image
	// data. Unknown tokens have their own semaphore, so that token guessing cannot delay running
	// downloads.
	known, unknown chan struct{}

	coapBytes, httpBytes, dropped atomic.Uint64

	life   context.Context
	cancel context.CancelFunc
	mu     sync.RWMutex // prevents spawn from racing with Close
	wait   sync.WaitGroup
}

// New creates a Server and starts its background goroutines, which run until Close is called.
func New(o Options) *Server {
	s := &Server{
		o: o, blocks: pacer{rate: o.BlockRate}, bytes: pacer{rate: o.ByteRate}, queue: make(chan block, maxQueued),
		known: make(chan struct{}, maxWaiting), unknown: make(chan struct{}, maxWaiting),
	}
	s.transfers.byToken = map[firmware.Token]*transfer{}
	s.transfers.byJob = map[ids.Operation]*transfer{}
	s.life, s.cancel = context.WithCancel(context.Background())
	s.spawn(s.sendBlocks)
	s.spawn(s.reportProgress)
	return s
}

// spawn runs f in a goroutine for which Close waits. If the server is already closed, it returns false
// without running f.
func (s *Server) spawn(f func()) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.life.Err() != nil {
		return false
	}
	s.wait.Go(f)
	return true
}

// Close stops the listeners and all downloads, and waits for the server's goroutines. Devices can
// resume their downloads at another node, or later.
func (s *Server) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.wait.Wait()
}

// Stats contains the download statistics of a Server. The counters are cumulative since the server was
// created.
type Stats struct {
	Transfers            int    // number of download tokens used within the last three minutes
	CoAPBytes, HTTPBytes uint64 // bytes of firmware sent
	Dropped              uint64 // number of CoAP requests that got no response
}

// Stats returns the server's current download statistics.
func (s *Server) Stats() Stats {
	return Stats{s.transfers.count(), s.coapBytes.Load(), s.httpBytes.Load(), s.dropped.Load()}
}

// etag returns the ETag of a firmware image. It is derived from the image's digest, so it is the same
// on all nodes.
func etag(image *firmware.Image) []byte { return image.SHA256[:8] }
