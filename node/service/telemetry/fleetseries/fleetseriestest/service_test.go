package fleetseriestest_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/telemetry/fleetseries"
	"dormouse/node/service/telemetry/telemetrytest"
)

// fleet is a node with devices that are numbered from 0. Every filter finds all of them.
type fleet struct {
	fleetseries.Service
	t       *testing.T
	node    *telemetrytest.Node
	devices int
}

func newFleet(t *testing.T, devices int) *fleet {
	f := &fleet{t: t, devices: devices}
	f.node = telemetrytest.New(f, nil)
	f.Service = fleetseries.Service{Finder: f, Reader: remote{f.node}, Shards: f.node.Env.Shards}
	return f
}

// device returns the ID of a device. Neighbours lie in different shards.
func device(i int) ids.Object { return ids.Object(i)<<62 | ids.Object(i+1) }

func (*fleet) Maintained(string, ids.Object) (bool, error) { return false, nil }

func (*fleet) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (*fleet) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) { return false, nil }

func (*fleet) Source(string, ids.Object) (name string, device, found bool, err error) {
	return "", false, true, nil
}

func (f *fleet) Find(_ context.Context, _ search.Search, p api.Page) (api.Found, error) {
	found := api.Found{Count: api.FoundCount{Total: int64(f.devices)}}
	first, _ := strconv.Atoi(p.Cursor)
	for i := first; i < min(first+p.Size, f.devices); i++ {
		found.Devices = append(found.Devices, api.FoundDevice{ID: device(i).String(), Name: fmt.Sprint("d", i)})
	}
	if first+p.Size < f.devices {
		found.Cursor = strconv.Itoa(first + p.Size)
	}
	return found, nil
}

// remote passes each part through JSON, as a call to another node does.
type remote struct{ fleetseries.Reader }

func (r remote) ReadBands(ctx context.Context, request fleetseries.Request) (part fleetseries.Part, err error) {
	sent, err := r.Reader.ReadBands(ctx, request)
	if err != nil {
		return part, err
	}
	encoded, err := owner.Encode(nil, sent)
	return part, errors.Join(err, json.Unmarshal(encoded, &part))
}

func newMeasurement(i int, name, unit string, at time.Time, value any) platform.Measurement {
	n, _ := series.ParseNumber(fmt.Sprint(value))
	return platform.Measurement{Source: device(i), Time: at, Type: "t", Series: []series.Series{{Fragment: "t", Name: name, Unit: unit}}, Values: []series.Number{n}}
}

func (f *fleet) store(all ...platform.Measurement) {
	f.t.Helper()
	if _, err := f.node.CreateMeasurements(f.t.Context(), all); err != nil {
		f.t.Fatal(err)
	}
}

// start is a midnight some days ago.
var start = time.Now().UTC().AddDate(0, 0, -5).Truncate(24 * time.Hour)

var day = fleetseries.Query{Series: "t.T", From: start, To: start.Add(24 * time.Hour)}

func (f *fleet) chart(q fleetseries.Query) fleetseries.Chart {
	f.t.Helper()
	c, err := f.Chart(f.t.Context(), q)
	if err == nil {
		_, err = json.Marshal(c) // it refuses infinities
	}
	if err != nil {
		f.t.Fatal(err)
	}
	return c
}

func TestSleepersKeepTheBandSteady(t *testing.T) {
	f := newFleet(t, 12)
	for i := range 12 {
		pause := []time.Duration{time.Hour, 6 * time.Hour, 24 * time.Hour, 10 * time.Minute}[i%4]
		for at := day.From.Add(-2*pause - time.Duration(i)*pause/12); at.Before(day.To); at = at.Add(pause) {
			f.store(newMeasurement(i, "T", "Cel", at, 10+i))
		}
	}
	c := f.chart(day)
	if c.Interval != "5m" || len(c.Rows) != 288 || c.OutlierCount != 0 {
		t.Errorf("%d rows of %s, %d outliers", len(c.Rows), c.Interval, c.OutlierCount)
	}
	for _, row := range c.Rows {
		if row.Min != series.Int(10) || row.Mean != 15.5 || row.Max != series.Int(21) || row.Sensors != 12 {
			t.Fatalf("%+v", row)
		}
	}
}

