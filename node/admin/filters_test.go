package admin_test

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestParametersNeverWidenInSilence(t *testing.T) {
	w, fill := inhabited(t, "")
	source := "source=" + fill["id"]
	counts := func() (all [4]int) {
		for i, list := range [][2]string{
			{platform.MeasurementsPath + "?", platform.MeasurementsList}, {platform.EventsPath + "?", platform.EventsList},
			{platform.AlarmsPath + "?status=ACTIVE", platform.AlarmsList}, {platform.OperationsPath + "?", platform.Operations},
		} {
			all[i] = len(w.page(list[0], list[1]).Items)
		}
		return all
	}
	before := counts()
	w.want(400, "DELETE", "/alarm/alarms?status=ACTIVE", `{"source":{"id":"1"}}`)
	for _, c := range []struct {
		request string
		status  int
		ignored string
	}{
		{"DELETE /measurement/measurements?source=&dateTo=2100-01-01", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&type=%20", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&dateTo", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&type=a;b", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&type=%zz", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&colour=red", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&fragmentType=a&valueFragmentType=b", 400, ""},
		{"DELETE /measurement/measurements?" + source + "&valueFragmentSeries=other", 204, ""},
		{"DELETE /measurement/measurements?" + source + "&dateTo=0001-01-01T00:00:00Z", 204, ""},
		{"DELETE /event/events?" + source + "&type=,", 400, ""},
		{"DELETE /event/events?" + source + "&type=t,", 400, ""},
		{"DELETE /event/events?" + source + "&type=t&type=", 400, ""},
		{"DELETE /event/events?" + source + "&lastUpdatedTo=2020-01-01", 204, ""},
		{"DELETE /alarm/alarms?" + source + "&resolved=", 400, ""},
		{"DELETE /alarm/alarms?" + source + "&resolved=false&status=ACKNOWLEDGED", 204, ""},
		{"DELETE /alarm/alarms?" + source + "&resolved=false&status=CLEARED", 400, ""},
		{"PUT /alarm/alarms?source=&status=ACTIVE", 400, ""},
		{"PUT /alarm/alarms?revert=true&withSourceAssets=false", 422, ""},
		{"DELETE /devicecontrol/operations?deviceId=&status=PENDING", 400, ""},
		{"DELETE /inventory/managedObjects/" + fill["id"] + "?dryRun=true", 400, ""},
		{"DELETE /service/lwm2m-agent/deviceProtocols/40000?version=", 400, ""},
		{"PUT /service/lwm2m-agent/deviceProtocols/40000/resources/1?Version=2.0", 400, ""},
		{"POST /service/lwm2m-agent/operations/cancel?deviceId=1", 400, ""},
		{"POST /service/lwm2m-agent/credentials/rotate?query=", 400, ""},
		{"POST /service/lwm2m-agent/deviceRegistration?dryrun=true", 400, ""},
		{"POST /service/lwm2m-agent/deviceRegistration?dryRun", 400, ""},

		{"GET /measurement/measurements?deviceId=1", 400, ""},
		{"GET /measurement/measurements?datefrom=2100-01-01", 400, ""},
		{"GET /alarm/alarms?query=x", 400, ""},
		{"GET /alarm/alarms/count?fragmentType=x", 400, ""},
		{"GET /devicecontrol/operations?" + source, 400, ""},
		{"GET /inventory/managedObjects?dateFrom=2100-01-01", 400, ""},
		{"GET /retention/retentions?type=a", 400, ""},
		{"GET /service/lwm2m-agent/deviceRegistration/bulk?query=a", 400, ""},
		{"GET /audit/auditRecords?type=a;b", 400, ""},
		{"GET /event/events?colour=red&_=1&pagesize=9", 200, "_, colour, pagesize"},
		{"GET /devicecontrol/operations?status=&source=", 200, "source, status"},
		{"GET /alarm/alarms?resolved=FALSE&status=CLEARED&revert=True", 200, "status"},
		{"GET /alarm/alarms?dateFrom=2020-01-01&revert=True&cursor=", 200, ""},
		{"GET /inventory/managedObjects/" + fill["id"] + "?type=a", 200, "type"},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		body := `{"status":"CLEARED"}`
		if method == "DELETE" {
			body = "{}"
		}
		if r := w.do(method, path, body); r.status != c.status || r.header.Get("X-Ignored-Parameters") != c.ignored {
			t.Errorf("%s: %d %s, ignored %q; want %d, %q", c.request, r.status, r.body, r.header.Get("X-Ignored-Parameters"), c.status, c.ignored)
		}
		if now := counts(); now != before {
			t.Fatalf("%s left %v of %v", c.request, now, before)
		}
	}
	for query, some := range map[string]bool{"dateTo=1970-01-01": false, "dateFrom=2999-01-01": false, "dateTo=2999-01-01": true, "dateFrom=1970-01-01": true} {
		if n := len(w.page(platform.AuditPath+"?"+query, platform.AuditRecordsList).Items); n > 0 != some {
			t.Errorf("the audit with %s has %d entries", query, n)
		}
	}
}

func TestTransientChangesAreNotStored(t *testing.T) {
	w, fill := inhabited(t, "")
	const mode = "X-Cumulocity-Processing-Mode: "
	rest := `"},"time":"` + time.Now().UTC().Format(time.RFC3339) + `","type":"new","text":"x","severity":"MAJOR"}`
	body := `{"source":{"id":"` + fill["id"] + rest
	for path, list := range map[string]string{platform.MeasurementsPath: platform.MeasurementsList, platform.EventsPath: platform.EventsList, platform.AlarmsPath: platform.AlarmsList} {
		w.want(201, "POST", path, body, mode+"TRANSIENT")
		w.want(201, "POST", path, body, mode+"cep")
		w.want(400, "POST", path, body, mode+"FLEETING")
		w.want(422, "POST", path, `{"source":{"id":"99`+rest, mode+"TRANSIENT")
		if got := w.listed(path+"?type=new", list, "type"); got != "" {
			t.Errorf("%s has %q", path, got)
		}
		w.want(201, "POST", path, body, mode+"QUIESCENT")
		w.want(422, "DELETE", path+"?source="+fill["id"], "", mode+"TRANSIENT")
		w.want(200, "GET", path, "", mode+"TRANSIENT")
		if got := w.listed(path+"?type=new", list, "type"); got != "new" {
			t.Errorf("%s has %q", path, got)
		}
	}
	w.want(422, "PUT", platform.ObjectsPath+"/"+fill["id"], `{"name":"other"}`, mode+"TRANSIENT")
}

func TestRefusedChildrenLeaveNoReference(t *testing.T) {
	w := newWorld(t)
	for _, relation := range []string{"/childAssets", "/childDevices", "/childAdditions"} {
		parent, old, fresh := w.device("parent"+relation), w.device("old"+relation), w.device("fresh"+relation)
		path := platform.ObjectsPath + "/" + parent + relation
		references := func(ids ...string) string {
			return `{"references":[{"managedObject":{"id":"` + strings.Join(ids, `"}},{"managedObject":{"id":"`) + `"}}]}`
		}
		w.want(201, "POST", path, references(old))
		w.want(404, "POST", path, references(old, fresh, "99"))
		w.want(409, "POST", path, references(old, fresh, parent))
		if items := w.page(path, platform.ReferencesList).Items; len(items) != 1 || !strings.Contains(string(items[0]), "old"+relation) {
			t.Errorf("%s: %s", relation, items)
		}
	}
}
