package devicetype

import (
	"testing"
	"time"

	"dormouse/codec/lwm2m"
)

// BenchmarkMap is what the mapping adds to the message of a device.
func BenchmarkMap(b *testing.B) {
	n := func(resource uint16, v lwm2m.Value) lwm2m.Node {
		return lwm2m.Node{Path: lwm2m.NewPath(40000, 0, resource), Value: v}
	}
	history := make([]lwm2m.Node, 1000)
	for i := range history {
		history[i] = n(0, lwm2m.Float(21.5))
		history[i].At = lwm2m.Stamp(i-1000) * lwm2m.Stamp(time.Second)
	}
	for _, c := range []struct {
		name  string
		nodes []lwm2m.Node
	}{
		{"one value", []lwm2m.Node{n(0, lwm2m.Float(21.5))}},
		{"one text", []lwm2m.Node{n(20, lwm2m.String("21.5"))}},
		{"one alarm", []lwm2m.Node{n(2, lwm2m.Float(21.5))}},
		{"not mapped", []lwm2m.Node{n(9, lwm2m.Float(21.5))}},
		{"an instance", []lwm2m.Node{n(0, lwm2m.Float(21.5)), n(1, lwm2m.Float(50)), n(9, lwm2m.Integer(1)), n(5518, lwm2m.Time(noon.Unix()))}},
		{"a history of 1000", history},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			var s MappingState
			var out MappingResult
			d := *mixedDevice
			d.Owners = &Owners{}
			for b.Loop() {
				s = Map(noon, &d, c.nodes, s, &out)
			}
		})
	}
}
