package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/geo"
)

// emptyMap is the map of a tenant without devices.
type emptyMap struct{}

func (emptyMap) Map(_ context.Context, _ search.Search, v geo.View, _ api.Page) (geo.Map, error) {
	return geo.NewGrid().Map(v), nil
}

var emptyMapRoutes = admin.MapRoutes(func(string) geo.Source { return emptyMap{} })

func init() {
	features["MapRoutes"] = feature{
		declared: emptyMapRoutes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return emptyMapRoutes },
		populate: func(*world, string) map[string]string { return nil },
	}
}

func TestMapRefusesWhatItCannotRead(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Routes = []admin.RouteSet{emptyMapRoutes} })
	for query, cause := range map[string]string{
		"q=stat:late": "state", "bbox=1,2,3": "west,south,east,north", "bbox=1,4,3,2": "south must not be greater", "bbox=0,0,190,1": "-180 to 180",
		"zoom=20": "0 to 19", "zoom=1.5": "0 to 19", "pageSize=501": "0 to 500", "BBox=1,2,3,4": "the correct spelling is bbox", "type=meter": "does not support the query parameter",
	} {
		if r := w.want(400, "GET", geo.MapPath+"?"+query, ""); !strings.Contains(r.body, cause) {
			t.Errorf("%s: %s", query, r.body)
		}
	}
	if r := w.want(200, "GET", geo.MapPath+"?bbox=179,0,-179,1&zoom=7", ""); !strings.Contains(r.body, `"zoom":7`) {
		t.Error(r.body)
	}
}
