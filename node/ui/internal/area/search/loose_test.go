package search

import (
	"testing"
	"time"

	"dormouse/node/backend"
)

func TestDeviceInServiceComesBeforeItsPredecessors(t *testing.T) {
	at := time.Unix(1, 0)
	devices := []backend.FoundDevice{
		{ID: "1", Name: "a", ReplacedAt: at}, {ID: "2", Name: "b", ReplacedAt: at}, {ID: "3", Name: "b", ReplacedAt: at}, {ID: "4", Name: "b"},
	}
	preferInService(devices)
	if got := devices[0].ID + devices[1].ID + devices[2].ID + devices[3].ID; got != "1423" {
		t.Errorf("the order is %s, want 1423", got)
	}
}
