package app_test

import (
	"os"
	"testing"

	"dormouse/node/api"
)

// TestStatesBetweenReleases has nodes of this program take states of shards from a node of
// the last release, and a node of that release take them from these. When that node is
// upgraded too, the cluster finalizes by itself.
func TestStatesBetweenReleases(t *testing.T) {
	r := lastRelease(t)
	old, now := r.program, os.Args[0]
	one, two, three, four := newMate(t, "one"), newMate(t, "two"), newMate(t, "three"), newMate(t, "four")
	all := []*mate{one, two, three, four}
	shareSeal(t, all...)
	for _, m := range all {
		m.flags = append(m.flags, releaseFlags...)
	}
	one.binary, four.binary = old, old
	one.start()
	one.serves()
	h := newHerd(t, 2, one)
	h.graze()
	h.progress("one node of the release")
	two.start(one)
	three.start(one, two)
	formed(t, 3, one, two, three)
	two.says("fetched a shard snapshot from another node")
	one.become(now, one, two, three)
	four.start(one)
	formed(t, 3, all...)
	h.serving(all...)
	h.progress("another node of it")
	h.stop()
	h.verify(two)
	h.verify(four)
	h.once()
	for _, m := range all {
		one.format(api.Format{Level: r.level, Waits: "the release on node four reads format " + r.levels()})
		m.flags = append(m.flags, "--finalize-after", "1s")
		m.become(now, all...)
	}
	for _, m := range all {
		m.format(api.Format{Level: levelNow})
	}
}
