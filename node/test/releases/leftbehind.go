package releases

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// LeftBehind describes the data that release 0.1.0 left with the tenant "former" when it moved, deleted and cleaned up
// devices. The tenant "heir" has the moved device and the name of the cleaned device.
type LeftBehind struct {
	Histories []History
	Former    []float64 // the temperatures that the release listed for the former tenant
	Heir      []float64 // the temperatures that it acknowledged for the heir
}

// History names the data of one device, which has temperatures, an event with a file, and an open alarm.
type History struct {
	Source       string
	Event, Alarm string // paths; Alarm is empty if the alarm was deleted
}

// addHistory adds a device that sends a temperature, and posts an old temperature that is 0.5 lower.
func (v *visit) addHistory(tenant caller, name string, value float64) (client *apptest.Device, h History) {
	client, h.Source = v.addDevice(tenant, name)
	tenant.post(platform.MeasurementsPath, `{%s,"type":"c8y_Temperature","c8y_Temperature":{"T":{"value":%v,"unit":"C"}}}`, v.sourceAndTime(h.Source, 60*24*time.Hour), value-0.5)
	v.send(client, temperature, value)
	h.Event = "/event/events/" + tenant.post("/event/events", `{%s,"type":"door","text":"Opened"}`, v.sourceAndTime(h.Source, time.Hour))
	tenant.do(http.MethodPost, h.Event+"/binaries", "a picture", "Content-Type", "image/png")
	h.Alarm = "/alarm/alarms/" + tenant.post("/alarm/alarms", `{%s,"type":"smoke","text":"Smoke","severity":"MAJOR"}`, v.sourceAndTime(h.Source, time.Hour))
	return client, h
}

// storeLeftBehind lets release 0.1.0 leave data behind in each way that it does. No other release leaves any.
func (v *visit) storeLeftBehind() {
	if v.Level != 2 {
		return
	}
	management := v.management()
	former, heir := management.createTenant("former"), management.createTenant("heir")
	client, moved := v.addHistory(former, "moved", 1)
	_, deleted := v.addHistory(former, "deleted", 10)
	_, cleaned := v.addHistory(former, "cleaned", 20)

	former.do(http.MethodDelete, platform.RegistrationsPath+"/deleted", "")
	deleted.Alarm = "" // the release deletes open alarms with their device
	former.run(former.awaitConnector(), "cleanupClusterTenantObjectsForEndpoint cleaned", platform.Successful)
	successor, _ := v.addDevice(heir, "cleaned")
	v.send(successor, temperature, 21)

	gone := management.createTenant("gone")
	v.addHistory(gone, "gone", 30)
	gone.post("/retention/retentions", `{"maximumAge":300}`)
	gone.post(api.ProfilesPath, `{"name":"standard","values":[{"path":"/1/0/1","type":"Integer","value":60}]}`)
	gone.do(http.MethodDelete, platform.RegistrationsPath+"/gone", "")
	management.awaitStatus(http.StatusNoContent, http.MethodDelete, "/tenant/tenants/gone")

	management.post(platform.DevicesPath+"/"+moved.Source+"/move", `{"tenant":"heir"}`)
	v.send(client, temperature, 2)
	v.site.Restart()
	v.send(client, temperature, 3)
	heir.awaitStatus(http.StatusInternalServerError, http.MethodGet, platform.MeasurementsPath+"?pageSize=100")

	l := &LeftBehind{Histories: []History{moved, deleted, cleaned}, Former: former.temperatures("")}
	l.Heir = slices.DeleteFunc([]float64{2, 3, 21}, func(value float64) bool { return slices.Contains(l.Former, value) })
	beforeMove := slices.DeleteFunc(slices.Clone(l.Former), func(value float64) bool { return value == 2 })
	if !slices.Equal(beforeMove, []float64{0.5, 1, 9.5, 10, 19.5, 20}) {
		v.t.Fatalf("the release left the temperatures %v", l.Former)
	}
	v.Left = l
}

func (v *visit) resumeLeftBehind() {
	if v.Left == nil {
		return
	}
	v.checkLists()
	v.checkRecreatedTenantIsEmpty()
	v.clearAndDelete()
}

// temperatures returns the sorted values of the measurements that a query finds.
func (c caller) temperatures(query string) (values []float64) {
	c.t.Helper()
	for _, item := range c.list(platform.MeasurementsPath, "&type=c8y_Temperature"+query) {
		m := must[platform.Measurement](c.t)(platform.ParseMeasurement(item))
		values = append(values, must[float64](c.t)(strconv.ParseFloat(m.Values[0].String(), 64)))
	}
	slices.Sort(values)
	return values
}

