package admin_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/fleet/fleettest"
)

var wildcard = regexp.MustCompile(`\{[^}]*\}`)

// TestEveryMethodIsGuarded: strangers get nothing but what says nothing, and a role
// nothing that its permissions do not have.
func TestEveryMethodIsGuarded(t *testing.T) {
	suite.Integration(t)
	node := fleettest.New(t)
	options := func(a api.Access) admin.Options {
		return admin.Options{Access: a, Backend: node.Backend, Cluster: struct{ api.Cluster }{}, Metrics: http.NotFoundHandler(), Routes: declaredRoutes()}
	}
	routes := admin.Routes(options(nil))
	if len(routes) < 50 {
		t.Fatalf("%d methods", len(routes))
	}
	open := ""
	for _, r := range routes {
		path := wildcard.ReplaceAllString(r.Pattern, "1")
		ask := func(o admin.Options) int {
			request := httptest.NewRequest(r.Method, "http://localhost"+path, nil)
			w := httptest.NewRecorder()
			admin.NewHandler(o).ServeHTTP(w, request)
			return w.Code
		}
		if r.Open {
			open += r.Pattern + " "
			continue
		}
		if got := ask(options(nil)); got != http.StatusUnauthorized {
			t.Errorf("%s %s: a stranger is answered %d", r.Method, r.Pattern, got)
		}
		for place := range len(access.AllPermissions.Names()) {
			lacks := access.Permissions(1) << place
			if r.Needs&lacks == 0 {
				continue
			}
			if got := ask(options(accesstest.Someone{Of: "acme", May: access.AllPermissions &^ lacks})); got != http.StatusForbidden {
				t.Errorf("%s %s without %s: %d", r.Method, r.Pattern, lacks, got)
			}
		}
		if r.Needs == 0 && !strings.Contains("/measurement /alarm /platform /service/lwm2m-agent/openapi.json /inventory /identity /devicecontrol /event /user /audit /user/currentUser /user/currentUser/password /user/currentUser/secondFactor/confirm /user/currentUser/secondFactor/remove /tenant/currentTenant /user/{tenant}/users/{id}/password /service/lwm2m-agent/tokens /service/lwm2m-agent/tokens/{id} /tenant/options /tenant/system/options /tenant/system/options/{category}/{key} /application/applicationsByUser/{user} /application/currentApplication /user/logout /service/lwm2m-agent/preferences/views/{view} /service/lwm2m-agent/stream /notification/realtime/{messageType...} /notification/operations/{messageType...} /cep/realtime/{messageType...}", r.Pattern) {
			t.Errorf("%s %s: whoever is logged in may ask for that", r.Method, r.Pattern)
		}
	}
	if open != "/ /cep/realtime /livez /notification/operations /notification/realtime /notification2/consumer /notification2/consumer/{empty...} /readyz /servez /tenant/loginOptions /tenant/oauth /version " {
		t.Errorf("open to strangers: %s", open)
	}
}

// TestChallenge: browsers show a window for Basic, and none for a client that has its own.
func TestChallenge(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Access = nil })
	for header, want := range map[string]string{"Accept: */*": "Basic realm=", "UseXBasic: true": "XBasic realm="} {
		if got := w.want(401, "GET", "/inventory/managedObjects", "", header).header.Get("WWW-Authenticate"); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", header, got)
		}
	}
}
