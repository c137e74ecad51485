package connector

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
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

// growingGateway is a fleet whose device 1 has the end devices in created.
type growingGateway struct {
	*world
	created map[ids.Object]time.Time
}

func (g *growingGateway) PlanDeletion(context.Context, []ids.Object, api.Cascade) (list []api.DeletedObject, err error) {
	for id := range g.created {
		list = append(list, api.DeletedObject{ID: id})
	}
	return list, nil
}

func (g *growingGateway) Object(_ context.Context, id ids.Object) (platform.ManagedObject, error) {
	return platform.ManagedObject{ID: id, Created: g.created[id]}, nil
}

func (g *growingGateway) DeleteObject(_ context.Context, _ ids.Object, c api.Cascade) error {
	for id := range g.created {
		if c.Spares(id) {
			return api.ErrConflict
		}
	}
	return nil
}

func TestAFileDeletesNoEndDeviceThatIsNewerThanItsPlan(t *testing.T) {
	w := worker{id: 1 << 40}
	uploaded := w.id.Time()
	fleet := &growingGateway{newWorld(), map[ids.Object]time.Time{2: uploaded.Add(-time.Hour), 3: uploaded}}
	w.devices = fleet
	if err := w.deleteAsPlanned(t.Context(), 1); err != nil {
		t.Errorf("with the planned end devices: %v", err)
	}
	fleet.created[4] = uploaded.Add(time.Millisecond)
	if err := w.deleteAsPlanned(t.Context(), 1); !errors.Is(err, api.ErrConflict) {
		t.Errorf("with a newer end device: %v", err)
	}
}
