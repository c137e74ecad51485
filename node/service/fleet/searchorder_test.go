package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/searchindex"
)

var temperature = lwm2m.NewPath(3303, 0, 5700)

// withTables runs a test at a node that has search tables.
func withTables(t *testing.T, f func(t *testing.T, n *node)) {
	inTime(t, func(t *testing.T, n *node) {
		n.useTables()
		f(t, n)
	})
}

// setValue commits a last value.
func (n *node) setValue(id ids.Endpoint, path lwm2m.Path, v lwm2m.Value) {
	var b wire.Batch
	b.Put(wire.ClassValue, wire.ValueKey(id, path), (&endpoint.LastValue{Value: v, Received: time.Now()}).Append(nil))
	_ = n.commit(n.env.Shards.Of(id), &b)
}

func hasValues(_ *endpoint.Registration, c *endpoint.Contact) { c.Values = 1 }

// TestOrders gives each value to five devices, and none to five more. In both directions and at any
// page size, equal devices come by ID and those without a value last.
func TestOrders(t *testing.T) {
	values := func(path lwm2m.Path, list ...lwm2m.Value) (set []func(*node, string) ids.Endpoint) {
		for _, v := range list {
			set = append(set, func(n *node, name string) ids.Endpoint {
				id := n.device(name, hasValues)
				n.setValue(id, path, v)
				n.setValue(id, lwm2m.NewPath(3303, 1, 5700), lwm2m.Integer(int64(id%7))) // another sensor
				return id
			})
		}
		return set
	}
	records := func(count int, change func(i int, r *endpoint.Registration, c *endpoint.Contact)) (set []func(*node, string) ids.Endpoint) {
		for i := range count {
			set = append(set, func(n *node, name string) ids.Endpoint {
				return n.device(name, func(r *endpoint.Registration, c *endpoint.Contact) { change(i, r, c) })
			})
		}
		return set
	}
	fragments := func(pattern string, list ...string) []func(*node, string) ids.Endpoint {
		return records(len(list), func(i int, r *endpoint.Registration, _ *endpoint.Contact) {
			r.Settings.Fragments = fmt.Sprintf(pattern, list[i])
		})
	}
	i, f, s := lwm2m.Integer, lwm2m.Float, lwm2m.String
	for order, ascending := range map[string][]func(*node, string) ids.Endpoint{
		"/3303/0/5700": values(temperature, f(math.Inf(-1)), i(-1<<60-1), i(-1<<60), f(-10.5), i(-2), i(0), f(0.25), i(9), f(10), i(1<<60), i(1<<60+1), lwm2m.Unsigned(math.MaxUint64)),
		"/3/0/0":       values(lwm2m.NewPath(3, 0, 0), s(strings.Repeat("<", 300)), s("acme 2"), s("Acme 10"), s("b"), s("x"+strings.Repeat("é", 60))),
		"/3/0/3":       values(lwm2m.NewPath(3, 0, 3), s("4.2-rc1"), s("4.2"), s("v4.10")),
		"/3/0/7/1":     values(lwm2m.NewPath(3, 0, 7, 1), i(900), i(3300)),
		"/3/0/7":       values(lwm2m.NewPath(3, 0, 7, 1), i(900), i(3300), i(12000)),
		"/9999/0/1":    values(lwm2m.NewPath(9999, 0, 1), lwm2m.Opaque([]byte("-3")), lwm2m.Opaque([]byte("21.25")), lwm2m.Opaque([]byte("21.5"))),
		"/9999/0/2":    values(lwm2m.NewPath(9999, 0, 2), s("-10"), s("-3\r\n"), i(0), s("21.25"), s("21.5"), f(22), s("1e3")),
		"/3/0/1":       values(lwm2m.NewPath(3, 0, 1), s("1.9"), s("1.10")), // defined as a text
		"battery":      values(batteryLevel, i(0), i(9), i(10), i(100)),
		"signal":       values(signalStrength, i(-110), i(-90), i(-9)),
		"fw":           fragments(`{"c8y_Firmware":{"version":%q}}`, "4.2-rc1", "4.2", "4.9", "4.10"),
		"hw":           fragments(`{"c8y_Hardware":{"model":%q}}`, "m20", "M100"),
		"serial":       fragments(`{"c8y_Hardware":{"serialNumber":%q}}`, "SN9", "SN10"),
		"cell":         fragments(`{"c8y_Mobile":{"cellId":%q}}`, "99", "100"),
		"seen": records(3, func(i int, _ *endpoint.Registration, c *endpoint.Contact) {
			c.LastContact = begin.Add(time.Duration(i-9) * time.Millisecond)
		}),
	} {
		withTables(t, func(t *testing.T, n *node) {
			ascending = append(ascending, records(1, func(_ int, _ *endpoint.Registration, c *endpoint.Contact) { c.LastContact = time.Time{} })...)
			var sets [][]string
			for rank, add := range ascending {
				var names []string
				for k := range 5 {
					names = append(names, fmt.Sprint(rank, "-", k))
					add(n, names[k])
				}
				slices.SortFunc(names, func(a, b string) int {
					return searchindex.Place{ID: n.env.Key.Endpoint(a).Object()}.Compare(searchindex.Place{ID: n.env.Key.Endpoint(b).Object()})
				})
				sets = append(sets, names)
			}
			n.setValue(n.device("foreign", func(r *endpoint.Registration, _ *endpoint.Contact) { r.Tenant = "acme" }), temperature, i(1))
			for _, sign := range []string{"", "-"} {
				for _, size := range []int{1, 7, 100} {
					if got, want := n.findNames(t, "sort:"+sign+order, size), slices.Concat(sets...); !slices.Equal(got, want) {
						t.Errorf("sort:%s%s by %d:\n%v, want\n%v", sign, order, size, got, want)
					}
				}
				slices.Reverse(sets[:len(sets)-1])
			}
		})
	}
}

