package devicetype

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// noon is when every message of these tests arrives.
var noon = time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)

// sensor is object 40000: resources 0 to 9 are floats, 10 to 19 texts, 20 to 29 of no
// known type; 5518 and 6050 say when.
func sensor() *model.Object {
	o := &model.Object{ID: 40000, Version: lwm2m.V1_0, Name: "Sensor", Multiple: true}
	for id := range uint16(30) {
		o.Resources = append(o.Resources, model.Resource{ID: id, Name: fmt.Sprint("R", id), Operations: model.Read | model.Write, Type: [...]lwm2m.Kind{lwm2m.KindFloat, lwm2m.KindString, 0}[id/10]})
	}
	o.Resources = append(o.Resources, model.Resource{ID: 5518, Name: "Timestamp", Operations: model.Read, Type: lwm2m.KindTime}, model.Resource{ID: 6050, Name: "Fraction", Operations: model.Read, Type: lwm2m.KindFloat})
	return o
}

// device is one whose tenant has sensor, mapped so.
func device(t testing.TB, mappings string) *Device {
	t.Helper()
	o := sensor()
	m, err := ParseMappings([]byte(mappings), o)
	if err != nil {
		t.Fatal(err)
	}
	return &Device{
		Endpoint:  "ep1",
		Protocols: NewSet(&Uploads{Objects: []*model.Object{o}, Mappings: map[Key]Mappings{KeyOf(o): m}}, nil),
		Version:   func(object uint16) lwm2m.Version { return link.VersionOf(object, lwm2m.Version{}, lwm2m.V1_1) },
	}
}

// known is a Last of values by path.
func known(values map[string]lwm2m.Value) func(lwm2m.Path) (lwm2m.Value, bool) {
	return func(p lwm2m.Path) (lwm2m.Value, bool) {
		v, ok := values[p.String()]
		return v, ok
	}
}

// nodes reads "/40000/0/1=21.5@-60 …": integers, floats, true, hex behind x:, text else; the
// stamp in seconds.
func nodes(t testing.TB, text string) (out []lwm2m.Node) {
	t.Helper()
	for word := range strings.FieldsSeq(text) {
		path, rest, _ := strings.Cut(word, "=")
		value, stamp, stamped := strings.Cut(rest, "@")
		p, err := lwm2m.ParsePath(path)
		if err != nil {
			t.Fatal(err)
		}
		n := lwm2m.Node{Path: p, Value: valueOf(value)}
		if stamped {
			var seconds float64
			if _, err := fmt.Sscan(stamp, &seconds); err != nil {
				t.Fatal(err)
			}
			n.At = lwm2m.Stamp(seconds * 1e9)
		}
		out = append(out, n)
	}
	return out
}

func valueOf(s string) lwm2m.Value {
	var i int64
	var f float64
	if text, ok := strings.CutPrefix(s, "'"); ok {
		return lwm2m.String(strings.ReplaceAll(text, "_", " "))
	}
	if _, err := fmt.Sscanf(s+" ", "%d ", &i); err == nil && !strings.ContainsAny(s, ".e") {
		return lwm2m.Integer(i)
	}
	if _, err := fmt.Sscan(s, &f); err == nil {
		return lwm2m.Float(f)
	}
	switch s {
	case "true", "false":
		return lwm2m.Boolean(s == "true")
	case "":
		return lwm2m.Value{}
	}
	return lwm2m.String(s)
}

// show prints a result, a line for each thing; times count from noon.
func show(r *MappingResult) string {
	var b strings.Builder
	at := func(t Time) string {
		s := ""
		if t.Stamped != !t.At.Equal(noon) {
			s = " wrongly stamped"
		}
		if !t.At.Equal(noon) {
			s = " at " + t.At.Sub(noon).String()
		}
		if !t.Device.IsZero() {
			s += " device " + t.Device.Sub(noon).String()
		}
		return s
	}
	for _, x := range r.Measurements {
		fmt.Fprintf(&b, "measurement %s", x.Shape.Type)
		for i, s := range x.Shape.Series {
			fmt.Fprintf(&b, " %s.%s=%s%s", s.Fragment, s.Name, x.Values[i], s.Unit)
		}
		fmt.Fprintln(&b, at(x.Time))
	}
	for _, x := range r.Events {
		fmt.Fprintf(&b, "event %s %q%s%s\n", x.Type, x.Text, x.Position, at(x.Time))
	}
	for _, x := range r.Alarms {
		fmt.Fprintf(&b, "alarm %s %s x%d%s\n", x.Type, strings.TrimSpace(x.Status+" "+x.Severity), x.Count, at(x.Time))
	}
	for _, x := range r.Changes {
		fmt.Fprintf(&b, "change %s %s\n", strings.TrimSuffix(x.Fragment+"."+x.Member, "."), x.Raw)
	}
	for _, x := range r.Jobs {
		fmt.Fprintf(&b, "job %s %s %x%s\n", x.Decoder, x.Path, x.Bytes, at(x.Time))
	}
	return b.String()
}

// expect compares what a message becomes, line by line.
func expect(t *testing.T, name string, r *MappingResult, want string) {
	t.Helper()
	var lines []string
	for line := range strings.Lines(want) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	if got := strings.TrimSpace(show(r)); got != strings.Join(lines, "\n") {
		t.Errorf("%s:\n got %s\nwant %s", name, strings.ReplaceAll(got, "\n", "\n     "), strings.Join(lines, "\n     "))
	}
}
