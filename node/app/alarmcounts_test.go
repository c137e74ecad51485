package app_test

import (
	"net/http"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// The summary of open alarms lists only 250 types of each severity.
func TestPagesCountAlarmsOfUnlistedTypes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	for range 3 {
		source := admin.post(platform.ObjectsPath, `{"name":"pump","c8y_IsDevice":{}}`)
		for i := range 100 {
			admin.post(platform.AlarmsPath, `{%s,"type":"a%s-%d","text":"Rare","severity":"CRITICAL"}`, sourceAndTime(source, 0), source, i)
		}
	}
	source := admin.post(platform.ObjectsPath, `{"name":"valve"}`)
	admin.post(platform.AlarmsPath, `{%s,"type":"z","text":"Last","severity":"CRITICAL"}`, sourceAndTime(source, 0))
	admin.do(http.MethodPut, platform.AlarmsPath+"?type=z&status=ACTIVE", `{"status":"ACKNOWLEDGED"}`)

	f := newFormFiller(t, n, "admin", apptest.AdminPassword)
	f.open("/ui/alarms?severity=CRITICAL", "301 open alarms, 301 critical", "300 are not acknowledged", "Acknowledge all 300", "Clear all 301…")
	f.open("/ui/alarms?type=z", "1 of 301 open alarms", "Clear 1 alarm…")
	f.open("/ui/", "Waiting for your first device", "301 open alarms")
}
