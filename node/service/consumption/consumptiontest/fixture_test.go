package consumptiontest_test

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/consumption"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// fixture is a Service that reads the measurements of an in-memory node. It is its own Finder, which finds all of its
// devices whatever the search filter is.
type fixture struct {
	*consumption.Service
	t       *testing.T
	node    *telemetrytest.Node
	devices []api.FoundDevice
	groups  consumption.Groups
	// outageEnd is the time until which a shard is missing from each search.
	outageEnd time.Time
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t}
	f.node = telemetrytest.New(f, nil)
	f.node.Kept = func(string, time.Time) telemetry.Kept {
		return telemetry.Kept{Rules: f.node.Rules, Default: telemetry.AllData}
	}
	f.Service = &consumption.Service{
		Finder: f, Reader: f.node, Shards: f.node.Env.Shards, Exports: new(consumption.Exports),
		Pacer: &f.node.Options.Door.Pacer, TempDir: t.TempDir(),
	}
	return f
}

func (*fixture) Maintained(string, ids.Object) (bool, error) { return false, nil }

func (*fixture) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (*fixture) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) { return false, nil }

func (*fixture) Source(string, ids.Object) (name string, device, found bool, err error) {
	return "", false, true, nil
}

func (f *fixture) Find(_ context.Context, _ search.Search, p api.Page) (api.Found, error) {
	return f.page(f.devices, p), nil
}

func (f *fixture) FindInShard(_ context.Context, shard ids.Shard, _ search.Search, p api.Page) (api.Found, error) {
	return f.page(slices.DeleteFunc(slices.Clone(f.devices), func(d api.FoundDevice) bool {
		id, _ := ids.ParseObject(d.ID)
		return f.Shards.OfObject(id) != shard
	}), p), nil
}

func (f *fixture) page(all []api.FoundDevice, p api.Page) api.Found {
	first, _ := strconv.Atoi(p.Cursor)
	end := min(first+p.Size, len(all))
	found := api.Found{Devices: slices.Clone(all[first:end]), Count: api.FoundCount{Total: int64(len(all))}}
	if time.Now().Before(f.outageEnd) {
		found.Missing = []api.MissingShards{{}}
	}
	if end < len(all) {
		found.Cursor = strconv.Itoa(end)
	}
	return found
}

func (f *fixture) GroupsWithParents(context.Context) (consumption.Groups, error) {
	return f.groups, nil
}

// addDevice adds a device, whose ID is spread over the shards.
func (f *fixture) addDevice(name string, attributes map[string]string) ids.Object {
	id := ids.Object(uint64(len(f.devices)+1)*0x9e3779b97f4a7c15&^0xff | 1)
	f.devices = append(f.devices, api.FoundDevice{ID: id.String(), Name: name, Attributes: attributes})
	return id
}

// reading is a value of the series W.use, in thousandths of its unit.
type reading struct {
	at          time.Time
	thousandths int64
	unit        string
}

// store uploads readings in the given order. Each measurement also has another series, whose value must not count.
func (f *fixture) store(device ids.Object, readings ...reading) {
	f.t.Helper()
	for some := range slices.Chunk(readings, 200) {
		var list []platform.Measurement
		for _, r := range some {
			value, _ := series.ParseNumber(fmt.Sprintf("%de-3", r.thousandths))
			list = append(list, platform.Measurement{
				Source: device, Time: r.at, Type: "water", Values: []series.Number{series.Int(21), value},
				Series: []series.Series{{Fragment: "W", Name: "temperature", Unit: "Cel"}, {Fragment: "W", Name: "use", Unit: r.unit}},
			})
		}
		if _, err := f.node.CreateMeasurements(f.t.Context(), list); err != nil {
			f.t.Fatal(err)
		}
	}
}

// pack compacts the stored measurements, as a node does when they have grown old.
func (f *fixture) pack() {
	f.t.Helper()
	for shard := range ids.Shard(f.Shards) {
		at, _ := f.node.Options.Door.Led(shard)
		if err := f.node.KeepShard(f.t.Context(), at); err != nil {
			f.t.Fatal(err)
		}
	}
}

func parse(query string) (consumption.Query, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return consumption.Query{}, err
	}
	return consumption.ParseQuery(values.Get)
}

// query parses the parameters of a query for the series W.use in litres.
func (f *fixture) query(parameters string) consumption.Query {
	f.t.Helper()
	q, err := parse(parameters + "&series=W.use&unit=l")
	if err != nil {
		f.t.Fatal(err)
	}
	return q
}

func (f *fixture) byDevice(parameters string) consumption.Result[consumption.DeviceRow] {
	f.t.Helper()
	result, err := f.ByDevice(f.t.Context(), f.query(parameters))
	if err != nil {
		f.t.Fatal(err)
	}
	return result
}

func loadZone(t *testing.T, name string) *time.Location {
	t.Helper()
	zone, err := api.LoadZone(name)
	if err != nil {
		t.Fatal(err)
	}
	return zone
}
