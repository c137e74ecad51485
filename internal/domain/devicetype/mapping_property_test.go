package devicetype

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
	"dormouse/internal/testkit/suite"
)

// mixed maps the resources of sensor in many ways.
const mixed = `{"0":` + temperature + `,"1":{"measurement":{"type":"c8y_T","series":"c8y_T.H"}},
	"2":{"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"T","when":{"type":"number","rule":"greater","value":"0"}},"event":{"type":"e","text":"E"}},
	"10":{"event":{"type":"e","text":"E"},"customActions":["device:updateSerialNumber","connectivity:updateRssi",{"decoder":"d"}],"ignoreEmptyValues":true},
	"20":{"measurement":{"type":"x","series":"x.x"},"alarm":{"severity":"MINOR","type":"link","status":"ACTIVE","text":"T","when":{"type":"objectLink","rule":"equals","value":"/40000/0/0"}}}}`

// random makes messages; its seed is in the name of a failing test.
type random struct{ *rand.Rand }

func pick[T any](r random, list ...T) T { return list[r.IntN(len(list))] }

func (r random) path() lwm2m.Path {
	p := lwm2m.NewPath(pick[uint16](r, 0, 1, 3, 4, 5, 6, 3303, 40000, 40000, 40000), uint16(r.IntN(3)))
	if r.IntN(20) == 0 {
		return p
	}
	p = p.Child(pick[uint16](r, 0, 1, 2, 3, 5, 6, 7, 8, 10, 20, 99, 5518, 6050))
	if r.IntN(6) == 0 {
		p = p.Child(uint16(r.IntN(3)))
	}
	return p
}

func (r random) value() lwm2m.Value {
	switch r.IntN(10) {
	case 0:
		return lwm2m.Value{}
	case 1:
		return lwm2m.String(pick(r, "", "12", "010", "0x1F", "1e3", "warm", "2026-01-31T12:00:00Z"))
	case 2:
		return lwm2m.Unsigned(r.Uint64())
	case 3:
		return lwm2m.Boolean(r.IntN(2) == 0)
	case 4:
		return lwm2m.Opaque(make([]byte, r.IntN(3)))
	case 5:
		return lwm2m.Time(pick(r, 0, noon.Unix(), int64(r.Uint64())))
	case 6:
		return lwm2m.Link(lwm2m.Objlnk{Object: uint16(r.IntN(1 << 16))})
	case 7:
		return lwm2m.Integer(int64(r.Uint64()))
	case 8:
		return lwm2m.Float(math.Float64frombits(r.Uint64()))
	}
	return lwm2m.Float(float64(r.IntN(7) - 3))
}

func (r random) message() []lwm2m.Node {
	out := make([]lwm2m.Node, r.IntN(60))
	for i := range out {
		out[i] = lwm2m.Node{Path: r.path(), Value: r.value()}
		switch r.IntN(5) {
		case 0:
			out[i].At = lwm2m.Stamp(r.Uint64())
		case 1, 2:
			out[i].At = lwm2m.Stamp(r.IntN(11)-5) * lwm2m.Stamp(time.Second)
		}
	}
	return out
}

// Whatever a device says: nothing panics, nothing is lost, the order of its values is kept,
// states are bounded, and a result that is used again holds nothing of the one before.
func TestAnyMessages(t *testing.T) {
	suite.Integration(t)
	var again MappingResult
	for seed := range uint64(500) {
		r := random{rand.New(rand.NewPCG(seed, 0))}
		d := *mixedDevice
		d.DeviceTime, d.BuiltInOff = seed&1 == 0, seed&2 == 0
		var s MappingState
		for range 4 {
			message := r.message()
			var fresh MappingResult
			before := fmt.Sprint(s, message)
			after := Map(noon, &d, message, s, &fresh)
			if same := Map(noon, &d, message, s, &again); !reflect.DeepEqual(same, after) || show(&fresh) != show(&again) || !reflect.DeepEqual(fresh.Values, again.Values) && len(fresh.Values) > 0 {
				t.Errorf("not the same twice:\n%s\n%s", show(&fresh), show(&again))
			}
			if fmt.Sprint(s, message) != before {
				t.Error("the arguments changed")
			}
			if len(after.Problems) > MaxProblems || len(after.Raised) > MaxRaised {
				t.Errorf("the state has %d problems, %d raised", len(after.Problems), len(after.Raised))
			}
			if stored, err := ParseMappingState(after.Append(nil)); err != nil || !stored.equal(&after) {
				t.Errorf("%+v is stored as %+v, %v", after, stored, err)
			}
			nothingIsLost(t, message, &fresh)
			orderIsKept(t, message, &fresh)
			s = after
			if t.Failed() {
				t.Fatalf("seed %d", seed)
			}
		}
	}
}

