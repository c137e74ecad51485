package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/traffic"
)

// noTraffic is the ranking of a tenant without devices.
type noTraffic struct{}

func (noTraffic) RankTraffic(context.Context, search.Search, traffic.Query) (traffic.Ranking, error) {
	return traffic.Ranking{Month: "2027-01", Devices: []traffic.Device{}}, nil
}

var noTrafficRoutes = admin.TrafficRoutes(func(string) traffic.Source { return noTraffic{} })

func init() {
	features["TrafficRoutes"] = feature{
		declared: noTrafficRoutes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return noTrafficRoutes },
		populate: func(*world, string) map[string]string { return nil },
	}
}

func TestTrafficQueries(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Routes = []admin.RouteSet{noTrafficRoutes} })
	for query, status := range map[string]int{
		"": 200, "q=*": 200, "by=registers&month=last&q=type:water": 200, "by=id&after=7": 200,
		"by=cost": 400, "month=2027-01": 400, "after=7": 400, "pageSize=2001": 400, "q=stat:late": 422,
	} {
		w.want(status, "GET", platform.TrafficPath+"?"+query, "")
	}
}
