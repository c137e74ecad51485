package route

import (
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// oddShards have borders that lie within ranges.
const oddShards ids.Shards = 3

// registrations is a store that counts its scans.
type registrations struct {
	wire.Reader // Get is not to be called

	tenants map[ids.Endpoint]string
	failure error
	scans   int
}

func (s *registrations) Scan(shard ids.Shard, _ wire.Class, from, to []byte, _ bool, f func(key, value []byte) bool) error {
	if s.scans++; s.failure != nil {
		return s.failure
	}
	for _, id := range slices.Sorted(maps.Keys(s.tenants)) {
		key := wire.EndpointKey(id)
		inside := oddShards.Of(id) == shard && string(key) >= string(from) && (len(to) == 0 || string(key) < string(to))
		if inside && !f(key, (&endpoint.Registration{Name: "meter", Tenant: s.tenants[id]}).Append(nil)) {
			break
		}
	}
	return nil
}

func TestTenantsAreReadByRanges(t *testing.T) {
	const border = math.MaxUint64 / 3
	store := &registrations{tenants: map[ids.Endpoint]string{
		1: "acme", rangeMask: "", rangeMask + 1: "acme", border - 1<<33: "left", border + 1<<33: "right", math.MaxUint64: "last",
	}}
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 1000 {
		store.tenants[ids.Endpoint(i+3)<<40|ids.Endpoint(random.Uint32())] = []string{"", "acme", "other"}[i%3]
	}
	cache := TenantCache{State: store, Shards: oddShards}
	for id, want := range store.tenants {
		if got := cache.Tenant(id); got != want {
			t.Errorf("%x belongs to %q, want %q", uint64(id), got, want)
		}
	}
	if got := cache.Tenant(2 << 32); got != strangers || store.scans != 5 {
		t.Errorf("a stranger belongs to %q after %d scans, want 5", got, store.scans)
	}
}

func TestTenantsAreReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &registrations{tenants: map[ids.Endpoint]string{1: "acme"}, failure: errors.New("the disk is slow")}
		cache := TenantCache{State: store, Shards: oddShards}
		want := func(when string, id ids.Endpoint, tenant string) {
			t.Helper()
			if got := cache.Tenant(id); got != tenant {
				t.Errorf("%s: %q, want %q", when, got, tenant)
			}
		}
		want("while the store fails", 1, strangers)
		store.failure = nil
		want("after the failure", 1, "acme")
		store.tenants[2<<32] = "acme"
		want("just added", 2<<32, strangers)
		<-time.After(2 * time.Minute)
		want("two minutes later", 2<<32, "acme")
	})
}

func TestTenantsAreReadInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &registrations{tenants: map[ids.Endpoint]string{1<<32 + 7: "acme"}}
		reader := NewTenantReader(&TenantCache{State: store, Shards: oddShards})
		want := func(when string, handle uint32, tenant string, scans int) {
			t.Helper()
			got := reader.Tenant(handle)
			if synctest.Wait(); got != tenant || store.scans != scans {
				t.Errorf("%s: %q and %d scans, want %q and %d", when, got, store.scans, tenant, scans)
			}
		}
		want("before the reader runs", 1, unread, 0)
		want("asked again", 1, unread, 0)
		go reader.Run(t.Context())
		synctest.Wait()
		want("read", 1, "acme", 1)
		store.tenants[2<<32] = "new"
		want("just added", 2, strangers, 1)
		<-time.After(2 * rereadAfter)
		want("a known device causes no read", 1, "acme", 1)
		want("a missing one does", 2, strangers, 2)
		want("read again", 2, "new", 2)
		<-time.After(2 * rangeLife)
		want("forgotten", 1, unread, 3)
	})
}
