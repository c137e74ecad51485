package devicetypes_test

import (
	"context"
	"testing"

	"dormouse/codec/lwm2m"
)

func TestEachChangeOfAnObservedObjectIsAnnounced(t *testing.T) {
	_, acme := clients(t)
	acme.record(3303, lwm2m.Version{})
	var announced []uint16
	acme.s.AfterObservationsChange(func(_ context.Context, _ string, objects []uint16) { announced = objects })
	for _, step := range []struct {
		mapping     string
		isAnnounced bool
	}{
		{`{"event":{"type":"battery","text":"Battery"}}`, false},
		{`{"event":{"type":"battery","text":"Battery"},"autoObserve":true}`, true},
		{`{"event":{"type":"battery","text":"Battery"},"autoObserve":true}`, false},
		{`{"event":{"type":"battery","text":"Battery"},"autoObserve":true,"attributes":"pmin=10"}`, true},
		{`{}`, true},
	} {
		announced = nil
		_, err := acme.s.Map(t.Context(), acme.by, 3, lwm2m.Version{}, 9, []byte(step.mapping))
		if err != nil || len(announced) > 1 || (len(announced) == 1 && announced[0] == 3) != step.isAnnounced {
			t.Errorf("%s announces the objects %v, with the error %v", step.mapping, announced, err)
		}
	}
}