// A column follows new values and deleted devices, also where devices have too many values to scan.
func TestOrderByValueIsCurrent(t *testing.T) {
	for _, others := range []uint16{0, 500} {
		withTables(t, func(t *testing.T, n *node) {
			var want []string
			for k := range 20 {
				want = append(want, fmt.Sprint("d", k))
				id := n.device(want[k], hasValues)
				n.setValue(id, temperature, lwm2m.Integer(int64(k)))
				for r := range others {
					n.setValue(id, lwm2m.NewPath(3, 1, r), lwm2m.Integer(1))
				}
			}
			expect := func(what string, want ...[]string) {
				if got := n.findNames(t, "sort:/3303/0/5700", 3); !slices.Equal(got, slices.Concat(want...)) {
					t.Errorf("with %d other values, %s: %v", others, what, got)
				}
			}
			expect("at first", want)
			first := n.env.Key.Endpoint("d0")
			n.setValue(first, temperature, lwm2m.Float(18.5))
			n.setValue(n.lateDevice("new"), temperature, lwm2m.Float(-1))
			expect("after new values", []string{"new"}, want[1:19], []string{"d0", "d19"})
			if err := n.DeleteObject(context.Background(), first.Object(), api.Cascade{}); err != nil {
				t.Fatal(err)
			}
			n.lateDevice("d0")
			expect("after a device came back without values", []string{"new"}, want[1:], []string{"d0"})
		})
	}
}

// lateDevice adds a device, and tells the tables that are in memory already.
func (n *node) lateDevice(name string) ids.Endpoint {
	id := n.device(name, hasValues)
	var b wire.Batch
	b.Put(wire.ClassRegistration, wire.EndpointKey(id), nil)
	n.roster.Wrote([]wire.ShardBatch{{Shard: n.env.Shards.Of(id), Batch: &b}})
	return id
}

// The rows of a page are in order even if the table is behind them.
func TestPageAgreesWithItsRows(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		waiting := func(name string, count uint32) {
			n.device(name, func(_ *endpoint.Registration, c *endpoint.Contact) { c.Active = count })
		}
		waiting("a", 2)
		waiting("b", 10)
		before := n.findNames(t, "sort:-waiting", 5)
		waiting("a", 11)
		if got := append(before, n.findNames(t, "sort:-waiting", 5)...); strings.Join(got, "") != "baab" {
			t.Error(got)
		}
	})
}

func TestOrderByGroup(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		for name, groups := range map[string][]string{"a": {"Hall 10"}, "b": {"Yard", "Plant/Hall 2"}, "c": nil} {
			id := n.device(name, nil)
			for _, path := range groups {
				group, err := n.EnsureGroup(t.Context(), path)
				if err = errors.Join(err, n.AddChild(t.Context(), group, platform.ChildAssets, id.Object())); err != nil {
					t.Fatal(err)
				}
			}
		}
		if got := append(n.findNames(t, "sort:group", 1), n.findNames(t, "sort:-group", 1)...); strings.Join(got, "") != "bacabc" {
			t.Error(got)
		}
		s := mustParseSearch(t, "b")
		s.WithGroups = true
		if found, err := n.Find(t.Context(), s, api.Page{Size: 1}); err != nil || !slices.Equal(found.Devices[0].Groups, []string{"Hall 2", "Yard"}) {
			t.Errorf("%+v, %v", found, err)
		}
	})
}

