package admin_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/consumption"
	"dormouse/node/service/telemetry/fleetseries"
)

func init() {
	features["ConsumptionRoutes"] = feature{
		declared: admin.ConsumptionRoutes(nil),
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return (&meters{count: 2}).routes() },
		populate: func(*world, string) map[string]string { return nil },
	}
}

// meters plays the search and the shards' leaders for the devices 1 to count. All of them are in the group 9, and only
// device 1 has readings.
type meters struct {
	count    int
	failFrom int64 // reading fails once this many devices have been read; 0 means never
	read     atomic.Int64
}

func (m *meters) routes() admin.RouteSet {
	service := &consumption.Service{
		Finder: m, Reader: m, Shards: 1, Exports: new(consumption.Exports),
		Pacer: &owner.Pacer{Pressure: func() owner.Pressure { return owner.PressureCalm }},
	}
	return admin.ConsumptionRoutes(func(string) *consumption.Service { return service })
}

func (m *meters) Find(context.Context, search.Search, api.Page) (found api.Found, err error) {
	for i := range m.count {
		found.Devices = append(found.Devices, api.FoundDevice{ID: strconv.Itoa(i + 1), Name: "meter"})
	}
	found.Count.Total = int64(m.count)
	return found, nil
}

func (m *meters) FindInShard(ctx context.Context, _ ids.Shard, s search.Search, p api.Page) (api.Found, error) {
	return m.Find(ctx, s, p)
}

func (*meters) GroupsWithParents(context.Context) (consumption.Groups, error) {
	return consumption.Groups{9: {Name: "North"}}, nil
}

func (m *meters) ReadConsumption(_ context.Context, r consumption.Request) (part consumption.Part, err error) {
	if read := m.read.Add(int64(len(r.IDs))); m.failFrom > 0 && read >= m.failFrom {
		return part, api.ErrBusy
	}
	for _, id := range r.IDs {
		var meter metering.Meter
		meter.Begin(&r.Plan)
		periods := meter.Results()
		if id == 1 {
			periods[0] = metering.Result{Readings: 1, Flags: metering.Gap}
		}
		part.Devices = append(part.Devices, consumption.DeviceResults{Periods: periods, Groups: []ids.Object{9}})
	}
	return part, nil
}

func (*meters) SampleSeries(context.Context, fleetseries.Devices) (consumption.SamplePart, error) {
	sample := consumption.SeriesSample{Series: "W.use", Unit: "l", Devices: 1, Guesses: []consumption.Guess{{Interval: time.Hour}}}
	return consumption.SamplePart{Series: []consumption.SeriesSample{sample}}, nil
}

// withConsumptionParameters adds those of the required parameters that a query lacks.
func withConsumptionParameters(query string) string {
	for _, needed := range []string{"series=W.use", "unit=l", "kind=total", "dateFrom=2026-10", "dateTo=2026-11"} {
		if name, _, _ := strings.Cut(needed, "="); !strings.Contains("&"+query, "&"+name+"=") {
			query += "&" + needed
		}
	}
	return query
}

func serveMeters(t *testing.T, m *meters) *world {
	return newWorld(t, func(o *admin.Options) { o.Routes = append(o.Routes, m.routes()) })
}

func TestConsumptionRoutes(t *testing.T) {
	w := serveMeters(t, &meters{count: 2})
	for query, status := range map[string]int{
		"by=group": 200, "kind=interval&interval=1h": 200, "kind=sum": 400, "unit=l&unit=m3": 400, "type=t": 400,
		"dateTo=2026-10-31": 422, "by=group&parent=8": 404,
	} {
		w.want(status, "GET", consumption.Path+"?"+withConsumptionParameters(query), "")
		w.want(status, "GET", consumption.ExportPath+"?"+withConsumptionParameters(query), "")
	}
	file := w.want(200, "GET", consumption.ExportPath+"?"+withConsumptionParameters("by=group"), "")
	const want = "\ufeffid,name,period,value,unit,unallocated,devices,complete,incomplete,missing\r\n" +
		"9,North,2026-10,0,l,0,2,0,1,1\r\n,(total),2026-10,0,l,0,2,0,1,1\r\n"
	if file.body != want || file.header.Get("Content-Disposition") != "attachment; filename=consumption-2026-10.csv" {
		t.Errorf("%q, %v", file.body, file.header)
	}
	if file := w.want(200, "GET", consumption.ExportPath+"?"+withConsumptionParameters("format=xlsx"), ""); !strings.HasPrefix(file.body, "PK") {
		t.Errorf("the workbook is %q", file.body)
	}
}

func TestFailedConsumptionExportAbortsTheResponse(t *testing.T) {
	address := consumption.ExportPath + "?" + withConsumptionParameters("")
	serveMeters(t, &meters{count: 5000, failFrom: 1}).want(503, "GET", address, "")

	w := serveMeters(t, &meters{count: 5000, failFrom: 5000})
	request, err := http.NewRequest("GET", w.url+address, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", w.login)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != 200 || !errors.Is(err, io.ErrUnexpectedEOF) || !strings.HasSuffix(string(body), consumption.IncompleteMark) {
		t.Errorf("status %d, %d bytes, %v", response.StatusCode, len(body), err)
	}
}
