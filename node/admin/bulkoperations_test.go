package admin_test

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/core/system"
	"dormouse/node/service/campaigns/campaignstest"
)

func init() {
	features["BulkOperationRoutes"] = feature{
		declared: admin.BulkOperationRoutes(nil),
		serve: func(t *testing.T, _ *system.Group) admin.RouteSet {
			return admin.BulkOperationRoutes(campaignstest.New(t).Serve())
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, platform.BulkOperationsPath) {
				w.want(201, "POST", platform.BulkOperationsPath, `{"filter":"*","startDate":"2100-01-01","operationPrototype":{"c8y_Restart":{}}}`)
			}
			return map[string]string{"bulk": "1"}
		},
	}
}

func TestUserWhoMayNotSearchMustConfirmTurningADoubtfulReadIntoAChange(t *testing.T) {
	routes := admin.BulkOperationRoutes(campaignstest.New(t).Serve())
	userWith := func(may access.Permissions) *world {
		return newWorld(t, func(o *admin.Options) {
			o.Access = accesstest.Someone{Of: "acme", May: may}
			o.Routes = []admin.RouteSet{routes}
		})
	}
	const read = `"operationPrototype":{"c8y_Command":{"text":"read /3/0"}}`
	const restart = `"operationPrototype":{"c8y_Restart":{}}`
	const first = platform.BulkOperationsPath + "/1"
	userWith(access.AllPermissions).want(201, "POST", platform.BulkOperationsPath, `{"filter":"-hw:M20O","startDate":"2100-01-01",`+read+`}`)

	w := userWith(access.AllPermissions &^ access.InventoryRead)
	w.want(200, "PUT", first, `{`+read+`}`)
	rejected := w.want(409, "PUT", first, `{`+restart+`}`)
	if !strings.Contains(rejected.body, `"code":"unmatched-exclusion"`) || !strings.Contains(rejected.body, "may exclude no device") {
		t.Errorf("the rejection must name the code, and reveal nothing about devices: %s", rejected.body)
	}
	w.want(200, "PUT", first, `{`+restart+`}`, "Dormouse-Confirm: unmatched-exclusion")
}
