package admin_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
)

// whenFull asks inhabited for a world whose quota is used up at the end.
const whenFull = "full"

const noRoom = "There is no room."

// storage is a quota that has unlimited room, or none if full is set.
type storage struct{ full bool }

func (s *storage) Limited(string) bool               { return true }
func (s *storage) Grow(context.Context, int64) error { return nil }
func (s *storage) End(error)                         {}

func (s *storage) Use(context.Context, string) (api.StorageUse, error) {
	return api.StorageUse{Bytes: 1, Full: s.full, ByKind: map[string]int64{"files": 1}}, nil
}

func (s *storage) Reserve(context.Context, string, int64) (api.Reservation, error) {
	if s.full {
		return nil, api.Refuse(api.ErrLimit, noRoom)
	}
	return s, nil
}

// openWhenFull are the routes that a full tenant may send, by the ends of their patterns.
var openWhenFull = []string{
	"POST /oauth", "POST /logout", "POST /tokens", "PUT /password", "POST /{group}/users", "POST /tenants", "PUT /tenants/{id}",
	"POST /retentions", "PUT /retentions/{id}", "PUT /alarm/alarms", "PUT " + api.AsidePath, "PUT " + api.SweepPath,
	"POST " + api.CancelOperationsPath, "PUT /cancelFirmwareUpdate", "PUT /credentials/{endpointId...}", "POST /rotate",
	"PUT /suspension", "POST /invalidate", "POST /release", "POST /move", "PUT /messages", "POST " + platform.CommandsPath,
	"POST " + platform.IdentitySearchPath, "POST /try", "POST /dead", "POST /trial", "POST /plain-bootstrap",
	"POST deviceChanges/suspend", "POST deviceChanges/resume", "POST /stop-keeping", "POST /unassign", "POST /erase", "POST deviceChanges/remove",
	"POST /retire", "POST /secondFactor", "POST /secondFactor/confirm", "POST /secondFactor/remove", "PUT /loginPolicy",
	"POST /waking/test",
}

// A new route is refused to a full tenant, unless somebody decides that it stores nothing.
func TestRoutesOfAFullTenant(t *testing.T) {
	w, fill := inhabited(t, whenFull)
	refused := 0
	for _, route := range admin.Routes(allFeatures()) {
		method, pattern := route.Method, route.Pattern
		if method != "POST" && method != "PUT" || strings.HasPrefix(pattern, "/cluster/") {
			continue
		}
		isOpen := slices.ContainsFunc(openWhenFull, func(o string) bool {
			m, end, _ := strings.Cut(o, " ")
			return m == method && strings.HasSuffix(pattern, end)
		})
		r := w.do(method, address(pattern, fill), `{"more":"text"}`)
		if isRefused := r.status == 429 && strings.Contains(r.body, noRoom); isRefused == isOpen {
			t.Errorf("%s %s: %d %s", method, pattern, r.status, r.body)
		} else if isRefused {
			refused++
		}
	}
	if refused < 30 {
		t.Errorf("only %d routes were refused", refused)
	}
}

func TestChangesOfAFullTenant(t *testing.T) {
	w, fill := inhabited(t, whenFull)
	at := func(pattern string) string { return address(pattern, fill) }
	alarm, operation, event := at("/alarm/alarms/{id}"), at("/devicecontrol/operations/{id}"), at("/event/events/{id}")
	keys, rule := at(platform.CredentialsPath+"/{endpointId...}"), at(platform.RetentionPath+"/{id}")
	key, longRule := strings.Repeat("7c", 15)+"01", `{"maximumAge":9,"type":"`+strings.Repeat("x", 2000)+`"}`
	shownAlarm := w.want(200, "GET", alarm, "").body
	for _, c := range []struct {
		status             int
		method, path, body string
	}{
		{200, "PUT", alarm, strings.Replace(shownAlarm, `"ACTIVE"`, `"ACKNOWLEDGED"`, 1)},
		{429, "PUT", alarm, `{"status":"CLEARED","text":"longer"}`},
		{200, "PUT", alarm, `{"status":"CLEARED"}`},
		{429, "PUT", operation, `{"status":"FAILED","failureReason":"` + strings.Repeat("x", 2000) + `"}`},
		{200, "PUT", operation, `{"status":"FAILED","failureReason":"not needed"}`},
		{200, "PUT", event, `{ "text": "y", "gone": null }`},
		{200, "PUT", event, `{"text":"\u0079"}`},
		{429, "PUT", event, `{"text":"yy","self":null}`},
		{429, "PUT", event, `{"status":"new"}`},
		{200, "PUT", at("/user/{tenant}/users/{id}"), `{"enabled":false}`},
		{200, "POST", platform.RegistrationsPath + "?dryRun=true", `{"endpointId":"new","securityMode":"NO_SEC"}`},
		{400, "POST", platform.ObjectsPath + "?dryRun=true", `{"name":"this route has no dry run"}`},
		{200, "PUT", keys, `{"lwm2mPskId":"replaced","lwm2mPskKey":"` + key + `"}`},
		{429, "PUT", platform.CredentialsAddress("new"), `{"lwm2mPskId":"new","lwm2mPskKey":"` + key + `"}`},
		{201, "POST", platform.RetentionPath, `{"maximumAge":9,"type":"short"}`},
		{429, "POST", platform.RetentionPath, longRule},
		{429, "PUT", rule, longRule},
		{200, "PUT", rule, `{"maximumAge":1}`},
		{204, "DELETE", event, ""},
	} {
		w.want(c.status, c.method, c.path, c.body)
	}
	w.want(201, "POST", platform.EventsPath, `{"source":{"id":"`+fill["id"]+`"},"time":"2026-01-01T00:00:00Z","type":"t","text":"x"}`, "X-Cumulocity-Processing-Mode: TRANSIENT")
}
