package connector

import (
	"context"
	"testing"
	"testing/synctest"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/provision"
	"dormouse/node/backend"
)

// scriptedDeletions is a fleet whose deletions return the given errors in turn.
type scriptedDeletions struct {
	*world
	results []error
}

func (s *scriptedDeletions) DeleteObject(context.Context, ids.Object, backend.Cascade) error {
	result := s.results[0]
	s.results = s.results[1:]
	return result
}

func TestDeletionWithALostResponseCountsAsDeleted(t *testing.T) {
	for want, results := range map[connector.Result][]error{
		connector.Deleted: {backend.ErrUnknown, backend.ErrNotFound},
		connector.Missing: {backend.ErrNotFound},
	} {
		synctest.Test(t, func(t *testing.T) {
			fleet := &scriptedDeletions{newWorld(), results}
			fleet.devices["meter"] = 1
			line := provision.Line{Number: 2}
			line.Device.Endpoint = "meter"
			w := worker{devices: fleet}
			if got := w.remove(t.Context(), &line).Result; got != want {
				t.Errorf("after %v: %v, want %v", results, got, want)
			}
		})
	}
}
