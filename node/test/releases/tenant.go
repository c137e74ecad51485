package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// storeUsers stores users, a token, a locked login, and with them audit records.
func (v *visit) storeUsers() {
	for _, user := range []string{"ann", "locked"} {
		v.post("/user/acme/users", `{"userName":%q,"password":%q,"accessRoles":["reader"]}`, user, password)
	}
	var created struct{ Token string }
	check(v.t, json.Unmarshal(v.do(http.MethodPost, "/service/lwm2m-agent/tokens", `{"label":"dashboard","permissions":["inventory:read"]}`), &created))
	v.Notes["token"] = created.Token
	for range 6 {
		must[apptest.Reply](v.t)(v.api.As("acme/locked", "not the password").Do(http.MethodGet, "/user/currentUser", ""))
	}
	v.watch("/user/acme/users", "/service/lwm2m-agent/tokens", "/audit/auditRecords", "/tenant/currentTenant")
	v.Responses = append(v.Responses, Response{Tenant: "management", Path: "/tenant/tenants/acme", Lasting: true})
}

func (v *visit) resumeUsers() {
	for _, api := range []*apptest.API{v.api.As("", v.Notes["token"]), v.api.As("acme/ann", password)} {
		reader := caller{v.t, api}
		reader.expectStatus(http.StatusOK, http.MethodGet, platform.ObjectsPath, "")
		reader.expectStatus(http.StatusForbidden, http.MethodPost, platform.ObjectsPath, `{"name":"not allowed"}`)
	}
}

// addGroup creates a group of devices, and returns its ID.
func (c caller) addGroup(name string, members ...string) (id string) {
	c.t.Helper()
	id = c.post(platform.ObjectsPath, `{"name":%q,"type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{},"own":{"n":[1,2.5,"x"]}}`, name)
	for _, member := range members {
		c.post(platform.ObjectsPath+"/"+id+"/childAssets", `{"managedObject":{"id":%q}}`, member)
	}
	return id
}

// storeInventory stores a group with a device, an external ID and a file.
func (v *visit) storeInventory() {
	group := v.addGroup("Plant", v.Devices["meter"].ID)
	v.Notes["group"] = group
	v.post("/identity/globalIds/"+group+"/externalIds", `{"externalId":"4711","type":"inventory_number"}`)
	file := must[string](v.t)(v.api.UploadFile([]byte(strings.Repeat("some bytes ", 30000))))
	v.watch(platform.ObjectsPath, platform.ObjectsPath+"/"+group+"/childAssets")
	v.watchLasting(platform.ObjectsPath+"/"+group, "/identity/externalIds/inventory_number/4711", platform.BinariesPath, strings.TrimPrefix(file, v.api.Base))
}

// searches maps device filters to the number of devices that they find in the tenant fleet.
var searches = map[string]int{"battery:<30": 3, "hw:M200": 3, "fw:<4.2": 2, `group:"Old town"`: 2, "-group:Harbour": 4}

// storeSearches stores a tenant whose devices differ in the properties that filters ask for.
func (v *visit) storeSearches() {
	fleet := v.management().createTenant("fleet")
	var members [3][]string
	for i := range 6 {
		client, id := v.addDevice(fleet, fmt.Sprint("pump", i))
		v.expectChanged(client.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(int64(10 + i%2*80))}))
		fleet.do(http.MethodPut, platform.ObjectsPath+"/"+id, fmt.Sprintf(`{"c8y_Hardware":{"model":"M%d00"},"c8y_Firmware":{"version":"4.%d.0"}}`, 1+i%2, 1+i%3))
		members[i%3] = append(members[i%3], id)
	}
	fleet.addGroup("Harbour", members[0]...)
	fleet.addGroup("Old town", members[1]...)
	v.Responses = append(v.Responses, Response{Tenant: "fleet", Path: platform.ObjectsPath})
	v.resumeSearches()
}

