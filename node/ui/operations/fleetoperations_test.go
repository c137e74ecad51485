package operations

import (
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func TestEveryStateHasOneReasonToWait(t *testing.T) {
	for _, name := range search.States {
		var n int64
		for _, r := range waitReasons {
			n += r.Count(&api.OperationCounts{Open: map[string]int64{name: 1}})
		}
		if n != 1 {
			t.Errorf("an operation for a device that is %s has %d reasons to wait", name, n)
		}
	}
}
