package operations

import (
	"testing"

	"dormouse/codec/words"
	"dormouse/node/backend"
)

func TestEveryStateHasOneReasonToWait(t *testing.T) {
	for _, name := range words.States {
		var n int64
		for _, r := range waitReasons {
			n += r.Count(&backend.OperationCounts{Open: map[string]int64{name: 1}})
		}
		if n != 1 {
			t.Errorf("an operation for a device that is %s has %d reasons to wait", name, n)
		}
	}
}
