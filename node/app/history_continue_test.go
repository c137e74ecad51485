package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/historyimport"
)

func TestImportedReadingsGetTheTypeOfTheirSeries(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	admin.post("/tenant/tenants", `{"id":"other","company":"Other","adminName":"boss","adminPass":%q}`, tenantPassword)
	boss := n.api.As("other/boss", tenantPassword)
	awaitStatus(t, boss, http.StatusOK, http.MethodGet, "/user/currentUser", "")
	caller{t, boss}.post(registrations, `{"endpointId":"foreign","securityMode":"NO_SEC"}`)
	ids := map[string]string{}
	for _, name := range []string{"a", "b", "changed", "new"} {
		ids[name] = admin.post(registrations, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
	}
	now := time.Now().Truncate(time.Second)
	hoursAgo := func(hours int) string { return stampOf(now.Add(time.Duration(-hours) * time.Hour)) }
	for _, m := range []struct {
		device, measurementType string
		hours                   int
	}{{"a", "water", 1}, {"b", "water", 1}, {"changed", "first", 3}, {"changed", "newest", 1}, {"changed", "last", 2}} {
		admin.post("/measurement/measurements", `{"source":{"id":%q},"type":%q,"time":%q,"Water":{"total":{"value":1,"unit":"m3"}}}`,
			ids[m.device], m.measurementType, hoursAgo(m.hours))
	}

	for i, c := range []struct {
		user                  *apptest.API
		device, series, query string
		wantType, wantUnit    string
	}{
		{n.api, "a", "Water.total", "&unit=m3", "water", "m3"},
		{n.api, "a", "Water.total", "&unit=m%C2%B3", "water", "m3"},
		{n.api, "a", "Water.total", "&unit=m3&type=manual", "manual", "m3"},
		{n.api, "changed", "Water.total", "&unit=m3", "newest", "m3"},
		{n.api, "new", "Water.total", "&unit=m3", "water", "m3"},
		{n.api, "a", "Water.flow", "", "Water", ""},
		{boss, "foreign", "Water.total", "", "Water", ""},
	} {
		at := hoursAgo(10 + i)
		file := fmt.Sprintf("endpoint,time,series,value\n%s,%s,%s,7\n", c.device, at, c.series)
		for _, mode := range []string{"?dryRun=true", "?dryRun=false"} {
			reply := must[apptest.Reply](t)(c.user.Do("POST", historyimport.Path+mode+c.query, file, "Content-Type", "text/csv"))
			var report historyimport.Report
			err := json.Unmarshal(reply.Body, &report)
			if err != nil || report.Added != 1 || report.File.Examples[0].Type != c.wantType || report.File.Examples[0].Unit != c.wantUnit {
				t.Errorf("case %d with %s: the response is %s, want the type %q and the unit %q", i, mode, reply.Body, c.wantType, c.wantUnit)
			}
		}
		query := fmt.Sprintf("?type=%s&dateFrom=%s&dateTo=%s", c.wantType, at, hoursAgo(9+i))
		export := string(caller{t, c.user}.do("GET", api.MeasurementExportPath+query, ""))
		if !strings.Contains(export, fmt.Sprintf(",%s,7,%s,%s,", c.series, c.wantUnit, c.device)) {
			t.Errorf("case %d: the type %q has these readings, want one with the unit %q:\n%s", i, c.wantType, c.wantUnit, export)
		}
	}
}
