package consumption

import (
	"fmt"
	"maps"
	"os"
	"runtime"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

func TestASelectionSortsManyDevicesInLittleMemory(t *testing.T) {
	const count, step = 100_000, 7919 // the step is a prime, so it shuffles the devices
	found := func(i int) *api.FoundDevice {
		d := &api.FoundDevice{ID: ids.Object(i + 1).String(), Name: fmt.Sprint("meter-", i)}
		d.Attributes = map[string]string{"street": fmt.Sprint(i, " Mill Lane"), fmt.Sprint("tag", i%(MaxAttributeColumns-1)): "ä"}
		if i%5000 == 1 {
			d.Attributes["street"] = strings.Repeat("x", 32<<10)
		}
		return d
	}
	liveBytes := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	before := liveBytes()
	s := selection{dir: t.TempDir()}
	defer s.close()
	for i := range count {
		err := s.addFound(found(i * step % count))
		if err != nil {
			t.Fatal(err)
		}
	}
	i := 0
	err := s.each(func(d device) error {
		got := map[string]string{}
		for index, value := range d.attributes.all {
			got[s.attributeNames[index]] = value
		}
		if want := found(i); d.id.String() != want.ID || d.name != want.Name || !maps.Equal(got, want.Attributes) {
			t.Fatalf("device %d has the name %q and the attributes %.40q", i, d.name, got)
		}
		i++
		if i != count/2 {
			return nil
		}
		if used := liveBytes() - before; used > 2*runBytes {
			t.Errorf("%d devices with %d bytes of texts take %d bytes", count, s.textBytes, used)
		}
		return s.loadIDs() // as when a meter has been replaced
	})
	if err != nil || i != count || !s.has(1) || !s.has(count) || s.has(count+1) {
		t.Errorf("%d devices were visited, and %d IDs were loaded: %v", i, len(s.sortedIDs), err)
	}
	left, err := os.ReadDir(s.dir)
	if err != nil || len(left) > 0 {
		t.Errorf("a kill would leave %v behind: %v", left, err)
	}
}
