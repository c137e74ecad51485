package admin

import (
	"context"
	"net/http"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Eraser erases the data of devices. Package node/service/erasure implements and documents the methods.
type Eraser interface {
	List(ctx context.Context, after string) (api.ErasureList, error)
}

// ErasureRoutes returns the API routes that erase the data of devices. Its argument looks up the service of a tenant.
func ErasureRoutes(of func(tenant string) Eraser) RouteSet {
	return RouteSet{func(s *site) []route { return erasureRoutes{s, of}.routes() }}
}

type erasureRoutes struct {
	*site
	of func(tenant string) Eraser
}

func (x erasureRoutes) routes() []route {
	return inArea("cluster", []route{
		{id: "listErasures", method: "GET", path: api.ErasuresPath, scope: denied, serve: need(access.Backup, x.list),
			summary: "List up to which time the data of devices has been erased, in all tenants", answer: erasureListSchema,
			parameters: []parameter{{name: "after", schema: tree{"type": "string"}, description: "The field after of the previous page."}}},
	})
}

var erasureListSchema = schemaOf[api.ErasureList]("ErasureList", notes{
	"erasures.until":         "The data before this time is erased. The field is absent for a device that has only moved.",
	"erasures.formerTenants": "The tenants out of which the device has moved. The erasure also applies to what they have archived.",
	"after":                  "The query parameter that selects the next page. It is absent on the last page.",
})

func (x erasureRoutes) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	list, err := x.of(callerOf(r).Tenant).List(r.Context(), r.URL.Query().Get("after"))
	return jsonAnswer("", list, err)
}
