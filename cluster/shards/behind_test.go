package shards_test

import (
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

func TestLeaderSaysWhoIsBehind(t *testing.T) {
	in(t, 1, func(w *net) {
		leader := w.start(1, disk.New(), true)
		w.start(2, disk.New(), false)
		third := w.start(3, disk.New(), false)
		w.grow(2)
		w.grow(3)
		behind := func(want ...ids.Node) func() bool {
			return func() bool {
				s, _ := leader.engine.Status(0)
				return s.Leads && slices.Equal(s.Behind, want)
			}
		}
		w.until("nobody is behind", behind())
		left := w.crash(third, 0)
		w.until("the silent node is behind, though it lacks no entry", behind(3))
		w.start(3, left, false)
		w.until("it has caught up", behind())
	})
}
