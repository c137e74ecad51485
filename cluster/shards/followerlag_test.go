package shards_test

import (
	"context"
	"testing"

	"dormouse/cluster/shards"
	"dormouse/internal/testkit/disk"
)

func TestFollowerLagsAndElections(t *testing.T) {
	in(t, 1, func(w *net) {
		first, second, third := w.start(1, disk.New(), true), w.start(2, disk.New(), false), w.start(3, disk.New(), false)
		w.grow(2)
		w.grow(3)
		leads := func(m *member) bool {
			s, _ := m.engine.Status(0)
			return s.Leads
		}
		w.until("the shard is handed over", func() bool {
			_ = first.change(0, shards.Transfer, 2) // repeated until it succeeds
			return leads(second)
		})
		if s := second.engine.Stats(); s.Handovers != 1 || s.Elections != 0 {
			t.Errorf("a handover counts as %d handovers and %d elections", s.Handovers, s.Elections)
		}
		w.crash(second, 0)
		w.until("a leader is elected", func() bool { return leads(first) || leads(third) })
		if n := first.engine.Stats().Elections + third.engine.Stats().Elections; n != 1 {
			t.Errorf("a failure counts as %d elections", n)
		}
		leader := w.leader(0)
		for range 5 {
			if err := leader.propose(0, put("key", "value")); err != nil {
				t.Error(err)
			}
		}
		// The dead node also lacks the entry with which the term began.
		if lags, err := leader.engine.FollowerLags(context.Background()); err != nil || lags[2] < 5 || lags[2] > 6 || lags[1]+lags[3] != 0 {
			t.Errorf("the lags are %v: %v", lags, err)
		}
	})
}