func (v *visit) resumeSearches() {
	fleet := administratorOf(v.t, v.site.API, "fleet")
	for filter, want := range searches {
		check(v.t, apptest.Eventually(func() error {
			var found struct{ Devices []struct{ Name string } }
			check(v.t, json.Unmarshal(must[[]byte](v.t)(fleet.get(platform.DevicesPath+"?q="+url.QueryEscape(filter))), &found))
			if len(found.Devices) != want {
				return fmt.Errorf("%s finds %v, want %d devices", filter, found.Devices, want)
			}
			return nil
		}))
	}
}

// storeHistory stores measurements in rows and in chunks, events and alarms, for a device and for a group. A retention
// rule keeps them for a hundred years.
func (v *visit) storeHistory() {
	meter := v.Devices["meter"].ID
	v.post("/retention/retentions", `{"maximumAge":36500}`)
	for batch := range 12 { // more than a chunk holds
		var list []string
		for i := batch * 100; i < batch*100+100; i++ {
			list = append(list, fmt.Sprintf(`{%s,"type":"power","power":{"P":{"value":%d.5,"unit":"W"}}}`, v.sourceAndTime(meter, time.Duration(1200-i)*time.Second), i))
		}
		v.post(platform.MeasurementsPath, `{"measurements":[%s]}`, strings.Join(list, ","))
	}
	for _, source := range []string{meter, v.Notes["group"]} {
		v.post(platform.MeasurementsPath, `{%s,"type":"old","old":{"n":{"value":18446744073709551615}},"note":"x"}`, v.sourceAndTime(source, 60*24*time.Hour))
		event := v.post(platform.EventsPath, `{%s,"type":"door","text":"Opened"}`, v.sourceAndTime(source, time.Hour))
		file := platform.EventsPath + "/" + event + "/binaries"
		v.do(http.MethodPost, file, "a picture", "Content-Type", "image/png")
		for i, status := range []string{"ACTIVE", "ACKNOWLEDGED", "CLEARED"} {
			id := v.post(platform.AlarmsPath, `{%s,"type":"smoke%d","text":"Smoke","severity":"MINOR"}`, v.sourceAndTime(source, time.Duration(i+1)*time.Hour), i)
			v.do(http.MethodPut, platform.AlarmsPath+"/"+id, fmt.Sprintf(`{"status":%q}`, status))
			v.watchLasting(platform.AlarmsPath + "/" + id)
		}
		v.watchLasting(file, platform.MeasurementsPath+"/series?source="+source+"&dateFrom=2000-01-01&dateTo=2100-01-01")
		v.watch(platform.ObjectsPath + "/" + source + "/supportedSeries")
	}
	v.watchLasting(platform.MeasurementsPath+"?type=power", platform.MeasurementsPath+"?type=old", platform.EventsPath+"?type=door", platform.EventsPath+"?type=heard")
	v.watch(platform.MeasurementsPath, platform.MeasurementsPath+"?format=csv", platform.AlarmsPath, platform.AlarmsPath+"/count?resolved=false")
}

// storeDefinitions stores a tenant's settings, a finished bulk operation and a planned one.
func (v *visit) storeDefinitions() {
	v.post(api.ProfilesPath, `{"name":"standard","values":[{"path":"/1/0/1","type":"Integer","value":86400}]}`)
	v.post("/retention/retentions", `{"dataType":"MEASUREMENT","type":"other","maximumAge":7}`)
	v.post("/tenant/options", `{"category":"ui","key":"theme","value":"dark"}`)
	v.do(http.MethodPut, api.DefaultsPath, `{"lwm2mRequestTimeout":30000}`)
	const bulk = `{"deviceIds":[%q],%s"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`
	meter := v.Devices["meter"].ID
	finished := platform.BulkOperationsPath + "/" + v.post(platform.BulkOperationsPath, bulk, meter, "")
	v.await(finished, `"COMPLETED`)
	v.await(finished, `"successful":1`)
	v.post(platform.BulkOperationsPath, bulk, meter, fmt.Sprintf(`"startDate":%q,`, v.timeIn(24*time.Hour)))
	v.watchLasting(api.ProfilesPath+"/standard", "/retention/retentions", "/tenant/options", api.DefaultsPath)
	v.watch(api.ProfilesPath, platform.BulkOperationsPath, finished+"/devices")
}
