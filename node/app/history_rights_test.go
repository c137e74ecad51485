package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/historyimport"
	"dormouse/node/service/recovery"
)

// Ann has the highest role that can be limited to a group. The other user administers another tenant. Both send every
// request that moves readings, with all confirmations, for a device that is not theirs.
func TestALimitedUserAndAnotherTenantGainNothingByMovingReadings(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const secret, own = 731942857, 555000111
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	foreign := admin.post(registrations, `{"endpointId":"foreign","securityMode":"NO_SEC"}`)
	mine := admin.post(registrations, `{"endpointId":"mine","securityMode":"NO_SEC"}`)
	at := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	admin.postReading(foreign, at, secret)
	admin.postReading(mine, at, own)
	admin.post("/user/management/users", `{"userName":"ann","password":%q,"accessRoles":["operator"],"deviceGroups":[%q]}`,
		tenantPassword, admin.addGroup("Harbour", mine))
	admin.post("/tenant/tenants", `{"id":"water","company":"Water","adminName":"boss","adminPass":%q}`, tenantPassword)
	ann := n.api.As("management/ann", tenantPassword)
	boss := n.api.As("water/boss", tenantPassword)
	awaitStatus(t, boss, http.StatusOK, http.MethodGet, "/user/currentUser", "")

	export := api.MeasurementExportPath + "?dateFrom=2000-01-01"
	stored := string(admin.do("GET", export, ""))
	annsExport := string(caller{t, ann}.do("GET", export+"&q=*", ""))
	if !strings.Contains(stored, fmt.Sprint(secret)) || !strings.Contains(annsExport, fmt.Sprint(own)) {
		t.Fatalf("the administrator exports %q, and Ann %q", stored, annsExport)
	}
	file := func(device string) string {
		return fmt.Sprintf("device,time,series,value\n%s,%s,c8y_Temperature.T,1\n", device, stampOf(at))
	}
	erasure := fmt.Sprintf(`{"until":%q}`, stampOf(time.Now().Add(-time.Minute)))
	day := fmt.Sprint("?tenantId=management&dayNumber=", at.Unix()/86400)
	for _, test := range []struct {
		ann, boss          int
		method, path, body string
	}{
		{403, 200, "POST", historyimport.Path + "?deviceColumn=device&deviceBy=endpoint", file("foreign")},
		{403, 200, "POST", historyimport.Path + "?deviceColumn=device&deviceBy=endpoint&dryRun=true", file("foreign")},
		{403, 200, "POST", historyimport.Path + "?deviceColumn=device&deviceBy=endpoint&replace=true", file("foreign")},
		{403, 200, "POST", historyimport.Path + "?deviceColumn=device&deviceBy=id&replace=true", file(foreign)},
		{403, 200, "POST", historyimport.Path + "?deviceColumn=device&deviceBy=id&replace=true", file(mine)},
		{403, 200, "GET", export, ""},
		{403, 200, "GET", export + "&every=day", ""},
		{200, 200, "GET", export + "&q=foreign", ""},
		{404, 404, "GET", export + "&source=" + foreign, ""},
		{404, 404, "GET", export + "&every=hour&source=" + foreign, ""},
		{404, 404, "GET", export + "&format=parquet&source=" + foreign, ""},
		{404, 404, "GET", erasurePath(foreign), ""},
		{403, 404, "POST", erasurePath(foreign), erasure},
		{403, 404, "POST", erasurePath(mine), erasure},
		{403, 200, "POST", erasurePath("foreign"), strings.Replace(erasure, "{", `{"deleted":true,`, 1)}, // a name in the caller's tenant
		{403, 403, "GET", api.ErasuresPath, ""},
		{403, 403, "POST", api.ErasuresPath, strings.Replace(erasure, "{", `{"erasures":[{"tenant":"management","endpoint":"foreign",`, 1) + "]}"},
		{403, 403, "POST", recovery.DevicesPath, `{"backup":"2027-01-01T00:00:00Z"}`},
		{403, 403, "POST", recovery.HistoryPath + "?existing=true", ""},
		{403, 403, "GET", api.ArchivePath, ""},
		{403, 403, "POST", api.ArchiveRunsPath, ""},
		{403, 403, "GET", api.ArchiveRetractionsPath, ""},
		{403, 403, "GET", api.ArchivePeriodsPath + "?tenantId=management", ""},
		{403, 403, "GET", api.ArchiveDaysPath + "?tenantId=management", ""},
		{403, 403, "GET", api.ArchiveReadingsPath + day, ""},
		{403, 404, "DELETE", platform.ObjectsPath + "/" + foreign + "?fromArchive=true", ""},
		{403, 404, "DELETE", platform.MeasurementsPath + "?fromArchive=true&source=" + foreign, ""},
	} {
		for user, want := range map[*apptest.API]int{ann: test.ann, boss: test.boss} {
			header := []string{platform.ConfirmHeader, strings.Join([]string{api.EffectEraseData, historyimport.EffectReplace, recovery.ConfirmRecovery}, ",")}
			if strings.HasPrefix(test.path, historyimport.Path) {
				header = append(header, "Content-Type", "text/csv")
			}
			r := must[apptest.Reply](t)(user.Do(test.method, test.path, test.body, header...))
			body := string(r.Body)
			isRevealing := strings.Contains(body, fmt.Sprint(secret)) || strings.Contains(body, `"measurements":1`) || strings.Contains(body, `"devices":1`)
			if r.Status != want || isRevealing {
				t.Errorf("%s: %s %s gives %d %.300s, want %d", user.User, test.method, test.path, r.Status, body, want)
			}
		}
	}
	if now := string(admin.do("GET", export, "")); now != stored {
		t.Errorf("the readings have changed from %q to %q", stored, now)
	}
	if r := admin.postReading(foreign, at.Add(-time.Hour), 1); r.Status != http.StatusCreated {
		t.Errorf("the device has got a cut-off: %d %s", r.Status, r.Body)
	}
}
