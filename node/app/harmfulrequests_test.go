package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/replacement"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/coverage"
	"dormouse/node/service/schedules"
)

// addMeter adds a device with one reading at each of the times.
func (d *districts) addMeter(t *testing.T, name, settings string, times ...time.Time) {
	t.Helper()
	d.command(cli.Done, "devices add "+name+" "+settings, "")
	id := d.idOfEndpoint(t, name)
	for _, at := range times {
		d.postReading(id, at, 1)
	}
}

func (d *districts) idOfEndpoint(t *testing.T, name string) string {
	var found struct{ ManagedObject struct{ ID string } }
	check(t, json.Unmarshal(d.do("GET", "/identity/externalIds/c8y_Serial/"+name, ""), &found))
	return found.ManagedObject.ID
}

func (d *districts) wantReadings(t *testing.T, want map[string]int) {
	t.Helper()
	for name, n := range want {
		var list struct{ Measurements []struct{} }
		check(t, json.Unmarshal(d.do("GET", platform.MeasurementsPath+"?source="+d.idOfEndpoint(t, name), ""), &list))
		if len(list.Measurements) != n {
			t.Errorf("%s has %d readings, want %d", name, len(list.Measurements), n)
		}
	}
}

func daysAgo(n int) time.Time { return time.Now().Truncate(time.Second).AddDate(0, 0, -n) }

func TestErasingAReplacementNeedsADecisionAboutItsPredecessors(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addMeter(t, "first", "", daysAgo(30))
	d.addMeter(t, "second", "", daysAgo(15))
	d.addMeter(t, "third", "", daysAgo(5), daysAgo(1))
	d.command(cli.Done, "devices replace first second --at "+stampOf(daysAgo(20)), "")
	d.command(cli.Done, "devices replace second third --at "+stampOf(daysAgo(10)), "")

	d.command(cli.Done, "devices erase third --confirm erase-data --until "+stampOf(daysAgo(40)), "") // nobody has older data
	erase := "devices erase third --confirm erase-data --until " + stampOf(daysAgo(2))
	d.command(cli.Failed, erase, "has replaced second and first.*--include-replaced.*--spare-replaced")
	d.wantAnswer(http.StatusUnprocessableEntity, "POST", erasurePath("third"),
		fmt.Sprintf(`{"until":%q,"includeReplaced":true,"spareReplaced":true}`, stampOf(daysAgo(2))), "both")
	d.wantReadings(t, map[string]int{"first": 1, "second": 1, "third": 2})
	d.command(cli.Done, erase+" --spare-replaced", "1 measurement,")
	d.wantReadings(t, map[string]int{"first": 1, "second": 1, "third": 1})

	form := "do=erase&replaced=include&until=" + daysAgo(3).UTC().Format("2006-01-02T15:04")
	newFormFiller(t, d.node, "admin", apptest.AdminPassword).post("/ui/devices/"+d.idOfEndpoint(t, "third")+"/erase", form, "Confirm this change", "first")
	d.command(cli.Done, "devices remove second --confirm delete-devices", "") // the line leads past it
	d.command(cli.Done, erase+" --include-replaced", "replaced second and first .* 1 measurement,")
	d.wantReadings(t, map[string]int{"first": 0, "third": 1})
}

func TestAReplacementAsksBeforeItOverwritesOrDropsAnything(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addMeter(t, "broken", "name=Alder", daysAgo(9), daysAgo(1))
	d.addMeter(t, "working", "name=Birch", daysAgo(9))
	d.addMeter(t, "spare", "", daysAgo(1))
	at := " --at " + stampOf(daysAgo(2))
	const codes = replacement.OverwriteDetails + "," + replacement.DropConsumption
	d.command(cli.Failed, "devices replace broken working --old-reading 0"+at,
		`from "Birch" to "Alder".*new device has readings since.*lower than.*old device has readings until.*--confirm `+codes)
	d.command(cli.Failed, "devices replace broken working --confirm "+replacement.OverwriteDetails+at, replacement.DropConsumption)
	d.command(cli.Done, "devices show working", "Birch")
	d.wantReadings(t, map[string]int{"broken": 2})

	d.command(cli.Done, "devices replace broken spare"+at, "old device has readings until")
	d.command(cli.Done, "devices undo-replace broken", "")
	d.command(cli.Done, "devices replace broken working --confirm "+codes+at, "working has replaced broken")
	d.command(cli.Done, "devices replace broken working", "working has replaced broken") // a repetition loses nothing
}

