package consumptiontest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
	"dormouse/node/service/telemetry"
)

// longDay selects the half-hour readings of the day on which the clocks in Berlin go back.
const longDay = "kind=interval&interval=30m&period=day&dateFrom=2026-10-25&dateTo=2026-10-26&timeZone=Europe/Berlin"

// addMeters adds n1, which reports 10 litres at the end of each half hour of longDay, n2, which lacks two of these
// readings, and g, which has none.
func (f *fixture) addMeters() (n1, n2, g ids.Object) {
	n2, n1 = f.addDevice("n2", map[string]string{"street": "=Quay, 1"}), f.addDevice("n1", map[string]string{"customer": "004711"})
	g = f.addDevice("g", nil)
	var readings []reading
	for i := range 52 { // the first and the last reading belong to the adjacent days
		readings = append(readings, reading{time.Date(2026, 10, 24, 22, 30*i, 0, 0, time.UTC), 10_000, "l"})
	}
	f.store(n1, readings...)
	f.store(n2, append(readings[:20], readings[22:]...)...)
	return n1, n2, g
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestHalfHoursOfTheLongestDay(t *testing.T) {
	f := newFixture(t)
	n1, n2, g := f.addMeters()
	want := fmt.Sprintf(`{"series":"W.use","unit":"l","timeZone":"Europe/Berlin","rows":[`+
		`{"id":"%s","name":"g","period":"2026-10-25","value":null,"unallocated":0,"readings":0,"expected":50,"flags":["missing"]},`+
		`{"id":"%s","name":"n1","period":"2026-10-25","value":500,"unallocated":0,"readings":50,"expected":50,"flags":[]},`+
		`{"id":"%s","name":"n2","period":"2026-10-25","value":480,"unallocated":0,"readings":48,"expected":50,"flags":["gap"]}],`+
		`"totals":[{"period":"2026-10-25","value":980,"unallocated":0,"devices":3,"complete":1,"incomplete":1,"missing":1}]}`,
		g, n1, n2)
	if got := asJSON(t, f.byDevice(longDay)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}

	twoDays := strings.Replace(longDay, "10-26", "10-27", 1) + "&sumPeriods=true&source=" + n1.String()
	result := f.byDevice(twoDays)
	if len(result.Rows) != 1 || len(result.Totals) != 2 || describeRow(result.Rows[0]) != "2026-10-25/2026-10-26 510+0 51/98 [gap]" {
		t.Errorf("the sum of two days is %s", asJSON(t, result))
	}

	noon := time.Date(2026, 10, 25, 11, 0, 0, 1e6, time.UTC)
	f.node.Rules = []telemetry.Rule{{Data: telemetry.Measurements, Source: n1, Since: noon.UnixMilli()}}
	if got := describeRow(f.byDevice(longDay).Rows[1]); got != "2026-10-25 240+0 24/50 [gap]" {
		t.Errorf("after the morning's readings have expired: %s", got)
	}
}

// interceptor lets a test change or reject the responses of the shards' leaders.
type interceptor struct {
	consumption.Reader
	after func(r *consumption.Request, part *consumption.Part) error
}

func (i interceptor) ReadConsumption(ctx context.Context, r consumption.Request) (consumption.Part, error) {
	part, err := i.Reader.ReadConsumption(ctx, r)
	return part, errors.Join(err, i.after(&r, &part))
}

func TestGroupsCountEachDeviceOnce(t *testing.T) {
	const north, harbour, quay, south, empty, hidden = 1, 2, 3, 4, 5, 6
	f := newFixture(t)
	n1, n2, g := f.addMeters()
	f.groups = consumption.Groups{
		north: {Name: "North", Parents: []ids.Object{hidden}}, harbour: {Name: "Harbour", Parents: []ids.Object{north}},
		quay: {Name: "Quay", Parents: []ids.Object{north, harbour}}, south: {Name: "South"}, empty: {Name: "Empty"},
	}
	memberOf := map[ids.Object][]ids.Object{n1: {north, hidden}, n2: {harbour, quay, south}, g: {north}}
	f.Reader = interceptor{f.node, func(r *consumption.Request, part *consumption.Part) error {
		for i, id := range r.IDs {
			part.Devices[i].Groups = memberOf[id]
		}
		return nil
	}}
	for parent, want := range map[string]string{
		"":  "Empty <nil> 0/0/0, North 980 1/1/1, South 480 0/1/0, total 980",
		"1": "Harbour 480 0/1/0, Quay 480 0/1/0, total 980",
	} {
		result, err := f.ByGroup(t.Context(), f.query(longDay+"&by=group&parent="+parent))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, r := range result.Rows {
			got += fmt.Sprintf("%s %v %d/%d/%d, ", r.Name, r.Value, r.Complete, r.Incomplete, r.Missing)
		}
		if got += "total " + result.Totals[0].Value.String(); got != want {
			t.Errorf("below %q: %s, want %s", parent, got, want)
		}
	}

	// A file has no field for the totals, so it ends with further rows.
	const total = ",(total),2026-10-25,980,l,0,3,1,1,1\r\n"
	wantEnd := func(parameters, want string) {
		t.Helper()
		var file strings.Builder
		err := f.Export(t.Context(), &file, f.query(longDay+"&by=group"+parameters), consumption.CSV)
		if err != nil || !strings.HasSuffix(file.String(), want) {
			t.Errorf("%v\n%s\ndoes not end with\n%s", err, &file, want)
		}
	}
	wantEnd("", ",South,2026-10-25,480,l,0,1,0,1,0\r\n"+total)
	wantEnd("&withTotals=false", ",South,2026-10-25,480,l,0,1,0,1,0\r\n")
	wantEnd("&parent=1", "\r\n,(directly in North),2026-10-25,500,l,0,2,1,0,1\r\n"+total)
	var mailed strings.Builder
	const report = "series=W.use&unit=l&kind=interval&interval=30m&by=group"
	day := f.query(longDay)
	_, err := f.WriteReport(t.Context(), &mailed, report, search.Selection{Text: "type:meter"}.Search(), day.From, day.To, day.From.Location(), "csv", false)
	if err != nil || strings.Contains(mailed.String(), "Empty") || !strings.Contains(mailed.String(), "North") {
		t.Errorf("a mailed report for some devices must name only their groups: %v\n%s", err, &mailed)
	}
	delete(memberOf, g)
	wantEnd("&sumPeriods=true", "\r\n,(in no group),2026-10-25,,l,0,1,0,0,1\r\n"+total)
}

// wantRefusal checks the HTTP status of an error, and a part of its message.
func wantRefusal(t *testing.T, what string, err error, status int, message string) {
	t.Helper()
	if verdict, sentence := api.Judge(err); err == nil || verdict.Status != status || !strings.Contains(sentence, message) {
		t.Errorf("%s: %d %q (%v), want %d with %q", what, verdict.Status, sentence, err, status, message)
	}
}

func TestQueriesThatAreRejected(t *testing.T) {
	const valid = "&series=W.use&unit=l&kind=total&dateFrom=2026-10&dateTo=2026-11-01T00:00:00Z"
	if _, err := parse(valid); err != nil {
		t.Fatal(err)
	}
	for status, cases := range map[int]map[string]string{
		http.StatusBadRequest: {
			"series=": "series is required", "series=use": "fragment.series", "unit=": "unit is required",
			"kind=": "kind is required", "kind=sum": "interval or total", "kind=interval": "interval=30m",
			"kind=interval&interval=7m": "divide an hour", "kind=interval&interval=0s": "divide an hour",
			"kind=interval&interval=1h&rollover=9": "only to kind=total", "interval=1h": "only to kind=interval",
			"tolerance=36d": "at most 35d", "tolerance=-1h": "at most 35d", "rollover=0": "positive", "rollover=1,5": "positive",
			"period=week": "day or month", "by=type": "device or group", "parent=1": "only to by=group",
			"by=group&parent=North": "ID of a group", "source=n1": "ID of a device", "q=batery:1": "filter is not valid",
			"timeZone=Berlin": "not a valid time zone", "dateFrom=1.10.2026": "such as 2026-10-01", "dateTo=": "dateTo is required",
		},
		http.StatusUnprocessableEntity: {
			"dateTo=2026-10-31":      "dateTo is not the start of a month in the time zone UTC. Use 2026-10-01 or 2026-11-01",
			"timeZone=Europe/Berlin": "dateTo is not the start of a month", "dateTo=2026-10-01": "range is empty",
			"period=day&dateFrom=2026-10-01T06:00": "dateFrom is not the start of a day",
			"period=day&dateFrom=2020-01-01":       "more than 1100 days", "dateFrom=1900-01": "1970",
		},
	} {
		for change, message := range cases {
			_, err := parse(change + valid) // the first value of a parameter counts
			wantRefusal(t, change, err, status, message)
		}
	}
}

func TestQueriesThatCannotBeAnswered(t *testing.T) {
	addDevices := func(count int) func(*fixture) {
		return func(f *fixture) {
			for range count {
				f.addDevice("meter", nil)
			}
		}
	}
	respond := func(after func(*consumption.Request, *consumption.Part) error) func(*fixture) {
		return func(f *fixture) { f.Reader = interceptor{f.node, after} }
	}
	for _, c := range []struct {
		change  func(*fixture)
		query   string
		status  int
		message string
	}{
		{addDevices(consumption.MaxDevices), "", 422, "matches 10001 devices"},
		{addDevices(4000), "dateFrom=2026-10-01&", 422, "4001 devices and 25 days make 100025 rows"},
		{addDevices(0), "source=77&", 404, "no device with ID 77"},
		{addDevices(0), "by=group&parent=77&", 404, "no group with ID 77"},
		{respond(func(*consumption.Request, *consumption.Part) error { return api.ErrUnknown }), "", 503, "temporarily"},
		{respond(func(r *consumption.Request, p *consumption.Part) error { p.Read = r.MaxRead + 1; return nil }), "", 422, "10 million"},
		{respond(func(_ *consumption.Request, p *consumption.Part) error { p.Devices = nil; return nil }), "", 500, "internal"},
	} {
		f := newFixture(t)
		f.addDevice("n1", nil)
		c.change(f)
		q := f.query(c.query + longDay)
		_, err := f.ByDevice(t.Context(), q)
		if q.ByGroup {
			_, err = f.ByGroup(t.Context(), q)
		}
		wantRefusal(t, c.message, err, c.status, c.message)
	}
}

func TestLeaderStopsAtTheLimitOfMeasurements(t *testing.T) {
	f := newFixture(t)
	n1, _, _ := f.addMeters()
	var request consumption.Request
	f.Reader = interceptor{f.node, func(r *consumption.Request, _ *consumption.Part) error { request = *r; return nil }}
	f.byDevice(longDay + "&source=" + n1.String())
	request.MaxRead = 20
	if part, err := f.node.ReadConsumption(t.Context(), request); err != nil || part.Read != 21 || len(part.Devices) != 0 {
		t.Errorf("%+v, %v", part, err)
	}
}

func TestProposals(t *testing.T) {
	f := newFixture(t)
	f.addMeters()
	register := f.addDevice("register", nil)
	for i := range int64(5) {
		f.store(register, reading{time.Date(2026, 10, 1+int(i), 0, 0, 0, 0, time.UTC), 7000 + 100*i, "m3"})
	}
	irregular := f.addDevice("irregular", nil) // falls often, but cannot have interval readings
	for i, total := range []int64{100, 130, 5, 25} {
		f.store(irregular, reading{time.Date(2026, 10, 1+9*i, 0, 0, 0, 0, time.UTC), total, "gal"})
	}
	addDaily := func(unit string, values ...int64) {
		device := f.addDevice("daily", nil)
		for i, value := range values {
			f.store(device, reading{time.Date(2026, 10, 1+i, 0, 0, 0, 0, time.UTC), value, unit})
		}
	}
	for _, unit := range []string{"Wh", "kWh"} {
		addDaily(unit, 5, 2, 7, 0, 3, 1)
	}
	addDaily("Wh", 4, 4, 4)
	addDaily("kWh", 4, 5, 6)
	got, err := f.Propose(t.Context(), consumption.Devices{})
	const rarely = `"doubt":"The readings do not show clearly whether they are running totals."`
	const mixed = `"doubt":"The readings look like running totals for 1 of the devices, ` +
		`and like the consumption in each interval for 1."`
	want := `{"devices":9,"sampled":9,"series":[` +
		`{"series":"W.use","unit":"Wh","kind":"interval","interval":"1d","devices":2},` +
		`{"series":"W.use","unit":"kWh",` + mixed + `,"interval":"1d","devices":2},` +
		`{"series":"W.use","unit":"l",` + rarely + `,"interval":"30m","devices":2},` +
		`{"series":"W.use","unit":"gal","kind":"total","devices":1},` +
		`{"series":"W.use","unit":"m3","kind":"total","interval":"1d","devices":1},` +
		`{"series":"W.temperature","unit":"Cel",` +
		`"doubt":"Readings in °C describe a momentary state, so they do not add up to a consumption.","interval":"1d","devices":8}]}`
	if err != nil || asJSON(t, got) != want {
		t.Errorf("got  %s, %v\nwant %s", asJSON(t, got), err, want)
	}
}

func TestNoKindIsProposedThatWouldGiveWrongValues(t *testing.T) {
	suite.Integration(t)
	intervals, totals := []int64{20, 60, 70, 90, 20, 60, 70, 90, 20, 60, 70, 90, 20, 90, 20}, []int64{1, 2, 3, 4, 5}
	for doubt, c := range map[string]struct {
		devices [][]int64
		pause   time.Duration
	}{
		"running totals for 1 of the devices": {append(slices.Repeat([][]int64{intervals}, 400), totals), time.Hour},
		"hardly change":                       {[][]int64{intervals, {5000, 5000, 5003}}, time.Hour},
		"starts again regularly":              {[][]int64{intervals, slices.Repeat([]int64{5, 9, 20, 30, 44, 50, 70, 90}, 5)}, time.Hour},
		"divides an hour":                     {[][]int64{intervals}, 6 * time.Hour},
	} {
		f := newFixture(t)
		for i, values := range c.devices {
			var readings []reading
			for n, value := range values {
				readings = append(readings, reading{time.Date(2026, 10, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(n) * c.pause), value, "l"})
			}
			f.store(f.addDevice(fmt.Sprint("meter", i), nil), readings...)
		}
		got, err := f.Propose(t.Context(), consumption.Devices{})
		if p, _ := got.Find("W.use", "l"); err != nil || p.Kind != "" || !strings.Contains(p.Doubt, doubt) {
			t.Errorf("the proposal is %+v, %v; want a doubt with %q", p, err, doubt)
		}
	}
}

// The arguments and results are formats between nodes (docs/formats/calls.md).
func TestCallsAreGolden(t *testing.T) {
	f := newFixture(t)
	meter := f.addDevice("meter", nil)
	f.store(meter, reading{time.UnixMilli(0), 990_500, "l"}, reading{time.UnixMilli(86_400_000), 15_000, "l"})
	var got []string
	f.Reader = interceptor{f.node, func(r *consumption.Request, part *consumption.Part) error {
		r.In, r.IDs = 3, []ids.Object{7}
		got = append(got, asJSON(t, r), asJSON(t, part))
		return nil
	}}
	f.byDevice("kind=total&withReadings=true&rollover=1000&tolerance=1s&dateFrom=1970-01-01&dateTo=1970-01-02")
	f.byDevice("kind=total&rollover=1000&tolerance=1s&period=day&dateFrom=1970-01-01&dateTo=1970-01-02")
	f.byDevice("kind=interval&interval=1h&period=day&dateFrom=1970-01-01&dateTo=1970-01-02")
	sample := consumption.SeriesSample{Series: "a.b", Unit: "l", Devices: 2, Guesses: []consumption.Guess{{Kind: "total", Interval: time.Second}}}
	got = append(got, asJSON(t, consumption.SamplePart{Series: []consumption.SeriesSample{sample}}))
	want := []string{
		`{"shard":3,"devices":[7],"series":"W.use","unit":"l","plan":{"kind":"total","rollover":1000,"start":{"at":0,"coveredAfter":-1000},` +
			`"periods":[{"end":{"at":86400000,"coveredAfter":86399000}}]},"maxRead":10000000,"tolerance":1000,"withReadings":true}`,
		`{"devices":[{"periods":[{"value":24.5,"readings":1,"flags":8,` +
			`"dials":{"first":{"at":0,"value":990.5},"last":{"at":86400000,"value":15}}}]}],"read":1}`,
		`{"shard":3,"devices":[7],"series":"W.use","unit":"l","plan":{"kind":"total","rollover":1000,"start":{"at":0,"coveredAfter":-1000},` +
			`"periods":[{"end":{"at":86400000,"coveredAfter":86399000}}]},"maxRead":10000000,"tolerance":1000}`,
		`{"devices":[{"periods":[{"value":24.5,"readings":1,"flags":8}]}],"read":1}`,
		`{"shard":3,"devices":[7],"series":"W.use","unit":"l","plan":{"kind":"interval","start":{"at":0},` +
			`"periods":[{"end":{"at":86400000},"expected":24,"allowed":24}]},"maxRead":10000000}`,
		`{"devices":[{"periods":[{"value":15,"readings":1,"flags":1}]}],"read":1}`,
		`{"series":[{"series":"a.b","unit":"l","devices":2,"guesses":[{"kind":"total","interval":1000000000}]}]}`,
	}
	if got, want := strings.Join(got, "\n"), strings.Join(want, "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAQueryWaitsForAChangeOfLeaderButNotForAnOutage(t *testing.T) {
	for outage, want := range map[time.Duration]error{time.Second: nil, time.Minute: api.ErrBusy} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t)
			f.addDevice("n1", nil)
			f.outageEnd = time.Now().Add(outage)
			if _, err := f.ByDevice(t.Context(), f.query(longDay)); !errors.Is(err, want) {
				t.Errorf("with an outage of %s, the query ends with %v, want %v", outage, err, want)
			}
		})
	}
}
