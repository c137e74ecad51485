package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/campaigns/campaignstest"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/geo"
)

// Showing values needs data:read, and so does an order by them, which would tell of them too.
func TestValuesNeedDataRead(t *testing.T) {
	allowing := func(may access.Permissions) *world {
		return newWorld(t, func(o *admin.Options) { o.Access = accesstest.Someone{Of: "management", May: may} })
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

func TestWordsForValuesNeedDataRead(t *testing.T) {
	const query, word = "?q=-/3/0/9:20", `"/3/0/9<20"`
	const firmware = `{"firmware":{"name":"meter","version":"2"},`
	for _, may := range []access.Permissions{access.AllPermissions, access.AllPermissions &^ access.DataRead} {
		w := newWorld(t, func(o *admin.Options) {
			o.Access = accesstest.Someone{Of: "management", May: may}
			o.Routes = []admin.RouteSet{emptyMapRoutes, newCampaignStub().routes(), admin.BulkOperationRoutes(campaignstest.New(t).Serve())}
		})
		for _, c := range [][3]string{
			{"GET", platform.DevicesPath + query},
			{"GET", platform.DevicesPath + "/count" + query},
			{"GET", geo.MapPath + query},
			{"POST", api.CancelOperationsPath, `{"q":` + word + `}`},
			{"POST", platform.BulkOperationsPath, `{"filter":` + word + `,"creationRamp":1,"operationPrototype":{"c8y_Restart":{}}}`},
			{"POST", rollout.Path, firmware + `"targets":{"filter":` + word + `}}`},
			{"POST", rollout.Path + "/preview", firmware + `"targets":{"filter":"*"},"requires":` + word + `}`},
			{"PUT", firstCampaign, `{"waves":[{"filter":` + word + `},{"percent":100}]}`},
			{"POST", firstCampaign + "/exclude", `{"filter":` + word + `}`},
		} {
			r := w.do(c[0], c[1], c[2])
			if refused := r.status == http.StatusForbidden && strings.Contains(r.body, "data:read"); refused == may.Has(access.DataRead) {
				t.Errorf("%s, with data:read %v: %d %s", c, may.Has(access.DataRead), r.status, r.body)
			}
		}
	}
}
