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

// Images has the bytes (node/images). Both methods return them from an offset on, up to a
// multiple of 1024 or the end of the image.
type Images interface {
	// Peek does not block: it returns nil where the bytes are not in memory.
	Peek(image firmware.Image, offset int64) []byte
	// Load waits for them. A *firmware.ImageError says that they are gone for good.
	Load(ctx context.Context, image firmware.Image, offset int64) ([]byte, error)
}

// Options of a Server. The functions are called concurrently.
type Options struct {
	Images Images
	// Find looks a token up at the owner of its job. It may block for seconds.
	Find func(firmware.Token) (d firmware.Download, found bool, err error)
	// Report tells the job how far its download is; backend.ErrNotFound: the token has ended.
	Report func(ctx context.Context, e ids.Endpoint, t firmware.Token, bytes int64) error
	// Send sends CoAP answers, and must not keep them.
	Send func([]endpoint.DownloadAnswer)
	// BlockRate bounds CoAP answers a second, ByteRate the bytes a second over HTTP; 0: no bound.
	BlockRate, ByteRate int64
	Logger              *slog.Logger
}

// Server answers downloads. It may be used concurrently.
type Server struct {
	o         Options
	transfers transfers
	guesses   guesses
	blocks    pacer
	bytes     pacer
	queue     chan block

	// Places of CoAP requests that wait for a look-up or for bytes. Unknown tokens have their
	// own, so that guessing delays no download that is under way.
	known, unknown chan struct{}

	coapBytes, httpBytes, dropped atomic.Uint64

	life   context.Context
	cancel context.CancelFunc
	mu     sync.RWMutex // orders spawn and Close
	wait   sync.WaitGroup
}

// New starts a server.
func New(o Options) *Server {
	s := &Server{
		o: o, blocks: pacer{rate: o.BlockRate}, bytes: pacer{rate: o.ByteRate}, queue: make(chan block, maxQueued),
		known: make(chan struct{}, maxWaiting), unknown: make(chan struct{}, maxWaiting),
	}
	s.transfers.byToken, s.transfers.byJob = map[firmware.Token]*transfer{}, map[ids.Operation]*transfer{}
	s.life, s.cancel = context.WithCancel(context.Background())
	s.spawn(s.sendBlocks)
	s.spawn(s.reportProgress)
	return s
}

// spawn runs f in a goroutine that Close waits for. It reports false after Close.
func (s *Server) spawn(f func()) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.life.Err() != nil {
		return false
	}
	s.wait.Go(f)
	return true
}

// Close ends the listeners and all downloads: devices go on at another node, or later.
func (s *Server) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.wait.Wait()
}

// Stats are counted since the start.
type Stats struct {
	Transfers            int    // tokens that were used within the last three minutes
	CoAPBytes, HTTPBytes uint64 // of images
	Dropped              uint64 // CoAP requests that got no answer
}

// Stats reads the counters.
func (s *Server) Stats() Stats {
	return Stats{s.transfers.count(), s.coapBytes.Load(), s.httpBytes.Load(), s.dropped.Load()}
}

// etag is the same for the same bytes, at any node.
func etag(image *firmware.Image) []byte { return image.SHA256[:8] }
