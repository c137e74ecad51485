package app_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/consumption"
)

func (c caller) addWaterTenant() caller {
	c.do("POST", "/tenant/tenants", fmt.Sprintf(`{"id":"water","company":"Water","adminName":"boss","adminPass":%q}`, apptest.AdminPassword))
	return caller{c.t, c.api.As("water/boss", apptest.AdminPassword)}
}

func (c caller) addMeterNamed(name string) string {
	return c.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
}

// expectErasureEntry fails unless the audit log already has an entry for an erasure of a device's measurements.
func (c caller) expectErasureEntry(device string, measurements int) {
	c.t.Helper()
	log := string(c.do("GET", platform.AuditPath+"?activity=device.erased&source="+device, ""))
	for _, want := range []string{`"user":"management/admin"`, `"until"`, fmt.Sprintf(`"measurements":%d,`, measurements)} {
		if !strings.Contains(log, want) {
			c.t.Errorf("the audit log lacks %s: %s", want, log)
		}
	}
}

func TestConsumptionBeginsAtTheCutoff(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	admin := caller{t, start(t, settings(t.TempDir()), app.Options{}).api}
	id := admin.addMeterNamed("meter")
	cutoff := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -3)
	for i, value := range []int{100, 102, 107} {
		const reading = `{"source":{"id":%q},"time":%q,"type":"water","W":{"use":{"value":%d,"unit":"l"}}}`
		admin.post(platform.MeasurementsPath, reading, id, stampOf(cutoff.AddDate(0, 0, i-1)), value)
	}
	admin.erase(id, cutoff)
	day := func(n int) string { return cutoff.AddDate(0, 0, n).Format(time.DateOnly) }
	for kind, next := range map[string]int{"interval&interval=1d": 107, "total": 5} {
		query := fmt.Sprintf("?series=W.use&unit=l&period=day&timeZone=UTC&dateFrom=%s&dateTo=%s&kind=%s", day(-1), day(1), kind)
		file := string(admin.do("GET", consumption.ExportPath+query, ""))
		if !strings.Contains(file, day(-1)+",,") || !strings.Contains(file, fmt.Sprintf("%s,%d,", day(0), next)) {
			t.Errorf("kind=%s gives\n%s", kind, file)
		}
	}
}

func TestNeitherAMoveNorAnErasureRemovesMoreThanWasConfirmed(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	water := admin.addWaterTenant()
	cutoff := time.Now().Add(-2 * time.Hour).Truncate(time.Second)
	until := func(at time.Time) string { return fmt.Sprintf(`{"until":%q,"deleted":true}`, stampOf(at)) }
	for _, name := range []string{"meter", "new"} {
		water.do("POST", erasurePath(name), until(cutoff), confirmErasure...)
	}
	const toWater = `{"tenant":"water"}`
	admin.do("POST", platform.DeviceAddress(admin.addMeterNamed("new"), "move"), toWater) // it has nothing to lose

	id := admin.addMeterNamed("meter")
	for hours := range 3 {
		admin.postReading(id, cutoff.Add(-time.Duration(hours)*time.Hour), hours)
	}
	move := platform.DeviceAddress(id, "move")
	n.refused(t, http.StatusConflict, "erases the older data for good: 2 measurements", "POST", move, toWater)
	if got := admin.temperatures(""); len(got) != 3 {
		t.Fatalf("the refused move has left %v", got)
	}
	admin.do("POST", move, toWater, confirmErasure...)
	admin.expectErasureEntry(id, 2)
	water.awaitErased(id)
	if got := water.temperatures(""); !slices.Equal(got, []float64{0}) {
		t.Errorf("the move has left %v", got)
	}

	// The former tenant's archive still has the readings, and must not lose those that are later than the request.
	earlier := until(cutoff.Add(-90 * time.Minute))
	must[apptest.Reply](t)(water.api.Expect(http.StatusUnprocessableEntity, "POST", erasurePath(id), earlier, confirmErasure...))
	water.expectStatus(http.StatusConflict, "POST", erasurePath(id), until(cutoff))
	water.erase(id, cutoff)
	before := water.do("GET", erasurePath(id), "")
	water.do("POST", erasurePath(id), earlier)
	if after := water.do("GET", erasurePath(id), ""); string(after) != string(before) {
		t.Errorf("an earlier time has changed %s to %s", before, after)
	}
}

func TestTheEraseCommandExplainsItself(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	caller{t, n.api}.addWaterTenant().addMeterNamed("meter")
	env := map[string]string{cli.APIVariable: n.api.Base, cli.UserVariable: "water/boss", cli.PasswordVariable: apptest.AdminPassword}
	const confirmed = " --confirm " + api.EffectEraseData
	for _, test := range []struct {
		line, want string
		succeeds   bool
	}{
		{"devices erase metre --until now", "add --deleted", false},
		{"devices erase metre --until now --deleted", `no device with the endpoint name "metre", and nothing from before that time is stored`, false},
		{"devices erase metre --until now --deleted" + confirmed, "no device with the endpoint name metre, and nothing", true},
		{"devices erase meter --until 2020-10-25T02:30 --zone Europe/Berlin" + confirmed, "Add the offset", false},
		{"devices erase meter --until 2020-10-25T02:30+02:00 --zone Europe/Berlin --deleted" + confirmed, "02:30:00+02:00 is erased", true},
		{"devices erase meter --until 2020-01-01", "had already been erased", true},
		{"erasures list", "covers all tenants, so it requires the role platform-admin", false},
	} {
		var out strings.Builder
		words := strings.Fields(test.line)
		status := cli.Run(words[0], words[1:], cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }})
		if (status == cli.Done) != test.succeeds || !strings.Contains(out.String(), test.want) {
			t.Errorf("%s ends with status %d: %s", test.line, status, &out)
		}
	}
}

func TestThePagesAskForTheOffsetOfARepeatedHour(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	device := "/ui/devices/" + caller{t, n.api}.addMeterNamed("meter")
	page := device + "/erase"
	f := newFormFiller(t, n, "admin", apptest.AdminPassword)
	f.client.Jar.SetCookies(must[*url.URL](t)(url.Parse(f.base+"/ui")), []*http.Cookie{{Name: "dormouse-ui", Value: "zone=Europe/Berlin", Path: "/ui"}})
	f.open(page, `type="datetime-local"`, "Europe/Berlin")
	f.post(page, "until=2020-10-25T02:30&do=erase", "occurs twice", "as in 2020-10-25T02:30:00+02:00", `type="text"`)
	f.post(page, "until=2020-10-25T02:30:00%2B02:00&do=erase", "before 25 Oct 2020, 02:30 (UTC+02:00)")

	page = device + "/replace"
	f.open(page, `type="datetime-local"`)
	f.post(page, "device=next&at=2020-10-25T02:30&do=replace", "occurs twice", `value="2020-10-25T02:30" type="text"`)
	f.post(page, "device=next&at=2020-03-29T02:30&do=replace", "does not exist, because the clocks go forward")
}
