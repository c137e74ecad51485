package images

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/binaries"
	"dormouse/node/owner"
)

const (
	// maxFetches bounds the packages that a node fetches at a time.
	maxFetches = 8
	// fetchTime bounds one fetch.
	fetchTime = 30 * time.Minute
	// pollTime is how long one call waits for a fetch. The caller then asks again, and so
	// finds the next leader if this one has died.
	pollTime = 2 * time.Second
	// failureTime is how long the error of a failed fetch is reused, so that a thousand updates
	// that begin together do not ask a broken server a thousand times.
	failureTime = 5 * time.Second
)

// copyArgs ask for the stored copy of a foreign URL.
type copyArgs struct {
	Object ids.Object `json:"object"` // a hash of tenant, name, version and URL
	URL    string     `json:"url"`
}

func (a copyArgs) Shard(env *endpoint.Env) ids.Shard { return env.Shards.OfObject(a.Object) }

var holdCopy = owner.New("holdCopy", owner.Again, (*Service).holdCopy)

// holdExternal returns the stored copy of a package at an external URL, and waits for its fetch
// if there is none yet. Updates share a copy only if name and version are the same too, because a
// URL such as latest.bin serves many versions.
func (s *Service) holdExternal(ctx context.Context, r firmware.ImageRequest) (binaries.Image, error) {
	job, err := firmware.Load(s.o.State, s.env.Shards, r.Endpoint)
	if err != nil {
		return binaries.Image{}, err
	}
	var p firmware.Package
	if job != nil {
		p = job.Package
	}
	id := s.copyID(r.Tenant, p.Name, p.Version, r.URL)
	for {
		image, err := holdCopy.Call(ctx, s, copyArgs{id, r.URL})
		if err != nil {
			return binaries.Image{}, err
		}
		if image != nil { // otherwise the fetch is still running
			return *image, nil
		}
	}
}

// copyID is the object under which the copy of a package is stored.
func (s *Service) copyID(tenant, name, version, address string) ids.Object {
	// The byte 0xff keeps the ID apart from those of devices, whose endpoint names are UTF-8.
	return s.env.Key.Endpoint(fmt.Sprintf("\xffimage %q %q %q %q", tenant, name, version, address)).Object()
}

// holdCopy renews the hold on a copy, or fetches it. It runs at the leader of the copy's shard,
// so the cluster fetches only once. It returns nil if the fetch takes longer than pollTime.
func (s *Service) holdCopy(ctx context.Context, at owner.Here, a *copyArgs) (*binaries.Image, error) {
	store := s.o.Fleet.In(s.tenant)
	f, err := s.fetches.join(a.Object, func(ctx context.Context) (binaries.Image, error) {
		if image, found, err := store.HoldCopy(ctx, at, a.Object); err != nil || found {
			return image, err
		}
		body, err := openPackage(ctx, s.client, a.URL)
		if err != nil {
			return binaries.Image{}, err
		}
		defer body.Close()
		return store.StoreCopy(ctx, at, a.Object, body)
	})
	if err != nil {
		return nil, err
	}
	select {
	case <-f.done:
		return &f.image, f.err
	case <-time.After(pollTime):
		return nil, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// fetches tracks the running fetches of this node, and those that failed a moment ago.
type fetches struct {
	life   context.Context // ends with stop
	cancel context.CancelFunc
	wait   sync.WaitGroup

	mu      sync.Mutex // guards what follows
	of      map[ids.Object]*fetch
	running int
}

type fetch struct {
	done  chan struct{} // closed when the rest is set
	image binaries.Image
	err   error
}

func newFetches() *fetches {
	life, cancel := context.WithCancel(context.Background())
	return &fetches{life: life, cancel: cancel, of: map[ids.Object]*fetch{}}
}

// join returns the fetch of a copy, and starts it where there is none.
func (all *fetches) join(o ids.Object, run func(context.Context) (binaries.Image, error)) (*fetch, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	switch {
	case all.of[o] != nil:
		return all.of[o], nil
	case all.life.Err() != nil:
		return nil, backend.ErrBusy
	case all.running == maxFetches:
		return nil, backend.Refuse(backend.ErrBusy, "The node is fetching %d other packages.", maxFetches)
	}
	f := &fetch{done: make(chan struct{})}
	all.of[o] = f
	all.running++
	all.wait.Go(func() {
		ctx, cancel := context.WithTimeout(all.life, fetchTime)
		defer cancel()
		f.image, f.err = run(ctx)
		all.finish(o, f)
	})
	return f, nil
}

// finish wakes those who wait for a fetch. A failed fetch stays listed for failureTime.
func (all *fetches) finish(o ids.Object, f *fetch) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.running--
	close(f.done)
	if f.err == nil {
		delete(all.of, o)
		return
	}
	time.AfterFunc(failureTime, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.of, o)
	})
}

func (all *fetches) stop() {
	all.mu.Lock()
	all.cancel()
	all.mu.Unlock()
	all.wait.Wait()
}
