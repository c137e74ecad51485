package fleet

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/node/api"
)

func TestASelectionOfAnySizeIsReadInParts(t *testing.T) {
	n := newNode()
	var want []ids.Object
	for i := range 60 {
		want = append(want, n.device(fmt.Sprint("meter-", i), nil).Object())
		n.device(fmt.Sprint("valve-", i), nil)
	}
	slices.Sort(want)
	n.useTables()
	for _, limit := range []int64{1, 25, 60} {
		var found []ids.Object
		err := n.selectInParts(t.Context(), mustParseSearch(t, "meter"), n.allShards(), limit, func(part ...ids.Object) { found = append(found, part...) })
		if err != nil || len(found) != len(want) || !slices.Equal(api.NewDeviceSet(found).IDs, want) {
			t.Errorf("with the limit %d, the selection has %d devices: %v", limit, len(found), err)
		}
	}
	var digest api.DeviceDigest
	digest.Add(want...)
	for _, level := range []format.Level{format.Eighth, format.Ninth} {
		n.env.Level = func() format.Level { return level }
		got, err := n.DigestDevices(t.Context(), mustParseSearch(t, "meter"))
		if err != nil || got != digest {
			t.Errorf("at format level %d, the digest is %+v: %v", level, got, err)
		}
	}
}
