package feed

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/cockroachdb/datadriven"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

var (
	renderTime   = time.UnixMilli(1_793_534_400_123)
	testRenderer = Renderer{Cluster: "north", BaseURL: "https://iot.example/"}
)

// logChanges returns the changes that write logs for the device 7 of the tenant acme.
func logChanges(t testing.TB, write func(*changelog.Subject, *wire.Batch)) (all []changelog.Change) {
	s := &changelog.Subject{Log: new(changelog.Writer), Tenant: "acme", Device: 7, Endpoint: "meter", Time: renderTime, Name: func() string { return "Cellar" }}
	s.Log.Want("acme", changelog.AllKinds)
	var b wire.Batch
	write(s, &b)
	if err := changelog.EachAppended(&b, func(_ string, c changelog.Change) { all = append(all, c) }); err != nil {
		t.Fatal(err)
	}
	return all
}

func renderChange(c *changelog.Change) (m Message) {
	testRenderer.Render(&m, "acme", c)
	return m
}

func valuesOf(values ...lwm2m.Value) *changelog.ValueSet {
	set := &changelog.ValueSet{Source: changelog.Notification, Registration: ids.Location{Endpoint: 7, Count: 2}}
	for i, v := range values {
		set.Values = append(set.Values, changelog.Value{Path: lwm2m.NewPath(40000, 0, uint16(i)), Value: v, Time: renderTime})
	}
	return set
}

func sampleState() changelog.DeviceState {
	r := endpoint.Registration{Name: "meter", Created: renderTime, Registered: true, Since: renderTime, Version: lwm2m.V1_1, Lifetime: 600, Binding: "U"}
	c := endpoint.Contact{Registered: true, Lifetime: 600, LastContact: renderTime, LastUpdate: renderTime}
	return changelog.DeviceState{Registration: r.Append(nil), Contact: c.Append(nil), Presence: changelog.Presence{Listens: true, Expires: renderTime.Add(time.Hour)}}
}

