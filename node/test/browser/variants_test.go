package browser

import (
	"encoding/json"
	"maps"
	"net/http"
	"path"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// variants are addresses that show a page of the town in another state, by the name of their
// picture. It also gives the town what they show: operations, and a device that is refused.
func variants(t *testing.T, n *node, device string) map[string]string {
	t.Helper()
	n.carryOut(t, device, "read /3/0/77")
	operation := n.carryOut(t, device, "write /3/0/14 \"+01:00\"\nread /3/0")
	var log struct{ Messages []struct{ ID string } }
	n.readJSON(t, platform.DeviceAddress(path.Base(device), "messages"), &log)
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "Meter, hardware B", "device": townEndpoint(1)})
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "Meter, east", "values": []fields{{"path": "/3/0/14", "type": "String", "value": "+09:00"}}})
	n.store(t, http.MethodPut, platform.DeviceAddress(path.Base(device), "desired"), fields{"profile": "Meter, east", "keep": "report"})
	keyed := n.keyedDevice(t, "devkit-07")
	n.knock(t, "devkit-07")
	n.store(t, http.MethodPost, platform.OperationsPath, fields{"deviceId": path.Base(keyed), "c8y_Command": fields{"text": "read /3/0"}})
	n.store(t, http.MethodPost, platform.TenantsPath, fields{"id": "harbour", "company": "Harbour works"})
	n.store(t, http.MethodPost, platform.BulkOperationsPath, fields{"filter": "Deich,School,pool,hall", "creationRamp": 3600, "operationPrototype": fields{"c8y_Command": fields{"text": "read /3/0/77"}}})
	firmware, updating := firmwareVariants(t, n)
	pages := addSubscriptionVariants(t, n, device, map[string]string{
		"firmware-package":   firmware,
		"firmware-delete":    firmware + "/delete",
		"firmware-update":    updating,
		"bulk-running":       "/ui/bulk/2",
		"tenants-other":      "/ui/tenants/harbour",
		"operation-lines":    "/ui/operations/" + operation,
		"operations-waiting": keyed + "/operations",
		"messages-open":      device + "/messages?open=" + log.Messages[0].ID,
		"messages-refused":   keyed + "/messages",
		"compare-devices":    device + "/compare?with=" + townEndpoint(1),
		"compare-profile":    device + "/compare?with=profile:Meter,+east",
		"profiles-east":      "/ui/profiles/edit?name=Meter,+east",
		"devices-keep-all":   "/ui/devices/keep?profile=Meter,+east&preview",
		"objects-several":    device + "?several",
		"help-commands":      "/ui/help/command-line",
		"alarms-rules-area":  rulesPage + "/_new?preset=area",
		"alarms-rules-quiet": rulesPage + "/_new?preset=silence",
		"signin":             "/ui/signin",
		"devices-sorted":     "/ui/devices?q=sort:-battery&columns=state,seen,alarms,battery,group,/3303/0/5700,/3424/0/1",
		"devices-wide":       "/ui/devices?columns=state,next,seen,alarms,waiting,signal,battery,fw,hw,type,group,cell,serial,/3/0/0,/3303/1/5700",
		"devices-as-json":    "/ui/devices?as=json",
		"settings-edit":      keyed + "/settings?edit",
	})
	maps.Copy(pages, campaignVariants(t, n))
	maps.Copy(pages, groupVariants(t, n, device))
	return pages
}

// carryOut waits for the end of a command to the device of a page, and returns its operation.
func (n *node) carryOut(t *testing.T, page, text string) string {
	t.Helper()
	id, err := ids.ParseObject(path.Base(page))
	if err != nil {
		t.Fatal(err)
	}
	op, err := n.Submit(id, text, "")
	if err == nil {
		_, err = n.Ended(op.ID)
	}
	if err != nil {
		t.Fatal(err)
	}
	return op.ID.String()
}

// readJSON asks the API for something.
func (n *node) readJSON(t *testing.T, path string, into any) {
	t.Helper()
	a, err := n.Expect(http.StatusOK, http.MethodGet, path, "")
	if err == nil {
		err = json.Unmarshal(a.Body, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// keyedDevice registers a device with a pre-shared key, and returns its page.
func (n *node) keyedDevice(t *testing.T, name string) string {
	t.Helper()
	return "/ui/devices/" + n.store(t, http.MethodPost, platform.RegistrationsPath, fields{
		"endpointId": name, "securityMode": "PSK", "lwm2mPskId": name, "lwm2mPskKey": "000102030405060708090a0b0c0d0e0f",
	})
}

// knock sends a Register over plain CoAP that must be refused.
func (n *node) knock(t *testing.T, name string, queries ...string) {
	t.Helper()
	d, err := apptest.NewDevice(n.coap, name)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	if d.Register(queries...) == nil {
		t.Fatalf("%s was let in", name)
	}
}
