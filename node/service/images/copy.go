package images

import (
	"context"
	"fmt"
	"sync"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

const (
	// maxFetches is the maximum number of firmware packages that a node fetches concurrently.
	maxFetches = 8
	// fetchTime is the timeout for fetching one package.
	fetchTime = 30 * time.Minute
	// pollTime is how long one call of [Service.holdCopy] waits for a firmware package that is still being
	// fetched. The caller then repeats the call, so that it reaches the shard's new leader if the previous
	// leader has failed.
	pollTime = 2 * time.Second
	// failureTime is how long the error of a failed fetch is cached, so that a thousand updates that
	// start together do not send a thousand requests to a broken server.
	failureTime = 5 * time.Second
)

// copyArgs are the arguments of holdCopy, which requests the stored copy of a package at an external
// URL.
type copyArgs struct {
	Object ids.Object `json:"object"` // a hash of tenant, name, version and URL
	URL    string     `json:"url"`
}

func (a copyArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.Object) }

var holdCopy = owner.New("holdCopy", owner.Again, (*Service).holdCopy)

// holdExternal returns the cluster's stored copy of a firmware package at an external URL, and protects the
// copy from deletion. If there is no copy yet, it waits until the package has been fetched. A copy is reused
// only for the same URL, package name and version, because a URL such as latest.bin serves different versions
// over time.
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

// copyID returns the object ID under which the copy of an external package is stored.
func (s *Service) copyID(tenant, name, version, address string) ids.Object {
	// The byte 0xff keeps the ID apart from those of devices, whose endpoint names are UTF-8.
	return s.env.Key.Endpoint(fmt.Sprintf("\xffimage %q %q %q %q", tenant, name, version, address)).Object()
}

// holdCopy returns the stored copy of an external firmware package, and extends the copy's protection from
// deletion. If there is no copy, it fetches the package, and returns a nil image if the fetch is still
// running after pollTime. It runs at the leader of the copy's shard, so the cluster fetches each package only
// once.
func (s *Service) holdCopy(ctx context.Context, at owner.Here, a *copyArgs) (*binaries.Image, error) {
	store := s.o.Holds.In(s.tenant)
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

// fetches tracks the package fetches that are running on this node or have failed recently.
type fetches struct {
	life   context.Context // canceled by stop
	cancel context.CancelFunc
	wait   sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	of      map[ids.Object]*fetch
	running int
}

type fetch struct {
	done  chan struct{} // closed after image and err have been set
	image binaries.Image
	err   error
}

func newFetches() *fetches {
	life, cancel := context.WithCancel(context.Background())
	return &fetches{life: life, cancel: cancel, of: map[ids.Object]*fetch{}}
}

// join returns the download of the firmware package that is to be stored under the ID o. It reuses a download
// that is running or has recently failed, and otherwise starts one with the function run. It returns
// api.ErrBusy if maxFetches downloads are running or the service is stopping.
func (all *fetches) join(o ids.Object, run func(context.Context) (binaries.Image, error)) (*fetch, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	switch {
	case all.of[o] != nil:
		return all.of[o], nil
	case all.life.Err() != nil:
		return nil, api.ErrBusy
	case all.running == maxFetches:
		return nil, api.Refuse(api.ErrBusy, "Cannot fetch the package: this node has reached its limit of %d concurrent fetches. Try again later.", maxFetches)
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

// finish marks a fetch as complete and wakes its waiters. A failed fetch stays registered for
// failureTime, so that its error is reused.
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
