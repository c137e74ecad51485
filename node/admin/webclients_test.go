package admin_test

import (
	"strings"
	"testing"

	"dormouse/node/admin"
)

// A web client reads the login options without a login, and the other options with one.
func TestStartOfWebClients(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Access = nil })
	if r := w.want(200, "GET", "/tenant/loginOptions?tenantId=acme", ""); !strings.Contains(r.body, `"type":"BASIC"`) {
		t.Error(r.body)
	}
	w.want(401, "GET", "/tenant/system/options", "")
	w = newWorld(t, func(o *admin.Options) { o.Version = "1.2.3" })
	for path, want := range map[string]string{
		"/tenant/system/options/system/version":                                      `"value":"1.2.3"`,
		"/application/applicationsByUser/ann?dropOverwrittenApps=true&noPaging=true": `"applications":[]`,
	} {
		if r := w.want(200, "GET", path, ""); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s", path, r.body)
		}
	}
	w.want(403, "GET", "/application/currentApplication", "")
	w.want(404, "GET", "/tenant/system/options/messaging/provider", "")
}