// samples write one change of each layout.
var samples = map[string]func(*changelog.Subject, *wire.Batch){
	"values": func(s *changelog.Subject, b *wire.Batch) {
		s.LogValues(b, &changelog.ValueSet{Source: changelog.Send, Values: []changelog.Value{
			{Path: lwm2m.NewPath(3, 0, 7, 1), Value: lwm2m.Integer(-5), Time: renderTime},
			{Path: lwm2m.NewPath(3, 0, 13), Value: lwm2m.Time(1_793_534_400), Time: renderTime},
			{Path: lwm2m.NewPath(0, 1, 0), Value: lwm2m.String("left out"), Time: renderTime},
			{Path: lwm2m.NewPath(11, 0, 6), Value: lwm2m.String("left out"), Time: renderTime},
			{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Unsigned(80), Time: renderTime.Add(-time.Minute + 1)},
			{Path: lwm2m.NewPath(6, 0, 0), Value: lwm2m.Float(54.25), Time: renderTime.Add(-time.Minute + 1)},
		}})
	},
	"odd values": func(s *changelog.Subject, b *wire.Batch) {
		s.LogValues(b, valuesOf(lwm2m.Float(math.NaN()), lwm2m.Float(math.Inf(1)), lwm2m.Float(math.Inf(-1)), lwm2m.Unsigned(math.MaxUint64), lwm2m.Integer(math.MinInt64),
			lwm2m.String("a\x00\xff\n\""), lwm2m.Opaque([]byte{0, 0xff, 0xfe}), lwm2m.Boolean(true), lwm2m.Link(lwm2m.Objlnk{Object: 3, Instance: 1}), lwm2m.Corelnk("</3>"), lwm2m.Value{}))
	},
	"measurement": func(s *changelog.Subject, b *wire.Batch) {
		shape := series.Shape{Type: "heat", Series: []series.Series{{Fragment: "heat", Name: "T", Unit: "C"}}}
		s.LogMeasurement(b, &shape, &series.Point{Time: renderTime.UnixMilli(), N: 1, Row: series.Row{Shape: 9, Values: []series.Number{series.Uint(math.MaxUint64)}}})
	},
	"event": func(s *changelog.Subject, b *wire.Batch) {
		e := series.Event{Report: series.Report{Type: "door", Text: "Open", Created: renderTime, Updated: renderTime, Other: []byte(`{"x":1}`)}, Cause: 5}
		s.LogEvent(b, changelog.Created, series.Key{Device: 7, Time: renderTime.UnixMilli()}, &e)
	},
	"alarm": func(s *changelog.Subject, b *wire.Batch) {
		first := series.Key{Device: 7, Time: renderTime.UnixMilli() - 1000}
		s.LogAlarm(b, changelog.Updated, &series.Alarm{
			Report: series.Report{Type: "hot", Text: "Hot", Created: first.At(), Updated: renderTime}, Severity: series.Major, Status: series.Active, Count: 2, First: first, Time: renderTime.UnixMilli(),
		})
	},
	"deletion": func(s *changelog.Subject, b *wire.Batch) {
		s.LogEvent(b, changelog.Deleted, series.Key{Device: 7, Time: renderTime.UnixMilli()}, &series.Event{Report: series.Report{Type: "door"}})
	},
	"operation": func(s *changelog.Subject, b *wire.Batch) {
		operations.Log(b, s, operations.Pending, &operations.Operation{
			ID: ids.NextOperation(0, renderTime, 0), Endpoint: 7, Device: 7, Status: operations.Executing, Text: "write /11/0/6 hunter2", Updated: renderTime,
			Attempt: operations.Attempt{Sent: renderTime, Token: "token"},
		})
	},
	"registration": func(s *changelog.Subject, b *wire.Batch) {
		s.LogStep(b, changelog.Registered, "from afar", new(sampleState()))
	},
	"check-in": func(s *changelog.Subject, b *wire.Batch) { s.LogCheckIn(b, netip.MustParseAddrPort("192.0.2.1:5683")) },
	"device": func(s *changelog.Subject, b *wire.Batch) {
		o := changelog.Object{Form: changelog.OfDevice, Device: sampleState(), Alarms: [4]int{0, 1}}
		o.Shown.References[platform.AssetParents] = []platform.Reference{{ID: 8}}
		s.LogObject(b, changelog.Updated, &o)
	},
	"object": func(s *changelog.Subject, b *wire.Batch) {
		s.Endpoint = ""
		m := platform.ManagedObject{Type: "hall", Name: "Hall", Owner: "ann", Created: renderTime, Updated: renderTime, Fragments: platform.Fragments{{Name: "x", Raw: []byte("1")}}}
		s.LogObject(b, changelog.Created, &changelog.Object{Form: changelog.OfObject, Shown: m})
	},
	"relation": func(s *changelog.Subject, b *wire.Batch) {
		s.LogObject(b, changelog.Updated, &changelog.Object{Form: changelog.RelationAdded, Relation: platform.ChildAssets, Parent: 8})
	},
}

// The file has the golden bytes of each body, and its message.
func TestRenderGolden(t *testing.T) {
	datadriven.RunTest(t, "testdata/render.txt", func(t *testing.T, d *datadriven.TestData) string {
		c := logChanges(t, samples[d.Input])[0]
		m := renderChange(&c)
		if m.Source != "/dormouse/north/acme" || m.Tenant != "acme" || m.Kind != c.Kind || m.Device != 7 || !m.Time.Equal(renderTime) {
			t.Errorf("%+v", m)
		}
		return fmt.Sprintf("%s\n%s\n%s\n", hex.EncodeToString(c.Body), m.Type, m.Data)
	})
}

// A reader must get the same series from Message.Measurement as from parsing Data.
func TestMeasurementOfAMessageIsItsData(t *testing.T) {
	two := []series.Series{{Fragment: "heat", Name: "T", Unit: "C"}, {Fragment: "a\x00\"", Name: "b\n"}}
	for name, tt := range map[string]struct {
		shape series.Shape
		plain bool
	}{
		"only series": {series.Shape{Type: "heat", Series: two}, true},
		"more":        {series.Shape{Type: "heat", Series: two, Other: `{"x":{"y":{"value":1}}}`}, false},
	} {
		m := renderChange(&logChanges(t, func(s *changelog.Subject, b *wire.Batch) {
			s.LogMeasurement(b, &tt.shape, &series.Point{Time: renderTime.UnixMilli(), Row: series.Row{Values: []series.Number{series.Uint(math.MaxUint64), series.Uint(0)}}})
		})[0])
		parsed, err := platform.ParseMeasurement(m.Data)
		if err != nil || (m.Measurement != nil) != tt.plain {
			t.Fatalf("%s: %v, %+v", name, err, m.Measurement)
		}
		if got := m.Measurement; tt.plain {
			parsed.ID = got.ID
			if !slices.Equal(got.Series, parsed.Series) || !bytes.Equal(platform.AppendMeasurement(nil, got, ""), platform.AppendMeasurement(nil, &parsed, "")) {
				t.Errorf("%s: %+v, but its data is %+v", name, got, parsed)
			}
		}
	}
}

