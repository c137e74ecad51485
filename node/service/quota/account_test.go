package quota

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// post stores so many bytes for acme, as a request to the node of s does.
func (w *world) post(s *Service, bytes int) error {
	room, err := s.Reserve(w.Context(), "acme", int64(bytes))
	if err == nil {
		w.report(1, bytes)
		room.End(nil)
	}
	return err
}

// No time passes here: the nodes count again only because of what they have admitted.
func TestSlack(t *testing.T) {
	suite.Integration(t)
	const quota, request = 100_000, 300
	for nodes, slack := range map[int]int64{1: request, 3: request + 2*(quota/freeSpaceDivisor+request)} {
		for _, burst := range []int{1, 40, 1000} { // requests to one node in a row
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.quota.Store(quota)
				var all []*Service
				for range nodes {
					all = append(all, w.service(nil))
					all[len(all)-1].Use(t.Context(), "acme")
				}
				for i := range 3000 {
					w.post(all[i/burst%nodes], request)
				}
				if c := w.count("acme", true); c.total() < quota || c.total() > quota+slack {
					t.Errorf("%d nodes, bursts of %d: %d bytes are stored", nodes, burst, c.total())
				}
			})
		}
	}
}

func TestReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, ctx := newWorld(t), t.Context()
		s := w.service(nil)
		if err := w.post(s, 600); err != nil || w.meter.watching.Load() {
			t.Fatalf("without a quota: %v; writes are watched: %t", err, w.meter.watching.Load())
		}
		w.quota.Store(1000)
		refused := func(step string, err error, sentence string) {
			t.Helper()
			if _, said := api.Describe(err); !errors.Is(err, api.ErrLimit) || !strings.Contains(said, sentence) {
				t.Errorf("%s: %v, want %q", step, err, sentence)
			}
		}
		for i := range 100 {
			room, err := s.Reserve(ctx, "acme", 500)
			if err != nil {
				t.Fatalf("change %d that only replaces something: %v", i, err)
			}
			room.End(nil)
		}

		file, _ := s.Reserve(ctx, "acme", 0)
		refused("a long file", file.Grow(ctx, 401), "has too little space left for the file: 600 of 1000 bytes are in use")
		refused("an endless file", file.Grow(ctx, 1<<63-1), "has too little space left")
		if err := file.Grow(ctx, 400); err != nil {
			t.Errorf("a file that fits: %v", err)
		}
		refused("beside an upload", w.post(s, 20), "is used up")
		file.End(api.ErrBadRequest)

		if err := w.post(s, 500); err != nil {
			t.Errorf("the request that crosses the quota: %v", err)
		}
		refused("the next one", w.post(s, 20), "(storedBytes) is used up: 1100 of 1000 bytes are in use. Delete data")
		w.deleteReports()
		if err := w.post(s, 20); err != nil {
			t.Errorf("after a deletion: %v", err)
		}
	})
}

// A large tenant's count is old, but the node remembers what it has admitted since.
func TestLargeTenantStopsAtItsQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.report(2*smallPart, 20)
		w.quota.Store(2*smallPart*20 + 10_000)
		s := w.service(nil)
		ctx, stop := context.WithCancel(t.Context())
		go s.Run(ctx)
		pass(5 * time.Second)
		stop() // from here on the large part is not read
		synctest.Wait()
		admitted := 0
		for range 30 {
			if pass(time.Second); w.post(s, 1000) == nil {
				admitted++
			}
		}
		if admitted != 10 {
			t.Errorf("%d requests of 1000 bytes were admitted into 10 000", admitted)
		}
	})
}

// otherLeader leads all shards, and answers no call.
type otherLeader struct {
	answer func(context.Context) error
}

func (otherLeader) Owner(ids.Shard) (ids.Node, bool, bool) { return 7, false, true }
func (otherLeader) Read(_ ids.Shard, done func(error))     { done(errors.New("not the leader")) }
func (o otherLeader) Call(ctx context.Context, _ ids.Node, _ byte, _ []byte) ([]byte, error) {
	return nil, o.answer(ctx)
}

func TestLeaderThatDoesNotCount(t *testing.T) {
	for name, answer := range map[string]func(context.Context) error{
		"old program": func(context.Context) error { return owner.RequestError("a call of the unknown method") },
		"silent":      func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		synctest.Test(t, func(t *testing.T) {
			w, begun := newWorld(t), time.Now()
			w.quota.Store(1000)
			s := w.service(otherLeader{answer})
			if err := errors.Join(w.post(s, 600), w.post(s, 600)); err != nil || time.Since(begun) > askTimeout {
				t.Errorf("%s: storing took %s: %v", name, time.Since(begun), err)
			}
			pass(maxCountAge)
			if err := w.post(s, 600); !errors.Is(err, api.ErrLimit) {
				t.Errorf("%s: the own replica was not counted: %v", name, err)
			}
			w.deleteReports() // as if the replica had moved away
			pass(maxCountAge)
			if use, _ := s.Use(t.Context(), "acme"); use.Bytes != 1200 || use.Complete {
				t.Errorf("%s: without a replica the use is %+v", name, use)
			}
		})
	}
}

func TestAlarmFollowsTheUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		filter := api.AlarmFilter{Statuses: []series.Status{series.Active, series.Acknowledged}}
		expect := func(step string, wait time.Duration, want int) {
			t.Helper()
			pass(wait)
			list, err := w.In("acme").Alarms(t.Context(), filter, api.Page{Size: 5})
			if err != nil || len(list.Items) != want || want > 0 && list.Items[0].Count != 1 {
				t.Errorf("%s: %+v, %v", step, list.Items, err)
			}
		}
		w.quota.Store(5000)
		first, stop := context.WithCancel(t.Context())
		s := w.service(nil)
		go s.Run(first)
		expect("empty", 5*time.Second, 0)
		w.report(6, 1000)
		expect("devices have filled it", 5*time.Second, 1)
		if got := s.Levels(); len(got) != 1 || got[0] != (Level{"acme", 6000, 5000}) {
			t.Errorf("the levels are %+v", got)
		}
		expect("still full", 5*time.Minute, 1)
		w.In("acme").UpdateAlarms(t.Context(), filter, series.Cleared)
		expect("cleared too early", checkAlarmEvery+5*time.Second, 1)
		w.deleteReports()
		expect("deleted", 5*time.Second, 0)
		w.report(6, 1000)
		expect("full again", 5*time.Second, 1)

		stop()
		synctest.Wait()
		w.quota.Store(0)
		go w.service(nil).Run(t.Context())
		expect("the quota was removed during a restart", 5*time.Second, 0)
	})
}
