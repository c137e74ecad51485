package remote

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// TestOneWins: three nodes give one external ID to three objects at once, a thousand times,
// while answers are lost.
func TestOneWins(t *testing.T) {
	inTime(t, func(w *world) {
		var calls atomic.Int32
		w.set(func(ids.Node, byte, []byte) (before, behind bool) { return false, calls.Add(1)%11 == 3 })
		var objects [nodes]ids.Object
		for i, n := range w.nodes {
			m, err := n.backend.CreateObject(background, platform.ObjectChange{}, api.NewIdempotencyKey("", fmt.Sprint(i), nil))
			if err != nil {
				t.Fatal(err)
			}
			objects[i] = m.ID
		}
		for round := range 1000 {
			var all sync.WaitGroup
			var errs [nodes]error
			id := fmt.Sprint(round)
			for i, n := range w.nodes {
				all.Go(func() {
					errs[i] = n.backend.AddExternalID(background, platform.ExternalID{Type: "k", ID: id, Object: objects[i]})
				})
			}
			all.Wait()
			won := ids.Object(0)
			for i, err := range errs {
				switch {
				case err == nil && won == 0:
					won = objects[i]
				case err == nil || !errors.Is(err, api.ErrConflict) && !errors.Is(err, api.ErrBusy):
					t.Fatalf("round %d: %v", round, errs)
				}
			}
			e, err := w.nodes[round%nodes].backend.ExternalID(background, "k", id)
			if err != nil || e.Object != won {
				t.Fatalf("round %d: %+v, %v; %s won", round, e, err, won)
			}
			if err := w.nodes[round%nodes].backend.RemoveExternalID(background, "k", id); err != nil {
				t.Fatal(err)
			}
		}
		if left := w.Count(wire.ClassExternal) + w.Count(wire.ClassName); left != 0 {
			t.Errorf("%d records are left", left)
		}
	})
}
