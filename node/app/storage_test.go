package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// A tenant fills its quota at two nodes, is told so, and gets room again in each way there is.
func TestQuotaOfStoredBytes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const acme, quota = "acme/" + boss, 1_000_000
	p := newPair(t)
	ask := func(n, status int, method, path, body string) string {
		t.Helper()
		return p.at(n, acme, apptest.AdminPassword, status, method, path, body)
	}
	// until waits for an answer of node 1 that has a text.
	until := func(path, text string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			r, err := p.nodes[1].api.As(acme, apptest.AdminPassword).Do("GET", path, "")
			if err == nil && !strings.Contains(string(r.Body), text) {
				err = fmt.Errorf("%s has no %s: %s", path, text, r.Body)
			}
			return err
		}))
	}
	const storage, alarms = "/tenant/tenants/acme/storage", "/alarm/alarms?type=dormouse_StorageQuota&withTotalElements=true&status=ACTIVE"
	p.at(1, boss, apptest.AdminPassword, 201, "POST", "/tenant/tenants", fmt.Sprintf(`{"id":"acme","customProperties":{"quotas":{"storedBytes":%d}}}`, quota))
	id := textOf(t, ask(1, 201, "POST", registrations, `{"endpointId":"d","securityMode":"NO_SEC"}`), "id")
	old := time.Now().AddDate(0, 0, -3).Format(time.RFC3339)
	event := fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"log","text":%q}`, id, old, strings.Repeat("x", 50_000))
	fill := func(path, body string) {
		t.Helper()
		for i := range 40 {
			r, err := p.nodes[i%2].api.As(acme, apptest.AdminPassword).Do("POST", path, body)
			if check(t, err); r.Status != 201 && (r.Status != 429 || !strings.Contains(string(r.Body), "of 1000000 bytes")) {
				t.Fatalf("%d %.200s", r.Status, r.Body)
			}
		}
		until(storage, `"full":true`)
		ask(1, 429, "POST", platform.ObjectsPath, `{}`)
	}

	// A file of unknown length ends where the room does.
	eventID := textOf(t, ask(0, 201, "POST", platform.EventsPath, event), "id")
	upload := must[*http.Request](t)(http.NewRequest("POST", p.nodes[0].api.Base+platform.EventFileAddress(eventID), io.MultiReader(strings.NewReader(strings.Repeat("x", 2*quota)))))
	upload.SetBasicAuth(acme, apptest.AdminPassword)
	answer := must[*http.Response](t)(p.nodes[0].api.Client.Do(upload))
	said := must[[]byte](t)(io.ReadAll(answer.Body))
	if answer.Body.Close(); answer.StatusCode != 429 || !strings.Contains(string(said), "has too little space left for the file: ") {
		t.Errorf("a long file: %d %s", answer.StatusCode, said)
	}

	fill(platform.EventsPath, event)
	var use api.StorageUse
	check(t, json.Unmarshal([]byte(ask(0, 200, "GET", storage, "")), &use))
	if use.Bytes > 2*quota-50_000 || use.ByKind["eventsAndAlarms"] < quota-10_000 || use.ByKind["inventory"] == 0 {
		t.Errorf("the use is %+v", use)
	}
	p.at(0, boss, apptest.AdminPassword, 201, "POST", platform.ObjectsPath, `{}`)
	update(t, p.nodes[0].device(t, "d"))
	until(alarms, `"totalElements":1`)
	check(t, apptest.Eventually(func() error {
		all, err := p.nodes[0].api.Metrics()
		if err == nil && (all["dormouse_tenants_over_quota"] != 1 || all[`dormouse_tenant_stored_bytes{tenant="acme"}`] < quota) {
			err = fmt.Errorf("%v tenants are over their quota", all["dormouse_tenants_over_quota"])
		}
		return err
	}))

	ask(1, 204, "DELETE", platform.EventsPath+"?type=log&source="+id, "")
	until(storage, `"full":false`)
	until(alarms, `"totalElements":0`)

	ask(1, 200, "PUT", platform.ObjectsPath+"/"+id, `{"notes":"`+strings.Repeat("x", 10_000)+`"}`)
	fill(platform.EventsPath, event)
	caller{t, p.nodes[0].api.As(acme, apptest.AdminPassword)}.do("POST", platform.RetentionPath, `{"maximumAge":1}`, platform.ConfirmHeader, "expire-data")
	until(storage, `"full":false`)

	ask(1, 201, "POST", platform.EventsPath, strings.Replace(event, old, time.Now().Format(time.RFC3339), 1))
	var before api.StorageUse
	check(t, apptest.Eventually(func() error {
		err := json.Unmarshal([]byte(ask(1, 200, "GET", storage, "")), &before)
		if n := before.ByKind["eventsAndAlarms"]; err == nil && n < 50_000 {
			err = fmt.Errorf("%d bytes of events", n)
		}
		return err
	}))
	p.at(1, boss, apptest.AdminPassword, 200, "POST", platform.DevicesPath+"/"+id+"/move", `{"tenant":"management"}`)
	check(t, apptest.Eventually(func() error {
		err := json.Unmarshal([]byte(ask(1, 200, "GET", storage, "")), &use)
		if err == nil && (use.Bytes > 5000 || use.ByKind["deviceState"] != 0 || before.ByKind["deviceState"] == 0) {
			err = fmt.Errorf("the use is %+v before the move, and %+v after it", before, use)
		}
		return err
	}))
}

// An import and a bulk operation are admitted while there is room, and stop when it is used up.
func TestJobsStopAtTheQuota(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	ask := func(status int, method, path, body string, header ...string) string {
		t.Helper()
		return string(must[apptest.Reply](t)(n.api.Expect(status, method, path, body, header...)).Body)
	}
	// runs lets a job have so much room, and waits until it has failed for some of its devices.
	runs := func(room int64, path string, begin func() string) {
		t.Helper()
		var use api.StorageUse
		check(t, json.Unmarshal([]byte(ask(200, "GET", "/tenant/tenants/management/storage", "")), &use))
		ask(200, "PUT", "/tenant/tenants/management", fmt.Sprintf(`{"customProperties":{"quotas":{"storedBytes":%d}}}`, use.Bytes+room))
		var job struct{ ID json.Number }
		check(t, json.Unmarshal([]byte(begin()), &job))
		check(t, apptest.Eventually(func() error {
			if shown := ask(200, "GET", path+"/"+job.ID.String(), ""); !strings.Contains(shown, "quota (storedBytes) is used up") {
				return fmt.Errorf("the job is %.500s", shown)
			}
			return nil
		}))
	}
	file := "endpoint id;securityMode\n"
	for i := range 500 {
		file += fmt.Sprintf("d%d;NO_SEC\n", i)
	}
	runs(40_000, platform.OperationsPath, func() string { return ask(202, "POST", api.BulkPath, file, "Content-Type", "text/csv") })
	runs(100_000, platform.BulkOperationsPath, func() string {
		return ask(201, "POST", platform.BulkOperationsPath, `{"filter":"*","operationPrototype":{"c8y_Restart":{},"notes":"`+strings.Repeat("x", 10_000)+`"}}`)
	})
}
