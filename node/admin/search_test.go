package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/backend/backendtest"
)

// Showing values needs data:read, and so does an order by them, which would tell of them too.
func TestValuesNeedDataRead(t *testing.T) {
	allowing := func(may access.Permissions) *world {
		return newWorld(t, func(o *admin.Options) { o.Access = backendtest.Someone{Of: "management", May: may} })
	}
	with, without := allowing(access.InventoryRead|access.DataRead), allowing(access.AllPermissions&^access.DataRead)
	without.want(http.StatusOK, "GET", platform.DevicesPath+"?q=sort:name", "")
	for _, query := range []string{"?values=/3/0/7", "?q=sort:/3303/0/5700", "?q=sort:-/3/0/7/1"} {
		with.want(http.StatusOK, "GET", platform.DevicesPath+query, "")
		if r := without.want(http.StatusForbidden, "GET", platform.DevicesPath+query, ""); !strings.Contains(r.body, "data:read") {
			t.Errorf("%s: %s", query, r.body)
		}
	}
}
