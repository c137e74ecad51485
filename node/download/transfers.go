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
	// trustTime is how long a token is served without word from the owner of its job.
	trustTime = 8 * time.Second
	// checkPatience is how long a known token waits for that word. Then it is served anyway:
	// a download does not stop because a shard has no leader.
	checkPatience = 500 * time.Millisecond
	// maxTransfers bounds the tokens that are remembered. Others are looked up each time.
	maxTransfers = 100_000
)

var (
	errNoToken  = errors.New("download: the token is wrong, or its job is over")
	errGuessing = errors.New("download: too many wrong tokens from this address")
)

// transfer is what a node remembers of a token. It is a cache: the job has the truth.
type transfer struct {
	token firmware.Token
	firmware.Download

	checked atomic.Int64 // when the owner was last asked, Unix nanoseconds
	ended   atomic.Bool
	bytes   atomic.Int64 // end of the last range that was served
	moved   atomic.Bool  // something was served since the last report

	reported time.Time // belongs to reportProgress
}

func (t *transfer) trusted(now time.Time) bool {
	return now.UnixNano()-t.checked.Load() < int64(trustTime)
}

func (t *transfer) served(end int64) {
	t.bytes.Store(end)
	t.moved.Store(true)
}

// transfers are the tokens in use at this node.
type transfers struct {
	mu      sync.Mutex // guards what follows
	byToken map[firmware.Token]*transfer
	byJob   map[ids.Operation]*transfer // the newest of each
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

// confirm remembers a token that its owner knows.
func (all *transfers) confirm(token firmware.Token, d firmware.Download) *transfer {
	all.mu.Lock()
	defer all.mu.Unlock()
	t := all.byToken[token]
	if t == nil {
		t = &transfer{token: token, Download: d}
		if len(all.byToken) < maxTransfers {
			all.byToken[token], all.byJob[d.Operation] = t, t
		}
	}
	t.checked.Store(time.Now().UnixNano())
	return t
}

// end forgets a transfer, nil for none, and stops the responses that use it.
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

// Release implements firmware.Images: the token of the job ends here at once. Other nodes
// find that out within trustTime.
func (s *Server) Release(h firmware.Holder, _ firmware.Image) {
	s.transfers.mu.Lock()
	t := s.transfers.byJob[h.Operation]
	s.transfers.mu.Unlock()
	s.transfers.end(t)
}

// check asks the owner for a token. Any error but errNoToken may pass.
func (s *Server) check(ctx context.Context, token firmware.Token, from netip.Addr) (*transfer, error) {
	known := s.transfers.get(token)
	var patience <-chan time.Time
	if known != nil {
		known.checked.Store(time.Now().UnixNano())
		patience = time.After(checkPatience)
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

// gone reports an error that no later try will mend.
func gone(err error) bool {
	_, lost := errors.AsType[*firmware.ImageError](err)
	return lost || err == errNoToken
}
