package app_test

import (
	"fmt"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

// A jump of the clock starts no scheduled work, and what a shorter jump has recorded holds no work back.
func TestAgeWithSchedulesAndAWrongClock(t *testing.T) {
	n := newAgingNode(t)
	at := func(days int, work func()) {
		runtime.GC() // two collections empty the pools, whose objects belong to the previous clock
		runtime.GC()
		synctest.Test(t, func(t *testing.T) { n.runAt(t, firstDay.AddDate(0, 0, days), work) })
	}
	const restart = `"operationPrototype":{"c8y_Restart":{}}`
	expect := func(operations int, path, text string) {
		n.t.Helper()
		n.pass(2 * time.Minute)
		if got := strings.Count(string(n.do(http.MethodGet, platform.OperationsPath+"?pageSize=100", "")), `"bulkOperationId"`); got != operations {
			n.t.Errorf("there are %d operations instead of %d", got, operations)
		}
		body := string(n.do(http.MethodGet, path, ""))
		if !strings.Contains(body, text) {
			n.t.Errorf("%s lacks %q: %s", path, text, body)
		}
	}
	at(0, func() {
		n.addDevice("one", false).register()
		n.addDevice("two", false).register()
		n.do(http.MethodPost, platform.BulkOperationsPath,
			fmt.Sprintf(`{"filter":"*","creationRamp":600,"startDate":%q,%s}`, firstDay.AddDate(0, 0, 10).Format(time.RFC3339), restart))
		n.do(http.MethodPost, rollout.Path,
			fmt.Sprintf(`{"name":"later","targets":{"filter":"*"},"start":%q,%s}`, firstDay.AddDate(0, 0, 30).Format(time.RFC3339), restart))
		n.do(http.MethodPost, rollout.Path+"/2/start", "")
		expect(0, rollout.Path+"/2", "SCHEDULED")
	})
	at(730, func() {
		expect(0, platform.BulkOperationAddress(1), "dormouse clock confirm")
		expect(0, rollout.Path+"/2", "dormouse clock confirm")
		n.do(http.MethodPost, platform.BulkOperationsPath, `{"filter":"one",`+restart+`}`)
		expect(1, api.DoctorPath, "has made due are waiting")
	})
	at(20, func() { expect(2, rollout.Path+"/2", "SCHEDULED") }) // this may be an outage, so the first device is reached
	at(1, func() {
		n.pass(10 * time.Minute)
		expect(3, rollout.Path+"/2", "SCHEDULED")
	})
}