func wantOneLineOfJSON(t *testing.T, m *Message) {
	t.Helper()
	if !json.Valid(m.Data) || m.Data[0] != '{' || !utf8.Valid(m.Data) || bytes.ContainsAny(m.Data, "\r\n") || !strings.HasPrefix(m.Type, "dormouse.") {
		t.Fatalf("%q has the data %q", m.Type, m.Data)
	}
}

func TestRenderCutAndUnknownChanges(t *testing.T) {
	for name, write := range samples {
		whole := logChanges(t, write)[0]
		for n := range whole.Body {
			cut := whole
			cut.Body = whole.Body[:n]
			m := renderChange(&cut)
			if wantOneLineOfJSON(t, &m); n == 0 && m.Type != TypeUnreadable {
				t.Errorf("%s without a body has the type %s", name, m.Type)
			}
		}
	}
	for _, c := range []changelog.Change{{Kind: 1 << 12, Action: changelog.Created}, {Kind: changelog.Alarms, Action: 9}} {
		if m := renderChange(&c); m.Type != TypeUnreadable || !bytes.Contains(m.Data, []byte("this release does not support")) {
			t.Errorf("%s %s", m.Type, m.Data)
		}
	}
}

func FuzzRender(f *testing.F) {
	for _, write := range samples {
		c := logChanges(f, write)[0]
		f.Add(uint16(c.Kind), uint8(c.Action), c.Endpoint, c.Body)
	}
	f.Fuzz(func(t *testing.T, kind uint16, action uint8, name string, body []byte) {
		m := renderChange(&changelog.Change{Kind: changelog.Kinds(kind), Action: changelog.Action(action), Device: 7, Endpoint: name, Time: renderTime, Body: body})
		wantOneLineOfJSON(t, &m)
	})
}

func TestRenderSplitsValues(t *testing.T) {
	set := valuesOf(lwm2m.Opaque(make([]byte, 1<<20)))
	for i := range 3000 { // the longest records, and the texts that grow most
		v := []lwm2m.Value{lwm2m.Float(-1.2345678901234567e-15), lwm2m.String(strings.Repeat("\x01\xff\"", i/10)), lwm2m.Opaque(make([]byte, i/10))}[i%3]
		set.Values = append(set.Values, changelog.Value{Path: lwm2m.NewPath(65534, 65534, 65534, 65534), Value: v, Time: renderTime.Add(time.Duration(i))})
	}
	count := 0
	for i, c := range logChanges(t, func(s *changelog.Subject, b *wire.Batch) {
		s.Endpoint = strings.Repeat("\x01", 250)
		s.LogValues(b, set)
	}) {
		var data struct{ SenMLMessage []struct{ Bt json.Number } }
		m := renderChange(&c)
		if err := json.Unmarshal(m.Data, &data); err != nil || len(data.SenMLMessage) == 0 {
			t.Fatalf("message %d: %v: %.200s", i, err, m.Data)
		}
		if alone := len(data.SenMLMessage) == 1; len(m.Data) > changelog.MaxValuesJSON && !alone {
			t.Errorf("message %d has %d bytes", i, len(m.Data))
		}
		if want := strings.TrimRight(fmt.Sprintf("1793534400.%09d", set.Values[count].Time.Nanosecond()), "0"); data.SenMLMessage[0].Bt.String() != want {
			t.Errorf("message %d begins at %s, want %s", i, data.SenMLMessage[0].Bt, want)
		}
		count += len(data.SenMLMessage)
	}
	if count != len(set.Values) {
		t.Errorf("%d of %d values", count, len(set.Values))
	}
}

func BenchmarkRender(b *testing.B) {
	for name, write := range samples {
		c := logChanges(b, write)[0]
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				renderChange(&c)
			}
		})
	}
}
