package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

var voltages = lwm2m.NewPath(3, 0, 7)

// The order follows the lowest instance as instances come and go, whether the column was scanned or
// looked up. Pages of one device show the order of the column, not that of the rows.
func TestOrderByMultipleResource(t *testing.T) {
	for _, others := range []uint16{0, 500} {
		withTables(t, func(t *testing.T, n *node) {
			const names = "abcdefghijkl"
			for k, name := range strings.Split(names, "") {
				id := n.device(name, hasValues)
				n.setValue(id, voltages.Child(1), lwm2m.Integer(int64(k)))
				n.setValue(id, voltages.Child(256), lwm2m.Integer(int64(100-k)))
				n.setValue(id, lwm2m.NewPath(3, 0, 6, 0), lwm2m.Integer(int64(-k)))
				for r := range others {
					n.setValue(id, lwm2m.NewPath(3, 1, r), lwm2m.Integer(1))
				}
			}
			expect := func(what, want string) {
				if got := strings.Join(n.findNames(t, "sort:/3/0/7", 1), ""); got != want {
					t.Errorf("with %d other values, %s: %s", others, what, got)
				}
			}
			a := n.env.Key.Endpoint("a")
			remove := func(instance uint16) {
				var b wire.Batch
				b.Delete(wire.ClassValue, wire.ValueKey(a, voltages.Child(instance)))
				_ = n.commit(n.env.Shards.Of(a), &b)
			}
			expect("at first", names)
			n.setValue(a, voltages.Child(256), lwm2m.Integer(50))
			expect("after a higher instance changed", names)
			n.setValue(a, voltages.Child(0), lwm2m.Float(1.5))
			expect("after a lower instance came", "ba"+names[2:])
			remove(0)
			expect("after it went", names)
			remove(1)
			expect("with the higher one alone", names[1:]+"a")
		})
	}
}

func TestFoundInstances(t *testing.T) {
	withTables(t, func(t *testing.T, n *node) {
		id, errorCodes := n.device("a", hasValues), lwm2m.NewPath(3, 0, 11)
		n.setValue(id, voltages.Child(0), lwm2m.Integer(3300))
		var b wire.Batch
		b.Put(wire.ClassValue, wire.ValueKey(id, voltages.Child(2)), (&endpoint.LastValue{Value: lwm2m.Integer(5000), Received: time.Now(), Outdated: true}).Append(nil))
		_ = n.commit(n.env.Shards.Of(id), &b)
		for i := range uint16(maxShownInstances + 1) {
			n.setValue(id, errorCodes.Child(i), lwm2m.Integer(1))
		}
		s := mustParseSearch(t, "")
		s.WithValues = []lwm2m.Path{voltages, errorCodes, voltages.Child(2)}
		found, err := n.Find(t.Context(), s, api.Page{Size: 1})
		if err != nil {
			t.Fatal(err)
		}
		values := found.Devices[0].Values
		const want = `{"type":"Integer","time":"2026-11-01T12:00:00Z","instances":[{"id":0,"value":3300},{"id":2,"value":5000}],"outdated":true}`
		shown := values["/3/0/7"]
		shown.Unit = "" // it depends on the version of the object
		if got, _ := json.Marshal(shown); string(got) != want {
			t.Errorf("%s, want\n%s", got, want)
		}
		if many, one := values["/3/0/11"], values["/3/0/7/2"]; !many.Cut || many.Outdated || len(many.Instances) != maxShownInstances || !one.Outdated || string(one.Value) != "5000" {
			t.Errorf("%+v, %+v", many, one)
		}
		offered, err := n.Resources(t.Context(), s, "")
		if r := offered.Resources; err != nil || len(r) != 2 || r[0].Path != "/3/0/7" || r[0].Devices != 1 {
			t.Errorf("%+v, %v", r, err)
		}
	})
}

// Values that mean "not known" are not shown, and come last in both directions.
func TestUnknownReadings(t *testing.T) {
	for order, c := range map[string]struct {
		path   lwm2m.Path
		values []int64 // the first two are known
	}{
		"signal":  {signalStrength, []int64{-160, -50, 0, 99, 255, -161}},
		"battery": {batteryLevel, []int64{0, 100, -1, 101, 255}},
	} {
		withTables(t, func(t *testing.T, n *node) {
			for i, v := range c.values {
				n.setValue(n.device(fmt.Sprint(i), hasValues), c.path, lwm2m.Integer(v))
			}
			for sign, want := range map[string]string{"": "01", "-": "10"} {
				if got := strings.Join(n.findNames(t, "sort:"+sign+order, 1), ""); !strings.HasPrefix(got, want) || len(got) != len(c.values) {
					t.Errorf("sort:%s%s gives %s", sign, order, got)
				}
			}
			found, err := n.Find(t.Context(), mustParseSearch(t, "sort:name"), api.Page{Size: 10})
			if err != nil {
				t.Fatal(err)
			}
			for i, d := range found.Devices {
				if shown := d.Signal != nil || d.Battery != nil; shown != (i < 2) {
					t.Errorf("%s %d is shown: %v", order, c.values[i], shown)
				}
			}
		})
	}
}
