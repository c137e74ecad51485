package profile

import (
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

type values = map[string]lwm2m.Value

// device has instance 0 of Server, Device, Firmware Update, a modem and an unknown object.
func device(t *testing.T, all values) (s Side) {
	for _, id := range []uint16{1, 3, 5, 40000} {
		o := devicetype.Listing(model.Core(), id, lwm2m.V1_0)
		o.Instances = []uint16{0}
		s.Objects = append(s.Objects, o)
	}
	s.Objects = append(s.Objects, devicetype.Listed{Object: 11, Definition: &model.Object{Name: "Modem"}, Resources: []model.Resource{
		{ID: 6, Name: "Secret", Type: lwm2m.KindString, Operations: model.Read | model.Write},
		{ID: 7, Name: "Reconnect Schedule", Type: lwm2m.KindInteger, Operations: model.Read | model.Write, Multiple: true},
	}})
	for text, value := range all {
		path, err := lwm2m.ParsePath(text)
		if err != nil {
			t.Fatal(err)
		}
		s.Values = append(s.Values, platform.LastValue{Path: path, Value: value})
	}
	return s
}

func TestDevices(t *testing.T) {
	one, two, text := lwm2m.Integer(1), lwm2m.Integer(2), lwm2m.String
	for name, c := range map[string]struct {
		own, wanted values
		state       State // "": left out
		write       string
	}{
		"same":              {values{"/1/0/1": one}, values{"/1/0/1": one}, Same, ""},
		"different":         {values{"/1/0/1": one}, values{"/1/0/1": two}, Different, "write /1/0/1 2"},
		"not read":          {nil, values{"/1/0/1": two}, Unknown, "write /1/0/1 2"},
		"no reference":      {values{"/1/0/1": one}, nil, NoReference, ""},
		"no such instance":  {values{"/40000/1/1": two}, values{"/40000/1/1": two}, Missing, ""},
		"the only server":   {values{"/1/0/1": one}, values{"/1/1/1": two}, Different, "write /1/0/1 2"},
		"two servers":       {nil, values{"/1/1/1": one, "/1/2/1": two}, Missing, ""},
		"read-only":         {values{"/3/0/9": one}, values{"/3/0/9": two}, Different, ""},
		"all 64 bits":       {values{"/1/0/1": lwm2m.Integer(1 << 60)}, values{"/1/0/1": lwm2m.Integer(1<<60 + 1)}, Different, "write /1/0/1 1152921504606846977"},
		"float of 32 bits":  {values{"/40000/0/1": lwm2m.Float(float64(float32(0.1)))}, values{"/40000/0/1": lwm2m.Float(0.1)}, Same, ""},
		"close floats":      {values{"/40000/0/1": lwm2m.Float(0.1)}, values{"/40000/0/1": lwm2m.Float(0.1000000001)}, Different, "write /40000/0/1 0.1000000001"},
		"text stays text":   {nil, values{"/3/0/15": text("a\"\nexecute /3/0/4")}, Unknown, `write /3/0/15 "a\"\nexecute /3/0/4"`},
		"no UTF-8":          {nil, values{"/3/0/15": text("\xff")}, Unknown, ""},
		"no number":         {nil, values{"/40000/0/1": lwm2m.Float(math.NaN())}, Unknown, ""},
		"undefined bytes":   {nil, values{"/40000/0/1": lwm2m.Opaque([]byte{1})}, Unknown, ""},
		"multiple resource": {values{"/11/0/7/0": one}, values{"/11/0/7/0": one, "/11/0/7/10": two}, Different, `write -r /11/0/7 {"0":1,"10":2}`},
		"private":           {nil, values{"/0/0/5": one, "/3/0/2": one, "/3/0/13": one, "/5/0/1": one, "/11/0/6": text("x")}, "", ""},
	} {
		var got Property
		if r := Devices(device(t, c.own), Side{Values: device(t, c.wanted).Values}, true); len(r.Instances) > 0 {
			got = r.Instances[0].Properties[0]
		}
		if write, _, _ := strings.Cut(got.Command, "\n"); got.State != c.state || write != c.write {
			t.Errorf("%s: got %s and %q, want %s and %q", name, got.State, write, c.state, c.write)
		}
	}
}

const goldenProfile = `{"name":"Meter B","source":"Karlstal 28","time":"2026-01-02T03:04:05Z","values":[` +
	`{"path":"/1/0/1","type":"Integer","value":86400},{"path":"/3/0/14","type":"String","value":"+01:00"}]}`

// A profile takes the settings of a device and nothing else, and the device then equals it.
func TestProfile(t *testing.T) {
	d := device(t, values{"/1/0/1": lwm2m.Integer(86400), "/3/0/14": lwm2m.String("+01:00"), "/3/0/9": lwm2m.Integer(5), "/11/0/6": lwm2m.String("x")})
	stored, err := json.Marshal(Profile{"Meter B", "Karlstal 28", time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), d.Settings()})
	if err != nil || string(stored) != goldenProfile {
		t.Fatalf("%s, %v", stored, err)
	}
	var p Profile
	if err := json.Unmarshal(stored, &p); err != nil || p.Check() != nil {
		t.Fatal(err, p.Check())
	}
	r := Devices(d, p.Side(), false)
	if r.Counts != (Counts{Same: 2}) || r.Instances[1].Counts != (Counts{Same: 1}) || !strings.HasPrefix(r.Refresh, "read /1/0\nread /3/0\n") {
		t.Errorf("%+v", r)
	}
}

func TestWrongProfiles(t *testing.T) {
	for _, c := range [][3]string{
		{"Meter B", "..", "must have a name"}, {"Meter B", `a\nb`, "a single line"}, {"/1/0/1", "/1/0", "not the path of a resource"},
		{"/1/0/1", "/0/0/5", "cannot be copied"}, {"/1/0/1", "/3/0/14", "more than one value"}, {"/1/0/1", "/3/0/14/0", "more than one value"},
		{"86400", "1.5", "is not a valid value of the type Integer"}, {"values", "other", "this profile has 0"},
	} {
		var p Profile
		err := json.Unmarshal([]byte(strings.Replace(goldenProfile, c[0], c[1], 1)), &p)
		if err == nil {
			err = p.Check()
		}
		if err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%q: %v", c, err)
		}
	}
}

// The values of a profile that is accepted come back from the store as they were.
func FuzzProfile(f *testing.F) {
	f.Add([]byte(goldenProfile))
	f.Fuzz(func(t *testing.T, text []byte) {
		var p Profile
		if json.Unmarshal(text, &p) != nil || p.Check() != nil {
			return
		}
		var again []Setting
		stored, err := json.Marshal(p.Values)
		if err != nil || json.Unmarshal(stored, &again) != nil || !reflect.DeepEqual(p.Values, again) {
			t.Errorf("%s became %s: %v", text, stored, err)
		}
	})
}
