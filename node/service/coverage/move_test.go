package coverage

import (
	"errors"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

type presentEndDevices []ids.Object

func (p presentEndDevices) EndDeviceIDs(ids.Object) ([]ids.Object, error) { return p, nil }

func TestAMoveTakesNoEndDeviceThatItsPlanLacks(t *testing.T) {
	for want, now := range map[error]presentEndDevices{nil: {3}, api.ErrConflict: {2, 4}} {
		plan := MovePlan{endDevices: map[ids.Object]plannedEndDevices{1: {[]ids.Object{2, 3}, now}}}
		if err := plan.CheckEndDevices(1); !errors.Is(err, want) {
			t.Errorf("with the end devices %v: %v, want %v", now, err, want)
		}
	}
}