// expectReports checks how many events and open alarms of addHistory a query finds.
func (c caller) expectReports(query string, wantEvents, wantAlarms int) {
	c.t.Helper()
	events, alarms := c.list("/event/events", "&type=door"+query), c.list("/alarm/alarms", "&type=smoke&resolved=false"+query)
	if len(events) != wantEvents || len(alarms) != wantAlarms {
		c.t.Errorf("%s finds %d events and %d open alarms with %q, not %d and %d", c.api.User, len(events), len(alarms), query, wantEvents, wantAlarms)
	}
}

func (c caller) expectTemperatures(query string, want []float64) {
	c.t.Helper()
	got := c.temperatures(query)
	if !slices.Equal(got, want) {
		c.t.Errorf("%s finds the temperatures %v with %q, not %v", c.api.User, got, query, want)
	}
}

// checkLists checks that each tenant reads what was written for it, and nothing else.
func (v *visit) checkLists() {
	t, l := v.t, v.Left
	former, heir := administratorOf(t, v.site.API, "former"), administratorOf(t, v.site.API, "heir")
	former.expectTemperatures("", l.Former)
	former.expectReports("", 3, 2)
	var bySource []float64
	for _, h := range l.Histories {
		source := "&source=" + h.Source
		bySource = append(bySource, former.temperatures(source)...)
		paths, alarms := []string{h.Event, h.Event + "/binaries"}, 0
		if h.Alarm != "" {
			paths, alarms = append(paths, h.Alarm), 1
		}
		former.expectReports(source, 1, alarms)
		for _, path := range paths {
			former.expectStatus(http.StatusOK, http.MethodGet, path, "")
			heir.expectStatus(http.StatusNotFound, http.MethodGet, path, "")
		}
	}
	if !slices.Equal(bySource, l.Former) {
		t.Errorf("the former tenant finds %v by source, and %v in all", bySource, l.Former)
	}
	heir.expectTemperatures("", l.Heir)
	heir.expectReports("", 0, 0)
	for _, c := range []caller{former, heir} {
		for _, path := range []string{
			platform.MeasurementsPath + "?format=csv", "/event/events", "/alarm/alarms", "/alarm/alarms/count", api.AlarmGroupsPath,
			api.OverviewPath, platform.ObjectsPath, platform.DevicesPath, platform.OperationsPath,
		} {
			c.expectStatus(http.StatusOK, http.MethodGet, path, "")
		}
	}
	moved := l.Histories[0].Source
	heir.expectStatus(http.StatusOK, http.MethodGet, fmt.Sprintf("%s/%v/supportedSeries", platform.ObjectsPath, moved), "")
	heir.expectStatus(http.StatusOK, http.MethodGet, fmt.Sprintf("%s/series?source=%v&dateFrom=2000-01-01&dateTo=2100-01-01", platform.MeasurementsPath, moved), "")
}

// clearAndDelete lets the former tenant delete its data. The data of the heir must stay.
func (v *visit) clearAndDelete() {
	t, l := v.t, v.Left
	former, heir := administratorOf(t, v.site.API, "former"), administratorOf(t, v.site.API, "heir")
	for _, h := range l.Histories {
		source := "?source=" + h.Source
		former.do(http.MethodDelete, h.Event, "")
		former.do(http.MethodDelete, platform.MeasurementsPath+source, "")
		if h.Alarm == "" {
			continue
		}
		heir.expectStatus(http.StatusNotFound, http.MethodPut, h.Alarm, `{"status":"CLEARED"}`)
		former.do(http.MethodPut, h.Alarm, `{"status":"CLEARED"}`)
		alarm := string(former.do(http.MethodGet, h.Alarm, ""))
		if !strings.Contains(alarm, `"CLEARED"`) {
			t.Errorf("the alarm is not cleared: %s", alarm)
		}
		former.do(http.MethodDelete, "/alarm/alarms"+source, "")
	}
	former.expectTemperatures("", nil)
	former.expectReports("", 0, 0)
	alarms := former.list("/alarm/alarms", "")
	if len(alarms) > 0 {
		t.Errorf("alarms stay: %s", alarms)
	}
	heir.expectTemperatures("", l.Heir)
	v.send(v.wake("moved"), temperature, 99)
	heir.expectTemperatures("", append(l.Heir, 99))
	former.expectTemperatures("", nil)
}

// checkRecreatedTenantIsEmpty creates a tenant with the ID of the one that the release deleted.
func (v *visit) checkRecreatedTenantIsEmpty() {
	tenant := v.management().createTenant("gone")
	for _, path := range []string{
		platform.MeasurementsPath, "/event/events", "/alarm/alarms", platform.OperationsPath, platform.RegistrationsPath, "/retention/retentions", api.ProfilesPath,
	} {
		items := tenant.list(path, "")
		if len(items) > 0 {
			v.t.Errorf("the new tenant has %s: %.300s", path, items)
		}
	}
}
