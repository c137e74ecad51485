package maintenance

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPassesShareOneBudget(t *testing.T) {
	for name, tc := range map[string]struct {
		passes      int
		isBusy      bool
		lag         time.Duration
		least, most int32 // percent of the time
	}{
		"alone": {1, false, 0, 19, 21}, "five tasks": {5, false, 0, 20, 26},
		"devices wait": {1, true, 0, 9, 11}, "overdue under load": {1, true, OverdueAfter, 49, 51},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			var (
				pacer Pacer
				steps atomic.Int32
				all   sync.WaitGroup
			)
			for range tc.passes {
				p := &Pass{Pacer: &pacer, Lag: func() time.Duration { return tc.lag }, AreDevicesWaiting: func() bool { return tc.isBusy }}
				all.Go(func() {
					_ = p.Run(ctx, func(ctx context.Context) (err error) { // it ends with the context
						for ; err == nil; err = Pause(ctx) {
							<-time.After(10 * time.Millisecond)
							steps.Add(1)
						}
						return err
					})
				})
			}
			if all.Wait(); steps.Load()/10 < tc.least || steps.Load()/10 > tc.most {
				t.Errorf("%s: maintenance took %d %% of the time", name, steps.Load()/10)
			}
		})
	}
}

func TestShardsAreSpreadOverTheInterval(t *testing.T) {
	for shard, minutes := range []time.Duration{59, 44, 29, 14} {
		if got := (Task{Every: time.Hour}).UntilNextPass(61*time.Minute, shard, 4); got != minutes*time.Minute {
			t.Errorf("shard %d is due in %v", shard, got)
		}
	}
}
