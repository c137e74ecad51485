package admin_test

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/bulkops/bulkopstest"
	"dormouse/node/system"
)

func init() {
	features["BulkOperationRoutes"] = feature{
		declared: admin.BulkOperationRoutes(nil),
		serve: func(t *testing.T, _ *system.Group) admin.RouteSet {
			return admin.BulkOperationRoutes(bulkopstest.New(t).Serve())
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, platform.BulkOperationsPath) {
				w.want(201, "POST", platform.BulkOperationsPath, `{"filter":"*","startDate":"2100-01-01","operationPrototype":{"c8y_Restart":{}}}`)
			}
			return map[string]string{"bulk": "1"}
		},
	}
}