func TestOutliers(t *testing.T) {
	suite.Integration(t)
	for name, test := range map[string]struct {
		value func(device int, hour float64) float64
		want  []string
	}{
		"all differ a little":                 {func(i int, h float64) float64 { return 20 + float64(i)/10 + math.Sin(h) }, nil},
		"all rise, and report at other times": {func(_ int, h float64) float64 { return 10 * h }, nil},
		"most agree, and one nearly does":     {func(i int, _ float64) float64 { return 100 - float64(i/19) }, nil},
		"most agree, and one does not":        {func(i int, _ float64) float64 { return 100 - 50*float64(i/19) }, []string{"d19"}},
		"a third is broken": {func(i int, _ float64) float64 {
			return 20 + float64(i)/10 + 1000*float64(i/14)
		}, []string{"d19", "d18", "d17", "d16", "d15", "d14"}},
		"one is cold for an hour": {func(i int, h float64) float64 {
			if i == 7 && int(h) == 13 {
				return -5
			}
			return 20 + float64(i)/10
		}, []string{"d7"}},
		"the largest floats": {func(i int, _ float64) float64 { return math.MaxFloat64 * float64(1-2*(i/19)) }, []string{"d19"}},
		"the least floats":   {func(i int, _ float64) float64 { return 1e-320 * float64(1+100*(i/19)) }, []string{"d19"}},
	} {
		f := newFleet(t, 20)
		for i := range 20 {
			var all []platform.Measurement
			for minute := max(0, i-14) * 10; minute < 24*60; minute += 60 {
				all = append(all, newMeasurement(i, "T", "", start.Add(time.Duration(minute)*time.Minute), test.value(i, float64(minute)/60)))
			}
			f.store(all...)
		}
		c := f.chart(day)
		var named, drawn []string
		for _, o := range c.Outliers {
			named = append(named, o.Name)
		}
		for _, l := range c.Lines {
			drawn = append(drawn, l.Name)
		}
		if !slices.Equal(named, test.want) || c.OutlierCount != len(named) || !slices.Equal(drawn, named[:min(len(named), fleetseries.MaxOutlierLines)]) {
			t.Errorf("%s: named %v, drawn %v; want %v", name, named, drawn, test.want)
		} else if slices.Contains(named, "d7") && (c.Outliers[0].Time.Hour() != 13 || c.Outliers[0].Until.Hour() != 14 || c.Lowest.Name != "d7") {
			t.Errorf("%s: %+v, lowest %+v", name, c.Outliers[0], c.Lowest)
		}
	}
}

func TestMetersThatReportDailyAreCompared(t *testing.T) {
	f := newFleet(t, 13)
	for i := range 13 {
		value := 20 + float64(i)/10
		if i == 3 {
			value = 200
		}
		for days := -2; days < 2; days++ {
			f.store(newMeasurement(i, "T", "", start.AddDate(0, 0, days).Add(time.Duration(i)*100*time.Minute), value))
		}
	}
	for hours, want := range map[time.Duration]string{1: "0 []", 12: "8 [d3]", 24: "13 [d3]", 48: "13 [d3]"} {
		c := f.chart(fleetseries.Query{Series: "t.T", From: start, To: start.Add(hours * time.Hour)})
		var named []string
		for _, o := range c.Outliers {
			named = append(named, o.Name)
		}
		if got := fmt.Sprint(c.Compared, named); got != want || c.Sensors != 13 {
			t.Errorf("%d hours, %d sensors: compared and named %s, want %s", hours, c.Sensors, got, want)
		}
	}
}

func TestSpellingsOfAUnitAreOneUnit(t *testing.T) {
	f := newFleet(t, 4)
	for i, unit := range []string{"°C", "degC", "Cel", "°F"} {
		f.store(newMeasurement(i, "T", unit, start, 20))
	}
	f.store(newMeasurement(2, "T", "°C", start.Add(time.Hour), 21)) // it stays one sensor
	for unit, want := range map[string]string{"": "Cel 3 4 [{°F 1}] 2", "°C": "°C 3 4 [{°F 1}] 2", "Far": "Far 1 1 [{Cel 3}] 1"} {
		q := day
		q.Unit = unit
		c := f.chart(q)
		if got := fmt.Sprint(c.Unit, " ", c.Sensors, c.Values, c.OtherUnits, len(c.Lines[len(c.Lines)-1].Points)); got != want {
			t.Errorf("unit %q: %s, want %s", unit, got, want)
		}
	}
}

func TestDaysFollowTheClocksOfTheZone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // it is the first of January 2000
		f := newFleet(t, 1)
		berlin, _ := api.LoadZone("Europe/Berlin")
		from := time.Date(1999, 10, 30, 0, 0, 0, 0, berlin)
		for hour := range 73 {
			f.store(newMeasurement(0, "T", "", from.Add(time.Duration(hour)*time.Hour), hour))
		}
		var values []int64
		for _, row := range f.chart(fleetseries.Query{Series: "t.T", From: from, To: from.AddDate(0, 0, 3), Zone: berlin, Interval: series.Interval{Count: 1, Unit: 'd'}}).Rows {
			values = append(values, row.Values)
		}
		if !slices.Equal(values, []int64{24, 25, 24}) {
			t.Errorf("the days have %v values", values)
		}
	})
}

