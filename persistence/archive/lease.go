package archive

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"dormouse/internal/util/timing"
)

// A lease is an object with which a running command asks pruning to leave packs alone. It makes no command wait. If a
// lease expires too early, its command may fail, but no stored backup is harmed.
const (
	leaseSuffix   = ".lease"
	leaseRenewal  = 10 * time.Minute
	leaseLifetime = 2 * time.Hour

	// cleanupTimeout limits the requests that a command makes after it has been interrupted or has failed.
	cleanupTimeout = 2 * time.Second
)

// lease is the content of a lease object.
type lease struct {
	Machine string   `json:"machine,omitempty"`
	Process int      `json:"process,omitempty"`
	All     bool     `json:"all,omitempty"`
	Packs   []string `json:"packs,omitempty"`
}

// thisMachine identifies the running kernel and the namespace of process IDs. It is empty if they are unknown.
var thisMachine = sync.OnceValue(func() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/pid")
	if len(boot) == 0 || namespace == "" {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(append(boot, namespace...)))
})

// orphaned reports whether the process that took the lease is known to have ended.
func (l lease) orphaned() bool {
	return l.Machine != "" && l.Machine == thisMachine() && l.Process > 0 && errors.Is(syscall.Kill(l.Process, 0), syscall.ESRCH)
}

// heldLease is the lease of this command, which is renewed until it is released.
type heldLease struct {
	store    Store
	name     string
	stop     context.CancelFunc
	renewing sync.WaitGroup

	mu      sync.Mutex
	content lease
	renewed time.Time // see check
}

// takeLease protects all packs, including those that are written later.
func takeLease(ctx context.Context, store Store) (*heldLease, error) {
	h := &heldLease{store: store, name: randomName() + leaseSuffix, content: lease{Machine: thisMachine(), Process: os.Getpid(), All: true}}
	if err := h.renew(ctx); err != nil {
		return nil, err
	}
	ctx, h.stop = context.WithCancel(context.WithoutCancel(ctx))
	h.renewing.Go(func() {
		for timing.Sleep(ctx, leaseRenewal) {
			_ = h.renew(ctx) // the lease survives many failed renewals
		}
	})
	return h, nil
}

func (h *heldLease) renew(ctx context.Context) error {
	h.mu.Lock()
	content := h.content
	h.mu.Unlock()
	began := time.Now()
	err := putJSON(ctx, h.store, h.name, content)
	if err == nil {
		h.noteRenewal(began)
	}
	return err
}

// narrow limits the protection to the given packs.
func (h *heldLease) narrow(ctx context.Context, packs []*pack) error {
	h.mu.Lock()
	h.content.All = false
	h.content.Packs = namesOf(packs)
	h.mu.Unlock()
	return h.renew(ctx)
}

// release ends the lease, which may be nil. If that fails, the lease expires.
func (h *heldLease) release() {
	if h == nil {
		return
	}
	h.stop()
	h.renewing.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	if errors.Is(h.store.Delete(ctx, h.name), fs.ErrPermission) {
		_ = h.narrow(ctx, nil)
	}
}

// age returns the time between the writing of an object and the last renewal of the session's lease, in either
// direction. Both times come from the store, so the clocks of the commands do not matter.
func (s *session) age(l listing, o Object) time.Duration {
	own := slices.IndexFunc(l.leases, func(o Object) bool { return o.Name == s.lease.name })
	if own < 0 {
		return 0
	}
	return l.leases[own].Modified.Sub(o.Modified).Abs()
}

// protection is what the leases of other commands ask for.
type protection struct {
	all   bool
	packs map[string]bool
}

// readLeases reads the leases of the other commands, and deletes those that have ended.
func (s *session) readLeases(ctx context.Context, l listing) (protection, error) {
	p := protection{packs: map[string]bool{}}
	var ended []string
	for _, o := range l.leases {
		if o.Name == s.lease.name {
			continue
		}
		if s.age(l, o) > leaseLifetime {
			ended = append(ended, o.Name)
			continue
		}
		var other lease
		switch text, err := s.store.Get(ctx, o.Name, 0, 0); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return p, err
		case json.Unmarshal(text, &other) != nil: // it may be in the middle of a renewal
			p.all = true
		case other.orphaned():
			ended = append(ended, o.Name)
		default:
			p.all = p.all || other.All
			for _, name := range other.Packs {
				p.packs[name] = true
			}
		}
	}
	return p, s.deleteAll(ctx, ended)
}
