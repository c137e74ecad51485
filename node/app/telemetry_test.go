package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// What a device sends, and what clients store, is listed, changed and deleted; a restart
// loses none of it.
func TestTelemetry(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := start(t, settings(dir), app.Options{})
	d := n.device(t, "buoy")
	m := n.object(t, d).ID
	for path, v := range map[lwm2m.Path]float64{lwm2m.NewPath(6, 0, 0): 54.3, lwm2m.NewPath(6, 0, 1): 10.1} {
		d.Set(path, lwm2m.Float(v))
	}
	if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(7)})); code != coap.Changed {
		t.Fatalf("Send: %s", code)
	}
	count := func(path, list string) int64 {
		t.Helper()
		sep := "?"
		if strings.Contains(path, "?") {
			sep = "&"
		}
		r := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, path+sep+"withTotalElements=true&pageSize=1", ""))
		return must[apptest.Page](t)(apptest.DecodePage(r.Body, list)).Statistics.TotalElements
	}
	// Nobody has defined object 3303 here, and an alarm says so.
	check(t, apptest.Eventually(func() error {
		if got := count(platform.AlarmsPath+"?source="+m.String(), platform.AlarmsList); got != 1 {
			return fmt.Errorf("%d alarms", got)
		}
		return nil
	}))
	if got := string(n.object(t, d).Fragments.Get("c8y_ActiveAlarmsStatus")); !strings.Contains(got, ":1") {
		t.Errorf("the device shows its alarms as %q", got)
	}
	now := time.Now().UTC().Format(time.RFC3339)
	body := fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s","type":"t","c8y_T":{"T":{"value":21.70,"unit":"C"}}}`, m, now)
	r := must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.MeasurementsPath, body))
	must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, r.Header.Get("Location")[strings.Index(r.Header.Get("Location"), "/measurement"):], ""))
	group := must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.ObjectsPath, `{"name":"hall"}`))
	hall := must[platform.ManagedObject](t)(apptest.DecodeObject(group.Body)).ID
	for i := range 3 {
		body := fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s","type":"t","c8y_T":{"T":{"value":%d}}}`, hall, now, i)
		must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.MeasurementsPath, body))
	}
	if got := count(platform.MeasurementsPath, platform.MeasurementsList); got != 4 {
		t.Errorf("%d measurements", got)
	}
	n.refused(t, http.StatusUnprocessableEntity, "", http.MethodPost, platform.MeasurementsPath, strings.Replace(body, m.String(), "7", 1))
	n.refused(t, http.StatusUnprocessableEntity, "older", http.MethodPost, platform.MeasurementsPath, strings.Replace(body, now, "2020-01-01", 1))
	raise := fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s","type":"t","text":"x","severity":"MAJOR"}`, hall, now)
	must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.AlarmsPath, raise))
	gone := must[platform.ManagedObject](t)(apptest.DecodeObject(must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.ObjectsPath, `{"name":"shed"}`)).Body)).ID
	must[apptest.Reply](t)(n.api.Expect(http.StatusCreated, http.MethodPost, platform.AlarmsPath, strings.Replace(raise, hall.String(), gone.String(), 1)))
	must[apptest.Reply](t)(n.api.Expect(http.StatusNoContent, http.MethodDelete, platform.ObjectsPath+"/"+gone.String(), ""))
	if got := count(platform.AlarmsPath+"?type=t", platform.AlarmsList); got != 1 {
		t.Errorf("%d alarms, one of them of what was deleted", got)
	}
	events := count(platform.EventsPath+"?source="+m.String(), platform.EventsList)
	if events < 1 {
		t.Errorf("%d events: the registration is one", events)
	}
	check(t, n.Stop())
	n = start(t, settings(dir), app.Options{})
	if got := count(platform.MeasurementsPath+"?source="+hall.String(), platform.MeasurementsList); got != 3 {
		t.Errorf("%d measurements behind a restart", got)
	}
}
