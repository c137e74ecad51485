package app_test

import (
	"fmt"
	"net/http"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/devicetypes"
)

// Devices that listen are observed as soon as their object is recorded, whichever node owns them.
// They send nothing meanwhile.
func TestRecordedObjectIsObservedAtOnce(t *testing.T) {
	suite.Integration(t)
	if testing.Short() {
		t.Skip("it starts three nodes")
	}
	t.Parallel()
	nodes := trio(t)
	var devices []*apptest.Device
	for i := range 2 * shardsOfATrio {
		devices = append(devices, nodes[i%len(nodes)].device(t, fmt.Sprint("thermometer-", i)))
	}
	if _, err := nodes[2].api.Expect(http.StatusOK, http.MethodPost, devicetypes.RecordPath("3303"), ""); err != nil {
		t.Fatal(err)
	}
	for _, d := range devices {
		if !pollFor(func() bool { return d.Token(lwm2m.NewPath(3303, 0, 5700)) != nil }) {
			t.Fatalf("%s is not observed", d.Name)
		}
	}
}

func TestInheritedMappingIsObservedAtOnce(t *testing.T) {
	t.Parallel()
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{})}
	s.addTenant(seller)
	s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	d := s.node.device(t, "meter")
	caller{t, s.api}.do(http.MethodPost, devicetypes.RecordPath("3303"), "")
	if !pollFor(func() bool { return d.Token(lwm2m.NewPath(3303, 0, 5700)) != nil }) {
		t.Error("the device of the tenant that inherits the mapping is not observed")
	}
}
