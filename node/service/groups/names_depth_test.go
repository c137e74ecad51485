package groups

import (
	"testing"

	"dormouse/codec/ids"
)

func TestCheckDepth(t *testing.T) {
	below := func(parents ...ids.Object) Group { return Group{Parents: parents} }
	const asset = 20
	tree := Tree{1: {}, 2: below(1), 3: below(1, 2), 4: below(3), 5: below(4), 10: {}, 11: below(10), 21: below(asset)}
	for _, c := range []struct {
		group, parent ids.Object
		fits          bool
	}{
		{10, 1, true}, {10, 2, false}, {11, 2, true}, {11, 3, false},
		{5, 3, true}, {5, 4, true}, {1, 10, false}, // the chain from 1 to 5 is too deep already
		{1, asset, true}, {asset, 1, true}, {asset, 2, false},
	} {
		if err := tree.CheckDepth(c.group, []ids.Object{c.parent}, 3); (err == nil) != c.fits {
			t.Errorf("%d below %d: %v", c.group, c.parent, err)
		}
	}
}
