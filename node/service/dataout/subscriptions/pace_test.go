package subscriptions_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// takeTime makes targets accept each batch after some time. The result lists their sizes so far.
func (w *world) takeTime(of func(messages int) time.Duration) (sizes func() []int) {
	var all []int
	w.Answer(func(ctx context.Context, _ opened, batch []feed.Message) (int, error) {
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(of(len(batch))):
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		all = append(all, len(batch))
		return len(batch), nil
	})
	return func() []int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.Clone(all)
	}
}

func TestStatusAndCursorFollowASlowTarget(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.takeTime(func(n int) time.Duration { return time.Duration(n) * time.Second / 2 })
		for shard := range ids.Shard(4) {
			w.alarms(shard, numbered("m", 80))
		}
		w.wait(20 * time.Second)
		shown := w.status("a").Delivered
		w.Crash()
		w.Start()
		if saved := w.status("a").Delivered; shown < 4*38 || saved < 4*36 {
			t.Errorf("of %d messages, %d are shown and %d saved", 4*40, shown, saved)
		}
	})
}

func TestTargetMayComeBackSlow(t *testing.T) {
	scenario(t, feed.Retention{}, func(w *world) {
		w.add("a")
		w.alarms(0, "fast")
		w.wait(time.Second)
		w.failWith(errDown)
		w.alarms(0, numbered("m", 80))
		w.wait(time.Second / 2)
		sizes := w.takeTime(func(n int) time.Duration { return time.Duration(n) * time.Second / 2 })
		if w.wait(10 * time.Second); len(sizes()) == 0 || slices.Max(sizes()) != 2 {
			t.Errorf("batches of %v", sizes())
		}
	})
}

func TestBatchesStayLargeWhereSmallOnesAreNoFaster(t *testing.T) {
	arrays := hook("a")
	arrays.Batch = 300
	for _, c := range []struct {
		to    *target.Config
		takes time.Duration
		want  []int
	}{
		{hook("a"), time.Millisecond, []int{1, 500, 499}},
		{arrays, 3 * time.Second, []int{300, 300, 300, 100}},
		{&target.Config{Type: "kafka", URL: "kafka://example.com"}, 3 * time.Second, []int{500, 500}},
	} {
		scenario(t, feed.Retention{}, func(w *world) {
			_, err := w.Create(w.ctx, ann, change{Name: "a", Kinds: []string{"alarms"}, Target: c.to})
			w.check(err)
			sizes := w.takeTime(func(int) time.Duration { return c.takes })
			w.alarms(0, numbered("m", 1000))
			if w.wait(time.Minute); !slices.Equal(sizes(), c.want) {
				t.Errorf("%+v has got batches of %v, want %v", c.to, sizes(), c.want)
			}
		})
	}
}
