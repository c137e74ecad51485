package app_test

import (
	"net/http"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/telemetry"
)

func (s *sale) as(tenant string) caller {
	return caller{s.T, s.api.As(tenant+"/"+boss, apptest.AdminPassword)}
}

// The tenant that loses a payload gets an alarm, and the other tenant learns nothing.
func TestPayloadsOfALeavingDeviceRaiseAnAlarm(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for reason, leave := range map[string]func(*sale){
		"the device was moved to another tenant": func(s *sale) { s.move(seller, buyer) },
		"another tenant has registered the device's released endpoint name": func(s *sale) {
			s.cleanUp()
			s.create(buyer, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			s := newSale(t)
			leave(s)
			s.as(seller).await(platform.AlarmsPath+"?type="+telemetry.DataLostAlarm, reason+": 1 unfinished operation, 1 undecoded payload.")
			if got := s.as(buyer).list(platform.EventsPath, "&type="+telemetry.DroppedEvent); len(got) > 0 {
				t.Errorf("the buyer reads %s", got)
			}
		})
	}
}

func TestTenantIsToldOfARemovedInheritedMapping(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const (
		deviceType = api.ProtocolsPath + "/3303"
		heat       = `{"measurement":{"type":"heat","series":"heat.T"}}`
	)
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{})}
	s.addTenant(seller)
	s.addTenant(buyer) // has no devices
	s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.node.device(t, "meter")
	management, alarms := s.as("management"), platform.AlarmsPath+"?type="+telemetry.MappingRemovedAlarm+"3303"
	expectAlarms := func(after, want string) {
		t.Helper()
		if err := expectText(s.as(seller), alarms, want); err != nil {
			t.Errorf("after %s: %v", after, err)
		}
	}
	management.do(http.MethodPost, api.ProtocolsPath, string(model.AppendDDF(nil, []*model.Object{model.Core().Object(3303, lwm2m.V1_0)})))
	management.do(http.MethodPut, deviceType+"/resources/5700", heat)
	management.do(http.MethodPut, deviceType+"/resources/5601", `{"event":{"type":"low","text":"Low"}}`)
	s.as(seller).do(http.MethodPut, deviceType+"/resources/5601", `{"event":{"type":"own","text":"Own"}}`)

	management.do(http.MethodPut, deviceType+"/resources/5700", `{"measurement":{"type":"warmth","series":"heat.T"}}`)
	management.do(http.MethodDelete, deviceType+"/resources/5601", "")
	expectAlarms("changes that stop nothing", `"alarms":[]`)
	management.do(http.MethodPut, deviceType+"/resources/5700", `{}`)
	expectAlarms("an empty mapping", "Sensor Value (5700)")
	management.do(http.MethodPut, deviceType+"/resources/5700", heat)
	management.do(http.MethodDelete, deviceType, "")
	expectAlarms("the removal of the device type", `"count":2`)
	check(t, expectText(s.as(buyer), alarms, `"alarms":[]`))
}
