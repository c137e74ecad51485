package admission

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/node/api"
)

// takeAll takes slots of a pool without a queue until the tenant is rejected.
func takeAll(t *testing.T, p *Pool, tenant string) (releases []func()) {
	for {
		release, err := p.Take(t.Context(), tenant)
		if errors.Is(err, api.ErrBusy) {
			return releases
		}
		releases = append(releases, release)
	}
}

func TestEachTenantLeavesHalfOfTheSlotsToTheOthers(t *testing.T) {
	p := New(Limits{Share: 8})
	var shares []int
	var releases []func()
	for _, tenant := range []string{"a", "b", "c", "d", "e", "f"} {
		taken := takeAll(t, p, tenant)
		shares = append(shares, len(taken))
		releases = append(releases, taken...)
	}
	if !slices.Equal(shares, []int{8, 4, 2, 1, 1, 0}) {
		t.Errorf("the tenants got %v slots", shares)
	}
	for _, release := range releases {
		release()
	}
	if got := len(takeAll(t, p, "f")); got != 8 || len(p.held) != 1 {
		t.Errorf("afterwards a tenant got %d slots, and the pool holds %v", got, p.held)
	}
}

func TestWaitingForASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(Limits{Share: 1, Queue: 2, Patience: time.Minute})
		outcomes := make(chan string, 8)
		ask := func(ctx context.Context, tenant string) {
			go func() {
				_, err := p.Take(ctx, tenant)
				switch {
				case err == nil:
					outcomes <- tenant + " runs"
				case errors.Is(err, api.ErrLimit):
					outcomes <- tenant + " is rejected"
				default:
					outcomes <- tenant + " has left"
				}
			}()
			synctest.Wait()
		}
		began := time.Now()
		expect := func(want string, after time.Duration) {
			t.Helper()
			if got := <-outcomes; got != want || time.Since(began) != after {
				t.Fatalf("%s after %s, want %s after %s", got, time.Since(began), want, after)
			}
		}
		_, _ = p.Take(t.Context(), "a")
		releaseB, _ := p.Take(t.Context(), "b")
		impatient, leave := context.WithCancel(t.Context())
		ask(impatient, "a")
		ask(t.Context(), "a")
		ask(t.Context(), "a")
		expect("a is rejected", 0)
		ask(t.Context(), "c")
		releaseB()
		expect("c runs", 0)
		leave()
		expect("a has left", 0)
		expect("a is rejected", time.Minute)
	})
}
