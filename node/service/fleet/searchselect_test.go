package fleet

import (
	"fmt"
	"slices"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/listing"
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
		found, err := n.selectInParts(t.Context(), mustParseSearch(t, "meter"), listing.ShardRange(0, ids.Shard(n.env.Shards)), limit)
		if err != nil || len(found) != len(want) || !slices.Equal(api.NewDeviceSet(found).IDs, want) {
			t.Errorf("with the limit %d, the selection has %d devices: %v", limit, len(found), err)
		}
	}
}
