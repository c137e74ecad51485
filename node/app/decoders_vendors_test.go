package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
)

const tankMapping = api.ProtocolsPath + "/3303/resources/5701"

func TestInheritedDecoderIsChangedOrRemoved(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{})}
	s.addTenant(seller)
	admin, tenant := caller{t, s.api}, caller{t, s.api.As(seller+"/"+boss, apptest.AdminPassword)}
	admin.addTank()
	tenant.do("PUT", tankMapping, `{"customActions":[{"decoder":"tank"}]}`)
	admin.do("DELETE", tankMapping, "")
	s.refused(t, http.StatusConflict, "other tenants use it: "+seller+".", "DELETE", tankPath, "")
	tenant.post(alarmrules.Path, `{"name":"full","path":"/3303/0/5701","field":"level","levels":[{"severity":"MAJOR","above":50}]}`)
	s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	d := s.node.device(t, "meter")
	sendPayload(t, d, `"level":1`)
	tenant.await(platform.MeasurementsPath, `"level":{"value":1}`)

	const renaming = `{"script":"function Decoder() { return {fill: 2, log: [], door: 'open'} }","value":"7b226c6576656c223a317d"}` // {"level":1}
	tried := string(admin.do("POST", tankPath+"/try", renaming))
	if !strings.Contains(tried, "the settings under test do not: level.") || !strings.Contains(tried, `"door":{"numbers":`) {
		t.Errorf("the trial is %s", tried)
	}
	admin.do("PUT", tankPath, renaming[:strings.Index(renaming, `,"value"`)]+"}")
	tenant.await(platform.AuditPath, "decoder.changedByManagement")
	sendPayload(t, d, `"level":99`)
	tenant.await(tankPath+"/calls", "but not in this payload: level.")
	tenant.await(alarmrules.Path+"/full", `"blind":1`)

	admin.do("PUT", tankMapping, `{"customActions":[{"decoder":"tank"}]}`)
	tenant.do("DELETE", tankMapping, "")
	admin.do("PUT", tankMapping, `{}`)
	tenant.await(platform.AuditPath, "resourceMapping.changedByManagement")
	tenant.post(api.DecodersPath, `{"name":"tank","url":"https://decoder.invalid"}`)
	tenant.do("PUT", tankMapping, `{"customActions":[{"decoder":"tank"}]}`)
	admin.do("DELETE", tankPath, "")
}

func TestDecoderForEachVendor(t *testing.T) {
	t.Parallel()
	c := settings(t.TempDir())
	c.ReadAfterRegister = true
	n := start(t, c, app.Options{})
	admin := caller{t, n.api}
	admin.addTank()
	admin.post(api.DecodersPath, `{"name":"other","script":"function Decode() { return {bar: 7} }"}`)
	group := admin.post(platform.ObjectsPath, `{"name":"North","c8y_IsDeviceGroup":{}}`)
	const vendors = `{"customActions":[{"decoder":"tank","filter":"hw:T100"},{"decoder":"other","filter":"group:North"}]}`
	admin.do("PUT", tankMapping, vendors)
	devices := map[string]*apptest.Device{}
	for i, model := range []string{"T100", "P7", "X"} {
		d := n.device(t, model)
		if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 1), Value: lwm2m.String(model)})); code != coap.Changed {
			t.Fatalf("Send: %s", code)
		}
		if devices[model] = d; model == "P7" {
			admin.post(platform.ObjectsPath+"/"+group+"/childAssets", `{"managedObject":{"id":"%s"}}`, n.object(t, d).ID)
		}
		sendPayload(t, d, hourly(0, i+1))
	}
	admin.expectReadings(1)
	admin.await(api.DecodersPath+"/other", `"waiting":0`)
	if stored := admin.list(platform.MeasurementsPath, "&type=other"); len(stored) != 1 {
		t.Errorf("the other decoder has stored %s", stored)
	}
	tank, pump := n.object(t, devices["T100"]).ID, n.object(t, devices["P7"]).ID
	tried := string(admin.do("POST", tankMapping+"/trial", fmt.Sprintf(`{"mapping":%s,"devices":["%s","%s"]}`, vendors, tank, pump)))
	for _, want := range []string{`"devices":1,"models":{"T100":1},"exact":true`, `"devices":1,"models":{"P7":1},"exact":true`} {
		if !strings.Contains(tried, want) || strings.Count(tried, `"DECODER"`) != 2 {
			t.Errorf("the trial is %s, want %s and one decoder for each device", tried, want)
		}
	}
}
