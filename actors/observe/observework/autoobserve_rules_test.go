package observework

import (
	"testing"

	"dormouse/actors/observe"
	"dormouse/internal/domain/devicetype"
)

func TestARuleDisplacesNoRecording(t *testing.T) {
	w := &Wanted{Marked: []devicetype.Marked{
		{Object: 3300, Instances: []uint16{0, 1}, Resources: []devicetype.MarkedResource{{ID: 5700, ForRule: true}}},
		{Object: 3304, Instances: []uint16{0}, Resources: []devicetype.MarkedResource{{ID: 5700}}},
	}, ByHand: make([]observe.Observation, observe.MaxObservations-1)}
	if steps := AutoPlan(w, nil); len(steps) != 2 || !steps[0].NoRoom || steps[1].NoRoom {
		t.Errorf("%+v", steps)
	}
}
