package admin_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/service/telemetry/telemetrytest"
)

func init() {
	features["FleetSeriesRoutes"] = feature{
		declared: admin.FleetSeriesRoutes(nil),
		serve:    func(t *testing.T, _ *system.Group) admin.RouteSet { return thermometerRoutes(t, thermometers{}) },
		populate: func(*world, string) map[string]string { return nil },
	}
}

// thermometers are the devices 1 and 2, whatever the filter.
type thermometers struct{ gaps api.Gaps }

func (thermometers) Maintained(string, ids.Object) (bool, error) { return false, nil }

func (thermometers) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (thermometers) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) {
	return false, nil
}

func (thermometers) Source(string, ids.Object) (name string, device, found bool, err error) {
	return "", false, true, nil
}

func (th thermometers) Find(context.Context, search.Search, api.Page) (api.Found, error) {
	return api.Found{Devices: []api.FoundDevice{{ID: "1", Name: "=cellar"}, {ID: "2", Name: "attic"}}, Gaps: th.gaps}, nil
}

// measuredDay is midnight UTC of the day on which the thermometers measured, at noon.
var measuredDay = time.Now().UTC().AddDate(0, 0, -2).Truncate(24 * time.Hour)

func thermometerRoutes(t *testing.T, th thermometers) admin.RouteSet {
	n := telemetrytest.New(th, nil)
	for i, unit := range []string{"Cel", "Far"} {
		_, err := n.CreateMeasurements(t.Context(), []platform.Measurement{{
			Source: ids.Object(i + 1), Time: measuredDay.Add(12 * time.Hour), Type: "t",
			Series: []series.Series{{Fragment: "t", Name: "T", Unit: unit}}, Values: []series.Number{series.Int(-1<<53 - 1)},
		}})
		if err != nil {
			t.Fatal(err)
		}
	}
	return admin.FleetSeriesRoutes(func(string) *fleetseries.Service {
		return &fleetseries.Service{Finder: th, Reader: n, Shards: n.Env.Shards}
	})
}

// withChartParameters adds those of the needed parameters that a query lacks.
func withChartParameters(query string) string {
	for _, needed := range []string{"series=t.T", "dateFrom=" + measuredDay.Format(time.DateOnly), "dateTo=" + measuredDay.AddDate(0, 0, 1).Format(time.DateOnly)} {
		if name, _, _ := strings.Cut(needed, "="); !strings.Contains("&"+query, "&"+name+"=") {
			query += "&" + needed
		}
	}
	return query
}

func TestChartOfDevices(t *testing.T) {
	serve := func(th thermometers) *world {
		return newWorld(t, func(o *admin.Options) { o.Routes = append(o.Routes, thermometerRoutes(t, th)) })
	}
	w, address := serve(thermometers{}), func(query string) string { return fleetseries.ChartPath + "?" + withChartParameters(query) }
	day, next := measuredDay.Format(time.DateOnly), measuredDay.AddDate(0, 0, 1).Format(time.DateOnly)
	bucket := day + "T00:00:00.000+05:45," + next + "T00:00:00.000+05:45"
	const figures = ",t.T,Cel,-9007199254740993,-9007199254740992,-9007199254740993,1,1,0\n"
	want := "kind,time,until,source,device_name,fragment.series,unit,min,mean,max,values,sensors,held\n" +
		"all," + bucket + ",," + figures + "sensor," + bucket + ",1,'=cellar" + figures + "left out,,,,,t.T,Far,,,,,1,\n"
	got := w.want(200, "GET", address("aggregationInterval=1d&timeZone=Asia/Kathmandu"), "", "Accept: text/csv").body
	if strings.ReplaceAll(got, "\r", "") != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	for query, status := range map[string]int{
		"q=batery:<10": 400, "series=T": 400, "hold=perhaps": 400, "dateTo=2001-01-01": 400, "source=1": 400, "aggregationInterval=1m": 422,
	} {
		w.want(status, "GET", address(query), "")
	}

	partial := serve(thermometers{api.Gaps{Missing: []api.MissingShards{{Shards: []int{3}, Reason: "No leader."}}}})
	if got := partial.want(200, "GET", address(""), "").body; !strings.Contains(got, `"missing":[{"shards":[3]`) {
		t.Errorf("the answer does not name the shard: %s", got)
	}
	partial.want(503, "GET", address("format=csv"), "")
}
