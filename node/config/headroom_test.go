package config

import (
	"runtime"
	"testing"

	"dormouse/internal/util/timing"
)

func TestTheHeadroomFollowsTheCollectorsWork(t *testing.T) {
	for _, c := range []struct {
		name          string
		live, scanned uint64 // in MiB
		want          int
	}{
		{"no collection yet", 0, 0, 100},
		{"a small fleet", 150, 20, 100},
		{"a million sleeping devices", 320, 30, 50},
		{"a storm of devices that stay awake", 1000, 700, 70},
		{"only objects with pointers", 1000, 1010, 100},
		{"a very large block cache", 8000, 300, 25},
	} {
		got := gcPercent(c.live<<20, c.scanned<<20)
		if got != c.want {
			t.Errorf("%s: GOGC is %d, want %d", c.name, got, c.want)
		}
	}
}

func TestMemoryWithoutPointersIsLiveButNotScanned(t *testing.T) {
	const size = 64 << 20
	block := make([]byte, size)
	runtime.GC()
	live, scanned := measureHeap()
	runtime.KeepAlive(block)
	if scanned == 0 || live < size || scanned > size/2 {
		t.Errorf("%d bytes are live, and %d are scanned", live, scanned)
	}
}

func TestCollectionsAreReportedAgainAndAgain(t *testing.T) {
	collected := make(chan struct{}, 1)
	afterEachCollection(func() { timing.Wake(collected) })
	for reports := 0; reports < 3; {
		runtime.GC()
		select {
		case <-collected:
			reports++
		default:
		}
	}
}
