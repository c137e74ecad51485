package download

import (
	"context"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/ids"
)

const (
	// tokenTrustTime is how long a cached firmware download token is accepted. After that, the token is checked
	// again with the node that runs the device's firmware update.
	tokenTrustTime = 8 * time.Second
	// tokenCheckTimeout is how long a download request waits while its cached token is being revalidated. After
	// that the request is served anyway, so that a download does not stop while the device's shard has no
	// leader.
	tokenCheckTimeout = 500 * time.Millisecond
	// maxTransfers is the maximum number of cached download tokens. Further tokens are looked up for
	// every request.
	maxTransfers = 100_000
)

var (
	errNoToken  = errors.New("the token is invalid, or its firmware update has ended")
	errGuessing = errors.New("too many invalid tokens from this address")
)

// transfer is a node's cached state of one firmware download, which is identified by its token. The
// authoritative state is stored with the device's firmware update.
type transfer struct {
	token firmware.Token
	firmware.Download

	checked atomic.Int64 // when the job's owner was last asked about the token, in Unix nanoseconds
	ended   atomic.Bool
	bytes   atomic.Int64 // end offset of the last range that was served
	moved   atomic.Bool  // true if data was served since the last progress report

	reported time.Time // accessed only by reportProgress
}

func (t *transfer) trusted(now time.Time) bool {
	return now.UnixNano()-t.checked.Load() < int64(tokenTrustTime)
}

func (t *transfer) served(end int64) {
	t.bytes.Store(end)
	t.moved.Store(true)
}

// transfers caches the download tokens that are in use at this node.
type transfers struct {
	mu      sync.Mutex // guards the fields below
	byToken map[firmware.Token]*transfer
	byJob   map[ids.Operation]*transfer // the newest transfer of each firmware job
}

func (all *transfers) get(token firmware.Token) *transfer {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.byToken[token]
}

func (all *transfers) count() int {
	all.mu.Lock()
	defer all.mu.Unlock()
	return len(all.byToken)
}

// confirm records that the node running a firmware update has just confirmed that the download token is
// valid. It returns the token's download state, which it creates if necessary. New state is cached unless the
// cache is full.
func (all *transfers) confirm(token firmware.Token, d firmware.Download) *transfer {
	all.mu.Lock()
	defer all.mu.Unlock()
	t := all.byToken[token]
	if t == nil {
		t = &transfer{token: token, Download: d}
		if len(all.byToken) < maxTransfers {
			all.byToken[token] = t
			all.byJob[d.Operation] = t
		}
	}
	t.checked.Store(time.Now().UnixNano())
	return t
}

// end removes a transfer from the cache, and stops the responses that use the transfer. It does nothing
// if t is nil.
func (all *transfers) end(t *transfer) {
	if t == nil {
		return
	}
	t.ended.Store(true)
	all.mu.Lock()
	defer all.mu.Unlock()
	all.forgetLocked(t)
}

func (all *transfers) forgetLocked(t *transfer) {
	delete(all.byToken, t.token)
	if all.byJob[t.Operation] == t {
		delete(all.byJob, t.Operation)
	}
}

// Release invalidates the download token of the firmware update h. It takes effect immediately on this node,
// and on other nodes within [tokenTrustTime], when they check their cached token again. It implements
// firmware.Images.
func (s *Server) Release(h firmware.Holder, _ firmware.Image) {
	s.transfers.mu.Lock()
	t := s.transfers.byJob[h.Operation]
	s.transfers.mu.Unlock()
	s.transfers.end(t)
}

// check validates a download token with the node that runs the device's firmware update, and returns the
// download's state. If that node does not respond in time and the token is cached, check returns the cached
// state. All errors except errNoToken may be temporary.
func (s *Server) check(ctx context.Context, token firmware.Token, from netip.Addr) (*transfer, error) {
	known := s.transfers.get(token)
	var patience <-chan time.Time
	if known != nil {
		known.checked.Store(time.Now().UnixNano())
		patience = time.After(tokenCheckTimeout)
	} else if !s.guesses.allowed(from, time.Now()) {
		return nil, errGuessing
	}
	var t *transfer
	done := make(chan error, 1)
	s.spawn(func() {
		var err error
		t, err = s.find(token, from)
		done <- err
	})
	select {
	case err := <-done:
		if err == nil || err == errNoToken || known == nil {
			return t, err
		}
	case <-patience:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	return known, nil
}

// find looks up a download token with Options.Find, and updates the token cache. An invalid token is counted
// against the client's address, to limit token guessing.
func (s *Server) find(token firmware.Token, from netip.Addr) (*transfer, error) {
	d, found, err := s.o.Find(token)
	switch {
	case err != nil:
		return nil, err
	case !found:
		s.transfers.end(s.transfers.get(token))
		s.guesses.add(from, time.Now())
		return nil, errNoToken
	}
	return s.transfers.confirm(token, d), nil
}

// isPermanentError reports whether err is permanent, because the token is invalid or the image no longer exists.
func isPermanentError(err error) bool {
	_, lost := errors.AsType[*firmware.ImageError](err)
	return lost || err == errNoToken
}