func TestARemovedTenantLeavesTheArchiveOnlyOnRequest(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	folder := filepath.Join(t.TempDir(), "readings")
	wantTenants := func(want ...string) {
		t.Helper()
		var got []string
		for _, file := range must[[]string](t)(filepath.Glob(filepath.Join(folder, "tenant=t*", "*", "*.parquet"))) {
			got = append(got, filepath.Base(filepath.Dir(filepath.Dir(file))))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("the archive has files of %q, want %q", got, want)
		}
	}
	objects := map[string]string{}
	for _, tenant := range []string{"t1", "t2"} {
		d.command(cli.Done, "tenants add "+tenant, "")
		var made struct{ ID string }
		check(t, json.Unmarshal(d.do("POST", platform.ObjectsPath, `{"name":"meter"}`, "X-Dormouse-Tenant", tenant), &made))
		objects[tenant] = made.ID
		reading := fmt.Sprintf(`{"source":{"id":%q},"type":"water","time":%q,"W":{"use":{"value":9}}}`, made.ID, stampOf(daysAgo(3)))
		d.do("POST", platform.MeasurementsPath, reading, "X-Dormouse-Tenant", tenant)
	}
	d.command(cli.Done, "archive "+folder, "")
	for tenant, id := range objects {
		d.do("DELETE", platform.ObjectsPath+"/"+id, "", "X-Dormouse-Tenant", tenant)
	}

	d.command(cli.Done, "tenants remove t1", "stay in the archive.*--erase-tenant")
	d.command(cli.Failed, "tenants remove t2 --from-archive", "only copy.*--confirm erase-data")
	d.command(cli.Done, "archive "+folder, "")
	wantTenants("tenant=t1", "tenant=t2")
	d.command(cli.Done, "tenants remove t2 --from-archive --confirm erase-data", "")
	d.command(cli.Done, "archive "+folder, "")
	wantTenants("tenant=t1")

	d.command(cli.Failed, "tenants remove t1 --from-archive", "--erase-tenant")
	d.command(cli.Failed, "archive "+folder+" --erase-tenant t1", "1 day from.*--confirm erase-data")
	wantTenants("tenant=t1")
	d.command(cli.Done, "archive "+folder+" --erase-tenant t1 --confirm erase-data", "deleted: 1")
	wantTenants()
}

func TestAnExclusionCountsItsDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	for i := range 5 {
		d.addMeter(t, fmt.Sprint("valve-", i), "")
	}
	campaign := rollout.Path + "/" + d.post(rollout.Path, `{"targets":{"filter":"valve-*"},`+rebootPrototype+`}`)
	d.do("POST", campaign+"/start", `{}`)
	check(t, apptest.Eventually(func() error { // the campaign selects its devices in the background
		plan := string(d.do("POST", campaign+"/exclude", `{"filter":"endpoint:valve-0"}`, platform.PreviewHeader, "true"))
		if !strings.Contains(plan, "1 of 5") || strings.Contains(plan, "effects") {
			return fmt.Errorf("the plan is %s", plan)
		}
		return nil
	}))
	page := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	page.post("/ui/firmware/campaigns/1/exclude", "do=exclude&filter=endpoint:valve-0", "Confirm this change", "takes 1 of 5 remaining devices")
	d.command(cli.Failed, "campaigns exclude 1 --filter valve-*", "takes 5 of 5 remaining devices.*--confirm "+rollout.ExcludeMost)
	d.command(cli.Done, "campaigns exclude 1 --filter endpoint:valve-0,valve-1", "takes 2 of 5 remaining devices")
}

func TestHarmlessRequestsAskNothing(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	const update = `{"name":"meter","version":"2.0","url":"https://example.com/2.0"}`
	for excluded, status := range map[string]int{"2.0": http.StatusCreated, "2.O": http.StatusConflict} {
		d.wantAnswer(status, "POST", platform.BulkOperationsPath,
			`{"filter":"-fw:`+excluded+`","includeUnknown":true,"operationPrototype":{"c8y_Firmware":`+update+`}}`, "")
	}
	draft := func(filter string) string {
		return rollout.Path + "/" + d.post(rollout.Path, `{"targets":{"filter":%q},"firmware":%s}`, filter, update)
	}
	d.wantAnswer(http.StatusConflict, "POST", draft("-fw:2.O")+"/start", `{}`, coverage.UnmatchedExclusion)
	d.do("POST", draft("-fw:2.0")+"/start", `{}`)
}

func TestAScheduleShowsItsHazardAndRunsOnlyAsShown(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	page := newFormFiller(t, d.node, "admin", apptest.AdminPassword)
	d.post(schedules.Path, `{"name":"night","command":"read /3/0/9","group":%q,"cron":"30 2 1 1 *"}`, d.harbour)
	runs := schedules.RunsAddress("night")
	shown := string(d.do("POST", runs, "", platform.PreviewHeader, "true"))
	wantText(t, shown, "read /3/0/9", "selects 1 device.")
	var plan platform.Plan
	check(t, json.Unmarshal([]byte(shown), &plan))

	const address = "/ui/schedules/night"
	const reset = "do=save&text=execute+/3/0/5&filter=endpoint:n1,n2,s1&timeZone=UTC&cron="
	page.post(address, reset+"30+2+1+1+*", "Confirm this change", "Factory Reset", "selects 3 devices")
	d.wantAnswer(http.StatusOK, "GET", schedules.Address("night"), "", "read /3/0/9")
	d.command(cli.Done, "schedules change night --filter endpoint:n1,n2,s1 execute /3/0/5", "Factory Reset.*selects 3 devices")

	page.post(address, "do=run&confirmed-effect="+plan.Token, "has changed since it was shown", "execute /3/0/5", "selects 3 devices")
	d.wantAnswer(http.StatusOK, "GET", runs, "", `"runs":[]`)
	page.post(address, reset+"45+3+1+1+*")
	d.wantAnswer(http.StatusOK, "GET", schedules.Address("night"), "", "45 3 1 1 *")
	d.command(cli.Done, "schedules run night", "Factory Reset.*selects 3 devices")
}
