package content

import (
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/codec/nodes/nodestest"
)

// describeSend lists the values of a gateway's Send by their prefixes. Those under "out" are left out.
func describeSend(f lwm2m.Format, payload []byte) (string, error) {
	g := &nodes.Gateway{Types: lwm2m.Untyped{}, TypesOf: func(prefix string) lwm2m.Types {
		return map[bool]lwm2m.Types{true: lwm2m.Untyped{}}[prefix != "out"]
	}}
	own, err := Decode(f, lwm2m.Path{}, payload, Options{Types: g, Root: "/lwm2m"})
	var words []string
	add := func(prefix string, list []lwm2m.Node) {
		for _, n := range list {
			if !n.Path.IsRoot() {
				words = append(words, prefix+n.Path.String()+"="+n.Value.String())
			}
		}
	}
	add("", own)
	for _, x := range g.EndDevices {
		if x.Values != nil {
			add(x.Prefix, x.Values.Nodes())
		}
	}
	return strings.Join(words, " "), err
}

func TestValuesOfEndDevices(t *testing.T) {
	for _, c := range []struct{ payload, want string }{
		{`[{"n":"/a/3/0/9","v":1},{"n":"/3/0/9","v":2},{"n":"/b/3/0/9","v":3},{"n":"/out/3/0/9","v":4},{"n":"/a/3/0/7/0","v":5}]`, "/3/0/9=2 a/3/0/9=1 a/3/0/7/0=5 b/3/0/9=3"},
		{`[{"bn":"/a/3/0/","n":"9","v":1},{"n":"/b/3/0/9","v":2},{"bn":"/lwm2m/a/","n":"/3/0/8","v":3},{"bn":"/3/0/","n":"9","v":4}]`, "/3/0/9=4 a/3/0/9=1 a/3/0/8=3 b/3/0/9=2"},
		{`[{"n":"/a/b/3/0/9","v":1}]`, "error"},
		// {["a", 3, 0, 9]: 1, 3: {0: {9: 2}}, "b": {[3, 0]: {9: 3}}, "out": {3: {}}}
		{"a4" + "84616103000901" + "03a100a10902" + "6162a1820300a10903" + "636f7574a103a0", "/3/0/9=2 a/3/0/9=1 b/3/0/9=3"},
		{"a16161a16162a18303000901", "error"}, // a prefix below a prefix
	} {
		f, payload := lwm2m.FormatSenMLJSON, []byte(c.payload)
		if c.payload[0] != '[' {
			f, payload = lwm2m.FormatLwM2MCBOR, nodestest.Hex(t, c.payload)
		}
		if got, err := describeSend(f, payload); got != c.want && (err == nil || c.want != "error") {
			t.Errorf("%s: %q, %v; want %q", c.payload, got, err, c.want)
		}
	}
}

func TestPayloadsOfAnEndDevice(t *testing.T) {
	base, values := nodestest.Path(t, "/3/0"), nodestest.Nodes(t, "/3/0/9 Integer 1")
	for _, f := range []lwm2m.Format{lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR} {
		own, other := Options{Root: "/dev0", Prefix: "dev0"}, Options{Root: "/dev1", Prefix: "dev1"}
		with, _ := Append(nil, f, base, values, own)
		without, _ := Append(nil, f, base, values, Options{}) // as Zephyr answers
		for _, payload := range [][]byte{with, without} {
			if got, err := Decode(f, base, payload, own); err != nil || nodestest.Text(got) != nodestest.Text(values) {
				t.Errorf("%s %q: %v, %v", f, payload, got, err)
			}
		}
		if got, err := Decode(f, base, with, other); err == nil {
			t.Errorf("%s: another end device gets %v", f, got)
		}
	}
}

func FuzzValuesOfEndDevices(f *testing.F) {
	f.Add(true, []byte(`[{"n":"/a/3/0/9","v":1}]`))
	f.Add(false, []byte("\xa1\x84aa\x03\x00\x09\x01"))
	f.Fuzz(func(t *testing.T, isJSON bool, payload []byte) {
		format := map[bool]lwm2m.Format{true: lwm2m.FormatSenMLJSON, false: lwm2m.FormatLwM2MCBOR}[isJSON]
		if got, err := describeSend(format, payload); err == nil && strings.HasPrefix(got, "out/") {
			t.Errorf("values that are left out: %s", got)
		}
	})
}
