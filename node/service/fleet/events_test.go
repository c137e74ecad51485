package fleet

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// happened stores events of a device, a second apart, the last one now.
func (n *node) happened(id ids.Endpoint, list ...lifecycle.Event) {
	var b wire.Batch
	for i, e := range list {
		e.At = time.Now().Add(time.Duration(i+1-len(list)) * time.Second)
		e.Put(id, &b)
	}
	_ = b.Each(func(w wire.Write) error {
		n.put(n.env.Shards.Of(id), w.Class, w.Key, w.Value)
		return nil
	})
}

func texts(list []platform.Event) string {
	var parts []string
	for _, e := range list {
		parts = append(parts, e.Text)
	}
	return strings.Join(parts, " ")
}

// TestEvents lists what both rings have, by time, in pages, and of one tenant.
func TestEvents(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		id := n.device("meter", nil)
		n.happened(id,
			lifecycle.Event{Type: lifecycle.BootstrapStart, Number: 0, Text: "a"}, lifecycle.Event{Type: lifecycle.BootstrapEnd, Number: 1, Text: "b"},
			lifecycle.Event{Type: lifecycle.Registration, Number: 0, Text: "c"}, lifecycle.Event{Type: lifecycle.RegistrationUpdate, Number: 1, Text: "d"})
		device := id.Object()
		for want, f := range map[string]api.EventFilter{
			"d c b a": {},
			"a b c d": {Revert: true},
			"b":       {Type: "c8y_LWM2MDeviceBootstrapEnd"},
			"d c":     {From: time.Now().Add(-time.Second)},
			"c b a":   {To: time.Now()},
			"":        {Type: "other"},
		} {
			f.Source = device
			var pages []string
			p := api.Page{Size: 3, Total: true}
			for {
				list, err := n.Events(t.Context(), f, p)
				if err != nil {
					t.Fatal(err)
				}
				if shown := texts(list.Items); shown != "" {
					pages = append(pages, shown)
				}
				if total := int64(len(strings.Fields(want))); list.Total != total {
					t.Errorf("%+v: %d in total, want %d", f, list.Total, total)
				}
				if p.Cursor = list.Cursor; p.Cursor == "" {
					break
				}
			}
			if got := strings.Join(pages, " "); got != want {
				t.Errorf("%+v: %q, want %q", f, got, want)
			}
		}
		one, err := n.Event(t.Context(), device.String()+"-2-1")
		if err != nil || one.Text != "b" || one.Name != "meter" || one.Source != device {
			t.Errorf("%+v, %v", one, err)
		}
		for _, bad := range []string{"", "x", device.String() + "-2-65", device.String() + "-3-0", device.String() + "-2-01", "7-1-0"} {
			if _, err := n.Event(t.Context(), bad); !errors.Is(err, api.ErrNotFound) {
				t.Errorf("event %q: %v", bad, err)
			}
		}
		if _, err := n.Events(t.Context(), api.EventFilter{Source: device}, api.Page{Size: 1, Cursor: "x"}); !errors.Is(err, api.ErrBadRequest) {
			t.Errorf("a strange cursor: %v", err)
		}
		other := n.In("acme")
		_, listed := other.Events(t.Context(), api.EventFilter{Source: device}, api.Page{Size: 1})
		_, shown := other.Event(t.Context(), one.ID)
		if !errors.Is(listed, api.ErrNotFound) || !errors.Is(shown, api.ErrNotFound) {
			t.Errorf("another tenant sees it: %v, %v", listed, shown)
		}
	})
}

// TestServerInstance: of several servers the one with our short server ID.
func TestServerInstance(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		listed := func(name string, instances ...uint16) ids.Endpoint {
			return n.device(name, func(r *endpoint.Registration, _ *endpoint.Contact) {
				for _, i := range instances {
					r.Objects.Objects = append(r.Objects.Objects, link.Object{Path: lwm2m.NewPath(1, i)})
				}
			})
		}
		two := listed("two", 3, 5)
		for id, want := range map[ids.Endpoint]uint16{listed("none"): 0, listed("one", 4): 4} {
			if got, err := n.ServerInstance(t.Context(), id.Object()); err != nil || got != want {
				t.Errorf("%d, %v, want %d", got, err, want)
			}
		}
		if _, err := n.ServerInstance(t.Context(), two.Object()); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("of two that nobody knows: %v", err)
		}
		for instance, short := range map[uint16]int64{3: 9, 5: 1} {
			v := endpoint.LastValue{Value: lwm2m.Integer(short), Received: time.Now()}
			n.put(n.env.Shards.Of(two), wire.ClassValue, wire.ValueKey(two, lwm2m.NewPath(1, instance, 0)), v.Append(nil))
		}
		if got, err := n.ServerInstance(t.Context(), two.Object()); err != nil || got != 5 {
			t.Errorf("%d, %v", got, err)
		}
		if _, err := n.ServerInstance(t.Context(), 7); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("of no device: %v", err)
		}
	})
}

// The events of all devices are one list, in pages by cursor and by number, of one tenant.
func TestEventsOfAllDevices(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		var want []string
		for i := range 20 {
			id := n.device(string(rune('a'+i)), func(r *endpoint.Registration, _ *endpoint.Contact) {
				if i%5 == 4 {
					r.Tenant = "acme"
				}
			})
			text := string(rune('a' + i))
			n.happened(id, lifecycle.Event{Type: lifecycle.Registration, Text: text + "1"}, lifecycle.Event{Type: lifecycle.BootstrapEnd, Number: 1, Text: text + "2"})
			if i%5 != 4 {
				want = append(want, text+"1", text+"2")
			}
			pass(3 * time.Second)
		}
		newest := slices.Clone(want)
		slices.Reverse(newest)
		for _, c := range []struct {
			filter api.EventFilter
			want   []string
		}{
			{api.EventFilter{}, newest}, {api.EventFilter{Revert: true}, want},
			{api.EventFilter{From: begin.Add(3 * time.Second), To: begin.Add(6 * time.Second)}, []string{"c1", "b2"}},
			{api.EventFilter{Type: "nothing"}, nil},
		} {
			var got []string
			p, number := api.Page{Size: 7, Total: true}, api.Page{Size: 7}
			for {
				list, err := n.Events(t.Context(), c.filter, p)
				byNumber, err2 := n.Events(t.Context(), c.filter, number)
				if err != nil || err2 != nil || texts(byNumber.Items) != texts(list.Items) {
					t.Fatalf("%+v: %q, by number %q, %v, %v", c.filter, texts(list.Items), texts(byNumber.Items), err, err2)
				}
				if list.Total != int64(len(c.want)) {
					t.Errorf("%+v: %d in total", c.filter, list.Total)
				}
				got = append(got, strings.Fields(texts(list.Items))...)
				number.Skip += int64(number.Size)
				if p.Cursor = list.Cursor; p.Cursor == "" {
					break
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%+v: %q, want %q", c.filter, got, c.want)
			}
		}
		if _, err := n.Events(t.Context(), api.EventFilter{}, api.Page{Size: 5, Cursor: "x"}); !errors.Is(err, api.ErrBadRequest) {
			t.Error(err)
		}
		if _, err := n.Events(t.Context(), api.EventFilter{}, api.Page{Size: 5, Skip: maxPlaces}); !errors.Is(err, api.ErrUnprocessable) {
			t.Error(err)
		}
	})
}
