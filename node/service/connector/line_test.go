package connector

import (
	"context"
	"testing"
	"testing/synctest"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// scriptedDeletions is a fleet whose deletions return the given errors in turn.
type scriptedDeletions struct {
	*world
	results []error
}

func (s *scriptedDeletions) DeleteObject(context.Context, ids.Object, api.Cascade) error {
	result := s.results[0]
	s.results = s.results[1:]
	return result
}

func TestDeletionWithALostResponseCountsAsDeleted(t *testing.T) {
	for want, results := range map[connector.Result][]error{
		connector.Deleted: {api.ErrUnknown, api.ErrNotFound},
		connector.Missing: {api.ErrNotFound},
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