// A device shows the chosen values with its own units. Secrets are neither shown, sorted nor offered.
func TestFoundValues(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		id, second, key := n.device("a", hasValues), lwm2m.NewPath(3303, 1, 5700), lwm2m.NewPath(0, 0, 5)
		n.setValue(id, temperature, lwm2m.Float(21.5))
		n.setValue(id, second, lwm2m.Float(70))
		n.setValue(id, lwm2m.NewPath(3303, 1, 5701), lwm2m.String("Fah"))
		n.setValue(id, batteryLevel, lwm2m.Integer(7))
		n.setValue(id, key, lwm2m.Opaque([]byte("key")))
		s := mustParseSearch(t, "sort:/3303/1/5700")
		s.WithValues = []lwm2m.Path{temperature, batteryLevel, signalStrength}
		found, err := n.Find(t.Context(), s, api.Page{Size: 1})
		if err != nil || len(found.Resources) != 4 || found.Resources[3].Object != "Temperature" {
			t.Fatalf("%+v, %v", found, err)
		}
		const at = `"time":"2026-11-01T12:00:00Z"}`
		const want = `{"/3/0/9":{"type":"Integer","value":7,"unit":"%",` + at + `,"/3303/0/5700":{"type":"Float","value":21.5,` + at + `,"/3303/1/5700":{"type":"Float","value":70,"unit":"Fah",` + at + `}`
		if got, _ := json.Marshal(found.Devices[0].Values); string(got) != want {
			t.Errorf("%s, want\n%s", got, want)
		}

		s.WithValues = []lwm2m.Path{key}
		_, shown := n.Find(t.Context(), s, api.Page{Size: 1})
		_, sorted := n.Find(t.Context(), mustParseSearch(t, "sort:-/0/1/3"), api.Page{Size: 1})
		if !errors.Is(shown, api.ErrUnprocessable) || !errors.Is(sorted, api.ErrUnprocessable) {
			t.Errorf("a secret: %v, %v", shown, sorted)
		}
		for name, want := range map[string]string{"": "/3/0/9 /3303/0/5700 /3303/1/5700 /3303/1/5701", "secret key": "", "3303 UNITS": "/3303/1/5701 /3303/0/5701"} {
			offered, err := n.Resources(t.Context(), mustParseSearch(t, ""), name)
			var paths []string
			for _, r := range offered.Resources {
				paths = append(paths, r.Path)
			}
			if got := strings.Join(paths, " "); err != nil || got != want {
				t.Errorf("%q offers %s, %v", name, got, err)
			}
		}
	})
}

func TestOrdersAreRefused(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		n.addVariedDevices()
		first, _ := n.Find(t.Context(), mustParseSearch(t, "sort:/3/0/9"), api.Page{Size: 1})
		for _, other := range []string{"", "sort:battery", "sort:-/3/0/9", "sort:/3/0/10"} {
			if _, err := n.Find(t.Context(), mustParseSearch(t, other), api.Page{Size: 1, Cursor: first.Cursor}); !errors.Is(err, api.ErrBadRequest) {
				t.Errorf("%q takes the cursor of another order: %v", other, err)
			}
		}
	})
}

func TestValueColumnsAreBoundedAndForgotten(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		n.addVariedDevices()
		for r := range 12 {
			n.findNames(t, fmt.Sprint("sort:/3/0/", r), 50)
		}
		pass(searchindex.Idle / 2)
		n.findNames(t, "sort:/3/0/11", 50)
		for _, want := range []int{8 * shards, shards, 0} {
			if got := n.roster.ValueColumns(); got != want {
				t.Errorf("%d columns, want %d", got, want)
			}
			pass(searchindex.Idle/2 + time.Second)
		}
	})
}

func TestSortedLookIsGolden(t *testing.T) {
	request := searchRequest{Words: "sort:-/3/0/9", Shards: []ids.Shard{0}, Values: []string{"/3/0/9"}, WithGroups: true}
	device := rankedDevice{Shown: &searchindex.Place{Key: 7, ID: 1}}
	s := mustParseSearch(t, request.Words)
	got, err := json.Marshal([]any{request, device, encodeSearchCursor(searchindex.Place{Key: 7, Name: "a", ID: 1}, &s)})
	const want = `[{"words":"sort:-/3/0/9","shards":[0],"values":["/3/0/9"],"withGroups":true},{"place":{"id":0},"device":{"id":"","name":"","endpoint":"","state":"","waiting":0,"type":""},` +
		`"shown":{"key":7,"id":1}},"kQMAAwAAAAkAAAAAAAAABwAAAAAAAAABYQ"]`
	if err != nil || string(got) != want {
		t.Errorf("%s, %v", got, err)
	}
}