// mixedDevice is made once: its protocols are immutable.
var mixedDevice = device(&testing.T{}, mixed)

// nothingIsLost counts the points of measurements, and looks for a last value of each resource.
func nothingIsLost(t *testing.T, message []lwm2m.Node, r *MappingResult) {
	numbers, points := 0, 0
	paths := map[lwm2m.Path]bool{}
	for _, n := range message {
		if n.Path.Len() < 3 {
			continue
		}
		paths[n.Path] = true
		_, ok := notation.Number(n.Value)
		if id := n.Path.Resource(); ok && n.Path.Object() == 40000 && (id == 0 || id == 1 || id == 20) {
			numbers++
		}
	}
	for _, x := range r.Measurements {
		if !x.Signal {
			points += len(x.Values)
		}
	}
	if points != numbers || len(paths) != len(r.Values) {
		t.Errorf("%d of %d numbers, %d of %d last values:\n%s", points, numbers, len(r.Values), len(paths), show(r))
	}
}

// orderIsKept compares the events of each resource with its values, by their stamps and, where
// these are equal, as they stand in the message.
func orderIsKept(t *testing.T, message []lwm2m.Node, r *MappingResult) {
	sorted := (&mapper{now: noon}).inOrder(message)
	jobs := r.Jobs
	for _, n := range sorted {
		if n.Path.Object() != 40000 || n.Path.Len() < 3 || n.Path.Resource() != 10 || empty(n.Value) {
			continue
		}
		if len(jobs) == 0 || jobs[0].Path != n.Path || string(jobs[0].Bytes) != string(appendBytes(nil, n.Value)) {
			t.Errorf("%s %v is not next:\n%s", n.Path, n.Value, show(r))
			return
		}
		jobs = jobs[1:]
	}
	if len(jobs) > 0 {
		t.Errorf("%d jobs too many", len(jobs))
	}
	for i := 1; i < len(sorted); i++ {
		if sorted[i].At.Order(noon) < sorted[i-1].At.Order(noon) {
			t.Error("not by time")
		}
	}
}

// FuzzDecoded maps what any payload decodes to.
func FuzzDecoded(f *testing.F) {
	f.Add(uint16(lwm2m.FormatSenMLJSON), []byte(`[{"bn":"/40000/0/","bt":1769860800,"n":"0","v":1},{"n":"10","vs":"x","t":-5},{"n":"0","v":2,"t":5}]`))
	f.Add(uint16(lwm2m.FormatTLV), []byte("\xc1\x00\x05\xc1\x01\x06"))
	f.Add(uint16(lwm2m.FormatText), []byte("21.5"))
	f.Fuzz(func(t *testing.T, format uint16, payload []byte) {
		for _, base := range []lwm2m.Path{{}, lwm2m.NewPath(40000), lwm2m.NewPath(40000, 0), lwm2m.NewPath(40000, 0, 0)} {
			list, err := content.Decode(lwm2m.Format(format), base, payload, content.Options{Answer: true, Types: mixedDevice.Protocols.Registry().Types(nil)})
			if err != nil {
				continue
			}
			var out MappingResult
			Map(noon, mixedDevice, list, Map(noon, mixedDevice, list, MappingState{}, &out), &out)
		}
	})
}
