package devicetype

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// recorded is a device with the last values and shapes that its messages have left.
type recorded struct {
	*Device
	values map[lwm2m.Path]lwm2m.Value
	shapes []series.Shape
}

func record(d *Device) *recorded {
	r := &recorded{Device: d, values: map[lwm2m.Path]lwm2m.Value{}}
	d.Past, d.Owners = r, &Owners{}
	d.Last = func(p lwm2m.Path) (lwm2m.Value, bool) { v, ok := r.values[p]; return v, ok }
	return r
}

func (r *recorded) AppendPaths(dst []lwm2m.Path) []lwm2m.Path {
	return slices.AppendSeq(dst, maps.Keys(r.values))
}

func (r *recorded) Compare(p lwm2m.Path, v lwm2m.Value) (known, same bool) {
	last, known := r.values[p]
	return known, known && last == v
}

func (r *recorded) Shapes() []series.Shape { return r.shapes }

// report maps a message, and returns the names of its series.
func (r *recorded) report(t *testing.T, message string) string {
	var out MappingResult
	Map(noon, r.Device, nodes(t, message), MappingState{}, &out)
	for _, v := range out.Values {
		r.values[v.Path] = v.Value
	}
	var names []string
	for _, x := range out.Measurements {
		r.shapes = append(r.shapes, x.Shape)
		for _, s := range x.Shape.Series {
			names = append(names, s.Name)
		}
	}
	return strings.Join(names, " ")
}

// sleep leaves of the owners what is stored.
func (r *recorded) sleep(t *testing.T) {
	var err error
	if r.Owners, err = ParseOwners(r.Owners.Append(nil)); err != nil {
		t.Fatal(err)
	}
}

// The names are the same whether the owners stay in memory, are stored, or are lost after each message.
func TestFirstInstanceKeepsThePlainName(t *testing.T) {
	for name, steps := range map[string][][2]string{
		"one instance":            {{"/40000/3/0=1", "T"}, {"/40000/3/0=1", "T"}},
		"two in one message":      {{"/40000/2/0=1 /40000/1/0=1", "T_2 T"}, {"/40000/2/0=1", "T_2"}, {"/40000/1/0=1", "T"}},
		"a lower one is later":    {{"/40000/1/0=1", "T"}, {"/40000/0/0=1", "T_0"}, {"/40000/0/0=1", "T_0"}, {"/40000/0/0=1 /40000/1/0=1", "T_0 T"}},
		"a higher one is later":   {{"/40000/0/0=1", "T"}, {"/40000/1/0=1", "T_1"}, {"/40000/0/0=1", "T"}},
		"the lowest of a history": {{"/40000/1/0=1@-20 /40000/0/0=1@-10", "T_1 T"}},
		"a multiple resource":     {{"/40000/1/0/5=1 /40000/1/0/2=1", "T_1_5 T"}, {"/40000/0/0/0=1 /40000/1/0/2=1", "T_0_0 T"}, {"/40000/0/0/0=1", "T_0_0"}},
	} {
		for _, memory := range []string{"kept", "stored", "lost"} {
			r := record(device(t, `{"0":`+temperature+`}`))
			for i, step := range steps {
				if got := r.report(t, step[0]); got != step[1] {
					t.Errorf("%s, owners %s, message %d: series %q, want %q", name, memory, i+1, got, step[1])
				}
				if memory == "stored" {
					r.sleep(t)
				} else if memory == "lost" {
					r.Owners = &Owners{}
				}
			}
		}
	}
}

func TestLowestRegisteredInstanceGetsThePlainName(t *testing.T) {
	registered := []link.Object{{Path: lwm2m.NewPath(3, 0)}, {Path: lwm2m.NewPath(40000, 1)}, {Path: lwm2m.NewPath(40000, 2)}}
	names := map[string]string{"/40000/1/0=1": "T", "/40000/2/0=1": "T_2"}
	for _, order := range [][]string{{"/40000/1/0=1", "/40000/2/0=1"}, {"/40000/2/0=1", "/40000/1/0=1"}} {
		for _, reportedBeforeMapping := range []bool{false, true} {
			r := record(device(t, `{"0":`+temperature+`}`))
			r.Objects = registered
			if reportedBeforeMapping {
				r.values[lwm2m.NewPath(40000, 2, 0)] = lwm2m.Float(1)
			}
			for _, message := range slices.Repeat(order, 2) {
				got := r.report(t, message)
				if got != names[message] {
					t.Errorf("in the order %v, %s has the series %q", order, message, got)
				}
				r.sleep(t)
			}
		}
	}
}

func TestAssignedNameStaysWhenALowerInstanceIsRegistered(t *testing.T) {
	for _, isStored := range []bool{true, false} {
		r := record(device(t, `{"0":`+temperature+`}`))
		r.report(t, "/40000/1/0=1")
		if !isStored {
			r.Owners = &Owners{}
		}
		r.Objects = []link.Object{{Path: lwm2m.NewPath(40000, 0)}, {Path: lwm2m.NewPath(40000, 1)}}
		got := r.report(t, "/40000/0/0=1 /40000/1/0=1")
		if got != "T_0 T" {
			t.Errorf("stored %v: the series are %q", isStored, got)
		}
	}
}

