package admin_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/devicetypes/devicetypestest"
	"dormouse/node/service/profiles"
	"dormouse/node/service/retention"
	"dormouse/node/service/settings"
)

// signed are the routes that write no audit entry, each with the reason.
var signed = map[string]string{
	"POST /devicecontrol/operations":                   "the operation names its creator",
	"POST /service/lwm2m-agent/devices/{id}/bootstrap": "likewise",
	"POST /service/lwm2m-agent/devices/{id}/update":    "likewise",
	"POST /measurement/measurements":                   "data, which devices and their agents send all day",
	"POST /event/events":                               "likewise",
	"POST /alarm/alarms":                               "likewise",

	"POST /service/lwm2m-agent/deviceProtocols":                                         "node/core/system writes the entry together with the record; here a stand-in keeps it",
	"POST /service/lwm2m-agent/deviceProtocols/{objectId}/record":                       "likewise",
	"DELETE /service/lwm2m-agent/deviceProtocols/{objectId}":                            "likewise",
	"DELETE /service/lwm2m-agent/deviceProtocols/{objectId}/resources/{resourceId}":     "likewise",
	"PUT /service/lwm2m-agent/deviceProtocols/{objectId}/resources/{resourceId}":        "likewise",
	"POST /service/lwm2m-agent/deviceProtocols/{objectId}/resources/{resourceId}/trial": "it changes nothing",
	"POST /user/logout":                       "that of a session is one; who sends his password has none",
	"PUT /service/lwm2m-agent/postOperations": "likewise",
	"POST /service/lwm2m-agent/commands":      "it changes nothing",
	"POST /identity/search":                   "it changes nothing",
}

// TestEveryChangeHasAnAuthor sends what the OpenAPI document shows to each route that changes
// something. The audit must then have a new entry that names the caller.
func TestEveryChangeHasAnAuthor(t *testing.T) {
	suite.Integration(t)
	options := admin.Options{Cluster: calm{}, Telemetry: func(string) api.Telemetry { return nil }, Protocols: devicetypestest.New(), Retention: retention.New(nil)}
	options.Profiles = profiles.New(nil)
	options.Defaults = settings.Defaults{}
	options.Routes = declaredRoutes()
	for _, route := range admin.Routes(options) {
		if route.Method == http.MethodGet {
			continue
		}
		name := route.Method + " " + route.Pattern
		t.Run(name, func(t *testing.T) {
			w, fill := inhabited(t, name)
			if strings.HasSuffix(name, "/groups/{group}/users") {
				fill["group"] = "2" // the user is not in this group yet
			}
			before := len(entries(w))
			d := documented{T: t, name: name, method: route.Method, pattern: route.Pattern, world: w, fill: fill}
			if r := d.ask(""); r.status >= 300 {
				t.Fatalf("answered %d %s", r.status, r.body)
			}
			after := entries(w)
			why, isSigned := signed[name]
			switch {
			case isSigned && len(after) != before:
				t.Errorf("there is an entry, though %s", why)
			case !isSigned && len(after) <= before:
				t.Error("nobody knows who did it")
			case !isSigned && member(t, after[0], "user") != "management/admin":
				t.Errorf("the newest entry is %s", after[0])
			}
		})
	}
}

// entries lists the audit, the newest entry first.
func entries(w *world) (list []string) {
	over, cancel := context.WithCancel(context.Background())
	cancel()
	w.people.Keep(over) // writes the queued entries
	for _, e := range w.page(platform.AuditPath+"?pageSize=2000", platform.AuditRecordsList).Items {
		list = append(list, string(e))
	}
	return list
}

// An audit entry names the members that changed, and no others.
func TestEntriesNameWhatChanged(t *testing.T) {
	w, fill := inhabited(t, "")
	at := platform.ObjectsPath + "/" + fill["id"]
	w.want(200, "PUT", at, `{"c8y_Notes":"one","c8y_Hall":3}`)
	w.want(200, "PUT", at, `{"c8y_Notes":"two","c8y_Hall":3}`)
	entry := entries(w)[0]
	if !strings.Contains(entry, `"changes":[{"attribute":"c8y_Notes","changeType":"REPLACED","type":"String","previousValue":"one","newValue":"two"}]`) {
		t.Error(entry)
	}
	w.want(204, "DELETE", platform.OperationsPath+"?status=PENDING", "")
	if entry = entries(w)[0]; !strings.Contains(entry, "status=PENDING") {
		t.Errorf("%s does not say which", entry)
	}
}