func TestSeriesOfDevices(t *testing.T) {
	f := newFleet(t, 2500) // more than a page of the search
	f.store(newMeasurement(0, "A", "", start, 1), newMeasurement(0, "T", "Cel", start, 1), newMeasurement(0, "T", "Far", start, 1), newMeasurement(2499, "T", "", start, 1))
	list, err := f.Series(t.Context(), search.Search{})
	if got := fmt.Sprint(list.Devices, list.Series, list.Truncated, err); got != "2500 [{t.T 2} {t.A 1}] false <nil>" {
		t.Error(got)
	}
	f.Reader, f.devices = f.node.In("acme"), 1
	if list, _ := f.Series(t.Context(), search.Search{}); len(list.Series) > 0 || len(f.chart(day).Rows) > 0 {
		t.Error("another tenant sees the data")
	}
}

// fakeReader answers every request for bands by a function.
type fakeReader struct {
	fleetseries.Reader
	read func(context.Context) (fleetseries.Part, error)
}

func (r fakeReader) ReadBands(ctx context.Context, _ fleetseries.Request) (fleetseries.Part, error) {
	return r.read(ctx)
}

func TestRefusals(t *testing.T) {
	for want, prepare := range map[string]func(*fleet){
		"matches 10001 devices": func(f *fleet) { f.devices = fleetseries.MaxDevices + 1 },
		"more than 8 different units": func(f *fleet) {
			for i := range 9 {
				f.store(newMeasurement(i, "T", fmt.Sprint("u", i), start, 1))
			}
		},
		"more than 10 million measurements": func(f *fleet) {
			f.Reader = fakeReader{read: func(context.Context) (fleetseries.Part, error) { return fleetseries.Part{Read: 3_000_000}, nil }}
		},
		"time limit of 8 s": func(f *fleet) {
			f.Reader = fakeReader{read: func(ctx context.Context) (fleetseries.Part, error) {
				<-ctx.Done()
				return fleetseries.Part{}, ctx.Err()
			}}
		},
		"No leader": func(f *fleet) {
			f.Reader = fakeReader{read: func(context.Context) (fleetseries.Part, error) {
				return fleetseries.Part{}, api.Refuse(api.ErrBusy, "No leader.")
			}}
		},
	} {
		f := newFleet(t, 9)
		prepare(f)
		query := func(t *testing.T) {
			if _, err := f.Chart(t.Context(), day); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
		}
		if want == "time limit of 8 s" {
			synctest.Test(t, query)
		} else {
			query(t)
		}
	}
}

// The calls are formats between nodes (docs/formats/calls.md).
func TestCallsAreGolden(t *testing.T) {
	f := newFleet(t, 1)
	f.store(newMeasurement(0, "T_1", "Cel", start, 1.5))
	request := fleetseries.Request{Devices: fleetseries.Devices{IDs: []ids.Object{1}}, Series: "t.T", WithInstances: true, Unit: "Cel", Edges: fleetseries.Edges{1, 2}, HoldUntil: 3}
	asked := request
	asked.Edges, asked.HoldUntil = fleetseries.Edges{start.UnixMilli(), start.UnixMilli() + 1, start.UnixMilli() + 2}, math.MaxInt64
	part, _ := f.node.ReadBands(t.Context(), asked)
	counts, _ := f.node.CountSeries(t.Context(), request.Devices)
	const mark = `{"device":1,"instance":"_1","value":1.5,"bucket":0}`
	for want, value := range map[string]any{
		`{"shard":0,"devices":[1],"series":"t.T","withInstances":true,"unit":"Cel","edges":[1,2],"holdUntil":3}`: request,
		`{"bands":{"°C":{"unit":"Cel","cells":[{"min":1.5,"max":1.5,"mean":1.5,"sensors":1,"values":1},{"min":1.5,"max":1.5,"mean":1.5,"sensors":1,"held":1}],` +
			`"profiles":[{"device":1,"instance":"_1","means":[1.5],"counts":[1]}],"lowest":` + mark + `,"highest":` + mark + `}},"sensors":1,"read":1}`: part,
		`{"devices":{"t.T_1":1}}`: counts,
	} {
		if got, err := owner.Encode(nil, value); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