func TestOwnerOutlivesItsLastValueAndMapping(t *testing.T) {
	r := record(device(t, `{"0":`+temperature+`}`))
	r.report(t, "/40000/0/0=1")
	if b := r.Owners.Append(nil); len(b) > 0 {
		t.Errorf("instance 0 alone is stored as %x", b)
	}
	first := lwm2m.NewPath(40000, 0, 0)
	if !KeepOwners(r.Device, []lwm2m.Path{first}) {
		t.Error("the owner is not stored before its last value goes")
	}
	delete(r.values, first)
	r.sleep(t)
	r.Protocols = device(t, `{"0":{"measurement":{"type":"u","series":"u.U"}}}`).Protocols
	if got := r.report(t, "/40000/1/0=1"); got != "U_1" {
		t.Errorf("the second instance has the series %q", got)
	}
}

func TestGeneratedNamesDoNotCollide(t *testing.T) {
	m := func(series string) string { return `{"measurement":{"type":"t","series":"f.` + series + `"}}` }
	for _, c := range []struct{ mappings, message, want string }{
		{`{"0":` + m("T{instance}") + `}`, "/40000/0/0=1 /40000/7/0=1 /40000/7/0/2=1", "T0 T7 T7_2"},
		{`{"0":` + m("T{{instance}}") + `}`, "/40000/0/0=1 /40000/7/0=1", "T{instance} T{instance}_7"},
		{`{"0":` + m("T") + `,"1":` + m("T_1") + `}`, "/40000/0/0=1 /40000/0/1=1 /40000/1/0=1 /40000/1/1=1 /40000/2/0=1", "T T_1 T_1_of_40000_0 T_1_1 T_2"},
		{`{"0":` + m("T{instance}") + `,"1":` + m("T1") + `}`, "/40000/0/0=1 /40000/0/1=1 /40000/1/0=1", "T0 T1 T1_of_40000_0"},
		{`{"0":` + m("T") + `,"1":` + m("T_{instance}") + `}`, "/40000/0/0=1 /40000/1/0=1 /40000/1/1=1", "T T_1_of_40000_0 T_1_of_40000_1"},
		{`{"0":` + m("T") + `,"1":` + m("T_1") + `}`, "/40000/0/0/0=1 /40000/1/0/2=1", "T T_1_2_of_40000_0"},
		{`{"0":{"customActions":["connectivity:updateRssi"]}}`, "/40000/0/0=-70 /40000/1/0=-80", "rssi rssi_1"},
	} {
		if got := record(device(t, c.mappings)).report(t, c.message); got != c.want {
			t.Errorf("%s: series %q, want %q", c.mappings, got, c.want)
		}
	}
}

// What lies on disks already: these bytes must not change.
func TestStoredOwners(t *testing.T) {
	r := record(device(t, `{"0":`+temperature+`,"1":`+temperature+`,"2":`+temperature+`}`))
	r.report(t, "/40000/3/1/2=1 /40000/0/2=1 /40000/0/0=1 /40000/1/0=1")
	b := r.Owners.Append(nil)
	if got := hex.EncodeToString(b); got != "9c40000000000000"+"9c40000100030002" {
		t.Errorf("stored as %s", got)
	}
	for _, bad := range [][]byte{b[:15], slices.Concat(b[8:], b[:8]), slices.Concat(b[:8], b[:8])} {
		if _, err := ParseOwners(bad); !errors.Is(err, ErrState) {
			t.Errorf("%x: %v", bad, err)
		}
	}
}

func TestNamesHoldBeyondMaxOwners(t *testing.T) {
	var full []byte
	for i := range MaxOwners {
		full, _ = hex.AppendDecode(full, fmt.Appendf(nil, "0bb8%04x00010000", i))
	}
	r := record(device(t, `{"0":`+temperature+`}`))
	for _, step := range [][2]string{{"/40000/1/0=1", "T"}, {"/40000/0/0=1", "T_0"}, {"/40000/0/0=1 /40000/1/0=1", "T_0 T"}} {
		r.Owners, _ = ParseOwners(full)
		if got := r.report(t, step[0]); got != step[1] || !slices.Equal(r.Owners.Append(nil), full) {
			t.Errorf("%s: series %q, want %q; %d bytes are stored", step[0], got, step[1], len(r.Owners.Append(nil)))
		}
	}
}

func TestTryNamesTheInstance(t *testing.T) {
	m := *device(t, `{"0":`+temperature+`}`).Protocols.Resource(lwm2m.NewPath(40000, 0, 0), lwm2m.V1_0).Mapping
	n := nodes(t, "/40000/2/0=1")[0]
	expect(t, "alone", Try(noon, sensor(), m, n, nil), "measurement c8y_T c8y_T.T=1C")
	expect(t, "the second", TryBeside(noon, sensor(), m, n, lwm2m.NewPath(40000, 1, 0), nil), "measurement c8y_T c8y_T.T_2=1C")
}
