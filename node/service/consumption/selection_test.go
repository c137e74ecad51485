package consumption

import (
	"fmt"
	"maps"
	"runtime"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

func TestASelectionKeepsLittleMoreThanItsTexts(t *testing.T) {
	const count, overhead = 20_000, 32
	found := func(i int) *api.FoundDevice {
		d := &api.FoundDevice{ID: ids.Object(i + 1).String(), Name: fmt.Sprint("meter-", i)}
		d.Attributes = map[string]string{"street": fmt.Sprint(i, " Mill Lane"), fmt.Sprint("tag", i%(MaxAttributeColumns-1)): "ä"}
		if i%5000 == 1 {
			d.Attributes["street"] = strings.Repeat("x", textChunkBytes)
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
	s := selection{devices: make([]device, 0, count)}
	for i := range count {
		err := s.add(found(i))
		if err != nil {
			t.Fatal(err)
		}
	}
	if used := liveBytes() - before; used > s.textBytes+count*overhead {
		t.Errorf("%d devices with %d bytes of texts take %d bytes", count, s.textBytes, used)
	}
	for i, d := range s.devices {
		name, attributes := s.textsOf(d)
		got := map[string]string{}
		for index, value := range attributes.all {
			got[s.attributeNames[index]] = value
		}
		if want := found(i); name != want.Name || !maps.Equal(got, want.Attributes) {
			t.Fatalf("device %d has the name %q and the attributes %.40q", i, name, got)
		}
	}
}
